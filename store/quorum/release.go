package quorum

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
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
	d, results := s.dispatcherFor(h), make(chan protocol.Result, 1)
	d.send(d.start(ctx, s.deadline(ctx), func(a *protocol.Attempt) []protocol.Request {
		return a.Release(h.Rest, func(v protocol.Result) { results <- v })
	}))
	select {
	case v := <-results:
		if v.Err != nil { // some nodes may have released the hold, and the others will in the background
			return v.Released, lockerr.Matching(s.driverError(v.Err), driver.ErrUnknown)
		}
		s.holds.remove(d)
		return v.Released, nil
	case <-ctx.Done():
		return driver.Released{}, fmt.Errorf("%w: %w", driver.ErrUnknown, ctx.Err())
	case <-s.closed:
		return driver.Released{}, driver.ErrClosed
	}
}

// maybeRetryRelease queues a background release if a release failed, or if a delayed
// proposal may still reach the node after it.
func (s *Store) maybeRetryRelease(n *node, reply protocol.Reply, h driver.Hold) {
	if reply.MinHold > 0 || reply.Err == nil && !reply.RepeatAt.After(reply.Sent) {
		return
	}
	due := time.Now()
	if reply.RepeatAt.After(due) {
		due = reply.RepeatAt
	}
	s.queueRelease(n, pendingRelease{hold: h, due: due, expiry: due.Add(reply.TTL)})
}

// pendingRelease is a release to repeat in the background. Either the node did not
// confirm it, or a delayed proposal may arrive until it is due.
type pendingRelease struct {
	hold    driver.Hold
	due     time.Time
	expiry  time.Time // the hold has expired by then
	backoff time.Duration
}

const (
	// maxPendingReleases bounds the queue of an unreachable node. Further holds are left
	// to expire.
	maxPendingReleases = 1000
	minReleaseBackoff  = 50 * time.Millisecond
	maxReleaseBackoff  = 5 * time.Second
	releaseTimeout     = time.Second
)

// queueRelease queues r and starts the node's retry goroutine if needed.
func (s *Store) queueRelease(n *node, r pendingRelease) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.releases) >= maxPendingReleases {
		return
	}
	n.releases = append(n.releases, r)
	if !n.retrying {
		n.retrying = s.goBackground(func() { s.retryReleases(n) })
	}
}

// retryReleases sends a node's pending releases one by one until none is left.
func (s *Store) retryReleases(n *node) {
	for {
		r, ok := n.nextRelease()
		if !ok || !s.sleep(s.ctx, time.Until(r.due)) {
			return
		}
		if !time.Now().Before(r.expiry) {
			continue
		}
		ctx, cancel := context.WithTimeout(s.ctx, releaseTimeout)
		_, err := n.Release(ctx, r.hold)
		cancel()
		if err != nil {
			r.backoff = min(max(2*r.backoff, minReleaseBackoff), maxReleaseBackoff)
			r.due = time.Now().Add(r.backoff)
			n.mu.Lock()
			n.releases = append(n.releases, r)
			n.mu.Unlock()
		}
	}
}

// nextRelease removes and returns the release that is due first.
func (n *node) nextRelease() (pendingRelease, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.releases) == 0 {
		n.retrying = false
		return pendingRelease{}, false
	}
	first := 0
	for i, r := range n.releases {
		if r.due.Before(n.releases[first].due) {
			first = i
		}
	}
	r, last := n.releases[first], len(n.releases)-1
	n.releases[first] = n.releases[last]
	n.releases = n.releases[:last]
	return r, true
}
