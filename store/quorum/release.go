package quorum

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	if err := s.beginCall(); err != nil {
		return driver.Released{}, err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return driver.Released{}, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	d, results, began := s.dispatcherFor(h), make(chan protocol.Result, 1), time.Now()
	d.send(d.start(ctx, s.deadline(ctx), func(a *protocol.Attempt) []protocol.Request {
		return a.Release(h.Rest, func(v protocol.Result) { results <- v })
	}))
	late := time.NewTimer(queryGrace)
	defer late.Stop()
	for {
		var v protocol.Result
		select {
		case v = <-results:
		case <-late.C:
			late.Reset(queryGrace)
			v.Err = protocol.ErrPending
		case <-ctx.Done():
			return driver.Released{}, fmt.Errorf("%w: %w", driver.ErrUnknown, ctx.Err())
		case <-s.tasks.Context().Done():
			return driver.Released{}, driver.ErrClosed
		}
		switch {
		case v.Err == nil:
		case d.releasedEnough(began):
			v.Released = driver.Released{Freed: true, Waiters: -1}
		case v.Err == protocol.ErrPending:
			continue
		default: // some nodes may have released the hold, and the others will in the background
			return v.Released, lockerr.Matching(s.driverError(v.Err), driver.ErrUnknown)
		}
		s.holds.remove(d)
		if d.inLine > 0 { // The nodes count only those that watch the lock.
			v.Released.Waiters = max(v.Released.Waiters, d.inLine)
		}
		return v.Released, nil
	}
}

// releasedEnough reports whether a release that began at the given time need not wait for silent nodes.
func (d *dispatcher) releasedEnough(began time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return began.Before(d.attempt.Deadline()) && d.attempt.ReleasedEnough()
}

// maybeRetryRelease queues a background release if a release failed, or if a delayed
// proposal may still reach the node after it. It starts the node's retry goroutine if needed.
func (s *Store) maybeRetryRelease(n *node, reply protocol.Reply, h driver.Hold) {
	if reply.MinHold > 0 || reply.Err == nil && !reply.RepeatAt.After(reply.Sent) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.releases) >= maxPendingReleases {
		return
	}
	due := clock.Later(time.Now(), reply.RepeatAt)
	n.releases = append(n.releases, pendingRelease{hold: h, due: due, expiry: due.Add(reply.TTL)})
	if !n.retrying {
		n.retrying = s.tasks.Go(func() { s.retryReleases(n) })
	}
}

// pendingRelease is a release to repeat in the background. Either the node did not
// confirm it, or a delayed proposal may arrive until it is due.
type pendingRelease struct {
	hold   driver.Hold
	due    time.Time
	expiry time.Time // the hold has expired by then
}

const (
	// maxPendingReleases bounds the queue of an unreachable node. Further holds are left
	// to expire.
	maxPendingReleases = 20000

	// These limit the repeated releases in flight to one node; see driver.Profile.Batches.
	maxSingleReleases  = 8
	maxBatchedReleases = 1024

	releaseInterval = 50 * time.Millisecond // between two looks for releases that are due
	releaseTimeout  = time.Second
)

// retryReleases sends a node's pending releases until none is left. While the node fails, it gets
// one at a time.
func (s *Store) retryReleases(n *node) {
	limit, failures := 1, 0
	for {
		due, ok := n.dueReleases(limit)
		var pause time.Duration
		switch {
		case !ok:
			return
		case len(due) == 0:
			pause = releaseInterval
		case !s.sendReleases(n, due):
			failures++
			limit, pause = 1, backoff.Delay(failures)
		case s.profile.Batches:
			limit, failures = maxBatchedReleases, 0
		default:
			limit, failures = maxSingleReleases, 0
		}
		if s.isClosed() || pause > 0 && s.tasks.Sleep(s.ctx, pause) != nil {
			return
		}
	}
}

// sendReleases sends rs concurrently, queues those that fail again, and reports whether any succeeded.
func (s *Store) sendReleases(n *node, rs []pendingRelease) bool {
	ctx, cancel := context.WithTimeout(s.ctx, releaseTimeout)
	defer cancel()
	var all sync.WaitGroup
	var succeeded atomic.Bool
	for _, r := range rs {
		all.Go(func() {
			if _, err := n.Release(ctx, r.hold); err == nil {
				succeeded.Store(true)
				return
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			n.releases = append(n.releases, r)
		})
	}
	all.Wait()
	return succeeded.Load()
}

// dueReleases removes and returns up to limit releases that are due, and drops those that have
// expired. It returns false if the queue is empty, which ends the node's retries.
func (n *node) dueReleases(limit int) (due []pendingRelease, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now, later := time.Now(), n.releases[:0]
	for _, r := range n.releases {
		switch {
		case !now.Before(r.expiry):
		case len(due) < limit && !now.Before(r.due):
			due = append(due, r)
		default:
			later = append(later, r)
		}
	}
	n.releases, n.retrying = later, len(due)+len(later) > 0
	if !n.retrying {
		n.releases = nil
	}
	return due, n.retrying
}
