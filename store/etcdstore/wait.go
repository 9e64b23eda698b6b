package etcdstore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// pollInterval limits the delay that a watch on a silent member can cause.
const pollInterval = 5 * time.Second

// seen is the key that a waiter waits for, as of a revision.
type seen struct {
	kv       *mvccpb.KeyValue
	revision int64
}

// A waiter is one call of Watch.
type waiter struct {
	hold  driver.Hold // identifies the owner
	retry time.Time   // when to wake it although nothing has changed; zero means never
	wake  func()
	place place // for a semaphore only
}

// A group is the waiters for one version of a key, such as the readers behind a writer, or
// for one range of a semaphore's keys. They share a goroutine, a watch and their polls.
type group struct {
	id      groupID
	waiters map[*waiter]bool // guarded by waiterTable.mu
	joined  chan struct{}    // signals that there are new waiters
	ctx     context.Context  // ends with the last waiter
	cancel  context.CancelFunc
}

type groupID struct {
	key, end    string // end is empty for a single key
	modRevision int64
	ttl         time.Duration // decides how often the group polls
}

// A waiterTable holds the groups that have waiters.
type waiterTable struct {
	mu     sync.Mutex
	groups map[groupID]*group
}

// join adds w to a group, and reports whether that group is new.
func (t *waiterTable) join(id groupID, w *waiter) (g *group, created bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g = t.groups[id]; g == nil {
		g, created = &group{id: id, waiters: map[*waiter]bool{}, joined: make(chan struct{}, 1)}, true
		g.ctx, g.cancel = context.WithCancel(context.Background())
		t.groups[id] = g
	}
	g.waiters[w] = true
	task.Signal(g.joined)
	return g, created
}

func (t *waiterTable) leave(g *group, w *waiter) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if delete(g.waiters, w); len(g.waiters) == 0 {
		t.closeLocked(g)
	}
}

// close lets no more waiters join g.
func (t *waiterTable) close(g *group) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closeLocked(g)
}

func (t *waiterTable) closeLocked(g *group) {
	if g.cancel(); t.groups[g.id] == g {
		delete(t.groups, g.id)
	}
}

func (t *waiterTable) members(g *group) []*waiter {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(g.waiters))
}

// Wait implements driver.Store.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	storeutil.Await(ctx, func(wake func()) func() { return s.Watch(r, b, wake) })
	return cmp.Or(s.etcd.Err(), ctx.Err())
}

// Watch implements driver.Watcher. Except for a semaphore, it watches only the nearest
// earlier key that conflicts with the owner's, or else the tombstone that b describes.
func (s *Store) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	stopTicket, stopKeys := s.watchTicket(r, wake), s.watchKeys(r, b, wake)
	return func() {
		stopKeys()
		stopTicket()
	}
}

func (s *Store) watchKeys(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	w := &waiter{hold: driver.Hold{Name: r.Name, Owner: r.Owner}, wake: wake}
	// An expiry deletes the key, so a retry only updates the caller's view of the holder.
	// That is not worth a request for each of the many waiters of a shared lock. Nor is
	// the short lease of a holder that has just left the queue.
	if r.Kind == driver.Mutex || r.Kind == driver.Write {
		w.retry = time.Now().Add(max(b.Left, min(r.TTL, maxUnwatched)))
	}
	switch last := b.Seen.(type) {
	case seen:
		id := groupID{key: string(last.kv.Key), modRevision: last.kv.ModRevision, ttl: r.TTL}
		return s.join(id, w, func(g *group) { s.wakeAll(g, s.await(g, last)) })
	case place:
		w.place = last
		return s.join(groupID{key: last.from, end: last.to, ttl: r.TTL}, w, func(g *group) {
			s.awaitPermits(g, r.Name)
			s.wakeAll(g, nil)
		})
	}
	wake()
	return func() {}
}

// join adds w to a group. If that group is new, it calls serve in the background, which must
// return when its watch ends, as all do at Close.
func (s *Store) join(id groupID, w *waiter, serve func(*group)) (leave func()) {
	g, created := s.waiters.join(id, w)
	if created && !s.etcd.Go(func(context.Context) { serve(g) }) {
		s.wakeAll(g, nil)
	}
	return func() { s.waiters.leave(g, w) }
}

// await returns when the key of g may have changed, and returns the change if it is known.
//
// The watch starts at the present, and a read covers the time since Try. A past revision
// may have been compacted, and etcd serves watches of the past only every 100 ms.
func (s *Store) await(g *group, last seen) *mvccpb.Event {
	ticker := time.NewTicker(min(g.id.ttl/3, s.poll))
	defer ticker.Stop()
	w := s.etcd.WatchValue(last.kv)
	defer w.Stop()
	for waiting := true; waiting; {
		select {
		case <-g.ctx.Done():
			return nil
		case <-w.Done:
			return w.Change
		case revision := <-w.Started:
			waiting = revision <= last.revision || s.unchanged(g, last.kv)
		case now := <-ticker.C:
			if waiting = s.unchanged(g, last.kv) && w.Current(); waiting {
				s.wakeDue(g, now)
			}
		}
	}
	return nil
}

func (s *Store) wakeAll(g *group, change *mvccpb.Event) {
	s.waiters.close(g)
	for _, w := range s.waiters.members(g) {
		s.keyStates.update(keyID{w.hold.Name, w.hold.Owner}, func(k *keyState) {
			k.woken, k.cleared = change != nil, change != nil && change.Type == mvccpb.DELETE
		})
		w.wake()
	}
}

func (s *Store) pollContext(g *group) (context.Context, context.CancelFunc) {
	return context.WithTimeout(g.ctx, min(g.id.ttl/3, s.timeout))
}

// unchanged reports whether kv is known to be unchanged, except for its lease. The next Try
// reports any error.
func (s *Store) unchanged(g *group, kv *mvccpb.KeyValue) bool {
	ctx, cancel := s.pollContext(g)
	defer cancel()
	kvs, _, err := s.etcd.Read(ctx, [][]byte{kv.Key})
	return err == nil && rpc.Same(kvs[0], kv)
}

// wakeDue wakes the waiters of g whose retry is due.
func (s *Store) wakeDue(g *group, now time.Time) {
	for _, w := range s.waiters.members(g) {
		if !w.retry.IsZero() && !now.Before(w.retry) {
			w.wake()
		}
	}
}
