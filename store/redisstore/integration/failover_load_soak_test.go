//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestFailoverUnderLoad repeatedly kills the master while eight clients use locks. Every
// client must resume. An unreplicated lock then has two holders, and a paused holder
// writes after losing its lock. A resource that checks tokens must reject every write of
// an earlier holder that follows a write of a later one.
func TestFailoverUnderLoad(t *testing.T) {
	for name, parameters := range map[string]string{"without replicas": "?timeout=3s", "with replicas": "?timeout=3s&replicas=1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := redistest.StartGroup(t, redistest.Spec{})
			w := &workload{t: t}
			ctx, stop := context.WithCancel(t.Context())
			var workers sync.WaitGroup
			for i := range w.cycles {
				c := openURL(t, g.URL()+parameters)
				workers.Go(func() { w.work(ctx, c, &w.cycles[i]) })
			}
			paused := openURL(t, g.URL()+parameters)
			kills, slowest := testutil.Rounds(t, 3, 3), time.Duration(0)
			for range kills {
				w.waitProgress("before the master is killed", func() {})
				master := g.Master()
				resumePaused := w.pauseHolder(paused, 1, holdfast.MutexOptions{TTL: workloadTTL, NoRenew: true}, nil)
				// From here on the master's grants are not replicated, and with
				// replicas=1 they fail. A client that connects directly does not learn
				// of the failover.
				g.DisconnectReplicas(master)
				direct := openURL(t, "redis://"+master.Addr()+parameters)
				resumeUnreplicated := w.pauseHolder(direct, 0, holdfast.MutexOptions{TTL: 10 * waitTimeout}, holdfast.ErrNotReplicated)
				slowest = max(slowest, w.waitProgress("after the master is killed", func() {
					master.Kill()
					g.WaitFailover(master)
				}))
				resumeUnreplicated()
				// If its server became the master again, this holder would rightly keep the others out.
				ended, cancel := context.WithCancel(ctx)
				cancel()
				_ = direct.Close(ended)
				resumePaused()
				g.Rejoin(master)
			}
			w.waitProgress("after a failover", func() { g.Failover() }) // the old master stays up and refuses writes
			stop()
			workers.Wait()
			t.Attr("seen", fmt.Sprintf("%d master kills, all clients resumed within %v; %d grants, %d with two holders; %d writes, %d stale and rejected, %d stale and accepted",
				kills, slowest.Round(100*time.Millisecond), w.locks.Load(), w.overlaps.Load(), w.writes.Load(), w.rejected.Load(), w.stale.Load()))
			if n := w.stale.Load(); n > 0 {
				t.Errorf("the resource accepted %d stale writes", n)
			}
			if n := w.rejected.Load(); n < int64(kills) {
				t.Errorf("the resource rejected only %d writes after %d kills; the test does not exercise fencing", n, kills)
			}
			if n := w.overlaps.Load(); name == "without replicas" && n < int64(kills) {
				t.Errorf("only %d locks had two holders after %d kills; the test does not lose grants", n, kills)
			}
		})
	}
}

// A workload has eight clients that write to fenced resources, one resource per lock
// name.
type workload struct {
	t         *testing.T
	cycles    [8]atomic.Int64 // completed cycles per client
	resources [3]fencedResource

	locks, overlaps, writes, rejected, stale atomic.Int64
}

// A trackedLease is a lease with the times that order it among other leases.
type trackedLease struct {
	*holdfast.Lease
	requested  time.Time
	firstWrite time.Time
	overlapped bool // another client acquired the lock before this lease ended
}

// A fencedResource rejects a write whose token is below the highest that it has seen.
type fencedResource struct {
	mu            sync.Mutex // guards the fields below, and firstWrite and overlapped of the leases
	holders       map[*trackedLease]bool
	token         int64
	lastRequested time.Time // latest request time of a lease with an accepted write
}

const workloadTTL = 6 * time.Second

// waitProgress calls change, waits until each client has completed a new lock cycle, and
// returns the elapsed time.
func (w *workload) waitProgress(when string, change func()) time.Duration {
	w.t.Helper()
	start := time.Now()
	change()
	for i := range w.cycles {
		before := w.cycles[i].Load()
		testutil.Eventually(w.t, fmt.Sprint("client ", i, " locks again ", when), func() bool { return w.cycles[i].Load() >= before+2 })
	}
	return time.Since(start)
}

func (w *workload) work(ctx context.Context, c *holdfast.Client, cycles *atomic.Int64) {
	for ctx.Err() == nil {
		i := rand.IntN(len(w.resources))
		lease, err := w.lock(ctx, c, i, holdfast.MutexOptions{TTL: workloadTTL})
		if err != nil { // the lock stayed held, or there is no master
			continue
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
		}
		w.writeAndUnlock(i, lease)
		cycles.Add(1)
	}
}

// pauseHolder locks resource i and simulates a pause of the holder. resume waits until a
// later holder has written, and then writes. If the acquire fails with allowedErr,
// resume does nothing.
func (w *workload) pauseHolder(c *holdfast.Client, i int, o holdfast.MutexOptions, allowedErr error) (resume func()) {
	w.t.Helper()
	lease, err := w.lock(w.t.Context(), c, i, o)
	for deadline := time.Now().Add(waitTimeout); err != nil; lease, err = w.lock(w.t.Context(), c, i, o) {
		if errors.Is(err, allowedErr) {
			return func() {}
		}
		if time.Now().After(deadline) {
			w.t.Fatalf("not locked within %v: %v", waitTimeout, err)
		}
	}
	return func() {
		w.t.Helper()
		testutil.Eventually(w.t, "a later holder has written", func() bool { return w.resources[i].superseded(lease) })
		w.write(&w.resources[i], lease)
		w.resources[i].remove(lease)
	}
}

// lock locks a resource and writes to it.
func (w *workload) lock(ctx context.Context, c *holdfast.Client, i int, o holdfast.MutexOptions) (*trackedLease, error) {
	lease := &trackedLease{requested: time.Now()}
	o.Wait = time.Second
	var err error
	if lease.Lease, err = c.Mutex(fmt.Sprint("k", i), &o).Lock(ctx); err != nil {
		return nil, err
	}
	w.locks.Add(1)
	w.write(&w.resources[i], lease)
	return lease, nil
}

// writeAndUnlock writes to a resource again, even if the lock is lost, and unlocks it.
func (w *workload) writeAndUnlock(i int, lease *trackedLease) {
	r := &w.resources[i]
	w.write(r, lease)
	_ = lease.Unlock()
	r.remove(lease)
}

func (w *workload) write(r *fencedResource, lease *trackedLease) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.holders[lease] {
		for other := range r.holders {
			if !other.overlapped && other.Check() == nil {
				other.overlapped = true
				w.overlaps.Add(1)
			}
		}
		if r.holders == nil {
			r.holders = make(map[*trackedLease]bool)
		}
		r.holders[lease] = true
		lease.firstWrite = time.Now()
	}
	w.writes.Add(1)
	if lease.Token() < r.token {
		w.rejected.Add(1)
		return
	}
	r.token = lease.Token()
	if r.lastRequested.After(lease.firstWrite) { // a later holder has already written
		w.stale.Add(1)
	}
	if lease.requested.After(r.lastRequested) {
		r.lastRequested = lease.requested
	}
}

// superseded reports whether a later holder has written.
func (r *fencedResource) superseded(lease *trackedLease) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastRequested.After(lease.firstWrite)
}

func (r *fencedResource) remove(lease *trackedLease) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.holders, lease)
}
