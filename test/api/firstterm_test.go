package api

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

const firstTerm = 5 * time.Second

// firstTermStore confirms only a reservation for a notified grant.
type firstTermStore struct{ driver.Store }

func (s firstTermStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.Store.Try(ctx, r)
	if r.Handoff {
		g.Validity.TTL = min(g.Validity.TTL, firstTerm)
	}
	return g, err
}

func TestFirstTermOnlyReservesTheLock(t *testing.T) {
	for _, ttl := range []time.Duration{firstTerm, firstTerm + time.Second, 30 * time.Second} {
		inBubble(t, func(e *env) {
			b := e.openOn(withProfile{firstTermStore{e.srv.Store()}, func(p *driver.Profile) { p.Queue = true }}, nil)
			e.unlock(e.lock(b, "brief", nil))
			first := e.lock(e.open(nil), "k", nil)
			next := e.startCall(b, &holdfast.MutexOptions{TTL: ttl})
			e.unlock(first)
			l := next.lease()
			if left := time.Until(l.Deadline()); left < ttl*7/8 || b.confirmed() != (ttl > firstTerm) {
				e.Errorf("with a TTL of %v, the lease has %v left, and confirmed = %v", ttl, left, b.confirmed())
			}
			e.unlock(l)
		})
	}
}
