package zkstore

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	sweepInterval = time.Minute
	sweepPerWrite = 8
	sweepBatch    = 64 // values in one transaction
)

// A sweeper deletes the expired markers or values of names that are not used again. It
// examines a few random names for each node that the client writes, so that expired nodes
// stay a fraction of all even if every process writes only one.
type sweeper struct {
	mu      sync.Mutex
	written int // since the latest sweep
	next    time.Time
	done    chan struct{} // closed after the latest sweep
}

// start counts a write. If a sweep is due, it runs it with the number of names to examine.
func (w *sweeper) start(s *Store, sweep func(limit int)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.written++; time.Now().Before(w.next) {
		return
	}
	limit, done := w.written*sweepPerWrite, make(chan struct{})
	w.written, w.next, w.done = 0, time.Now().Add(sweepInterval), done
	s.tasks.Go(func() {
		defer close(done)
		sweep(limit)
	})
}

// wait gives a running sweep a moment to finish.
func (w *sweeper) wait(ctx context.Context) {
	w.mu.Lock()
	done := w.done
	w.mu.Unlock()
	task.AwaitBriefly(ctx, done, time.Second)
}

// sampleNames returns at most limit random names that have a node in dir. Here and in the
// sweeps, an error leaves the work to a later sweep.
func (c *conn) sampleNames(dir string, limit int) []string {
	names, _ := c.readNames(dir)
	rand.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(limit, len(names))]
}

func (s *Store) sweepMarkers(c *conn, t serverTime, limit int) {
	names := c.sampleNames(s.root, limit)
	forEach(len(names), func(i int) {
		dir := s.lockPath(names[i])
		if q, err := c.readQueue(dir); err == nil {
			_, _ = c.findMarker(dir, q.formerHolders(), t.now(), true)
		}
	})
}

func (s *Store) sweepValues(c *conn, limit int) {
	if now, err := s.readClock(c); err == nil {
		for names := range slices.Chunk(c.sampleNames(s.valuesPath(), limit), sweepBatch) {
			_ = s.deleteExpiredValues(c, names, now)
		}
	}
}

// deleteExpiredValues deletes the values that have expired by now, unless one of them changes
// meanwhile, and starts a new generation.
func (s *Store) deleteExpiredValues(c *conn, names []string, now int64) error {
	generation, err := s.readGeneration(c)
	if err != nil {
		return err
	}
	nodes := make([]valueNode, len(names))
	forEach(len(names), func(i int) { nodes[i], _ = s.readValue(c, names[i]) })
	ops := []any{&zk.SetDataRequest{Path: s.generationPath(), Data: []byte{}, Version: generation}}
	for _, n := range nodes {
		if n.expired(now) {
			ops = append(ops, &zk.DeleteRequest{Path: s.valuePath(n.name), Version: n.stat.Version})
		}
	}
	if len(ops) > 1 {
		_, err = c.Commit(ops...)
	}
	return err
}
