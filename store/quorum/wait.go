package quorum

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/quorumline"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// pollInterval is how often a waiter retries if only a minority reported the lock as
// busy. An unreachable node may have recovered by then.
const pollInterval = time.Second

// A waiter is the state of an owner between BeginWait and the end of its wait. The engine makes one
// call at a time for an owner.
type waiter struct {
	place   *quorumline.Place
	claim   driver.Claim // the latest one
	granted bool
}

// waiterOf returns nil unless the owner is waiting.
func (s *Store) waiterOf(owner string) *waiter {
	v, _ := s.waiters.Load(owner)
	w, _ := v.(*waiter)
	return w
}

var _ driver.WaitTracker = (*Store)(nil)

// BeginWait implements driver.WaitTracker. The end of the wait gives up the owner's place in the
// line, and withdraws its claim.
func (s *Store) BeginWait(name, owner string) (end func()) {
	w := &waiter{place: quorumline.New(name, owner, s.leaveLine)}
	s.waiters.Store(owner, w)
	return func() {
		s.waiters.Delete(owner)
		w.place.Leave(w.granted)
		if c := w.claim; c.Window > 0 {
			s.tasks.Go(func() { s.withdraw(name, owner, c) })
		}
	}
}

// Wait implements driver.Store. It returns when the lock may be free, and the line lets the owner go.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return err
	}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	defer context.AfterFunc(s.tasks.Context(), stop)()
	state := waitStateOf(b)
	watcher := lockWatcher{nodes: s.nodes, request: r, votes: state.votes, read: time.Now()}
	refusal := quorumline.Refusal{Took: state.took, Watch: watcher.watch}
	if w := s.waiterOf(r.Owner); w != nil {
		refusal.Holder, refusal.Boards = b.Owner, s.boards(r.Name, state.voters)
		w.place.Wait(waiting, refusal, lockerr.Due(ctx))
	} else {
		refusal.Race(waiting)
	}
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// A lockWatcher waits on every node that reported the lock as busy.
type lockWatcher struct {
	nodes   []*node
	request driver.Request
	votes   []*driver.Busy // see waitState
	read    time.Time      // when their Left was true
}

// watch implements quorumline.Refusal.Watch. It goes on listening during the delay, so that the other
// nodes' messages about the same release do not end the next call.
func (w *lockWatcher) watch(ctx context.Context, news *quorumline.View, delay time.Duration) {
	var all sync.WaitGroup
	defer all.Wait() // no goroutine outlives the call
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	signal, n := make(chan struct{}, len(w.votes)), 0
	for i, b := range w.votes {
		if b == nil {
			continue
		}
		if n++; news != nil {
			b.Owner, b.Left = news.Holder, news.Left
		} else if b.Left > 0 {
			b.Left = max(0, b.Left-time.Since(w.read))
		}
		all.Go(func() {
			if w.nodes[i].Wait(waiting, w.request, b) == nil {
				signal <- struct{}{}
			}
		})
	}
	if n > 0 {
		var pollTimer <-chan time.Time
		if n < protocol.Majority(len(w.nodes)) {
			pollTimer = time.After(pollInterval)
		}
		select {
		case <-signal:
		case <-pollTimer:
		case <-ctx.Done():
		}
	}
	backoff.Sleep(ctx, delay)
}
