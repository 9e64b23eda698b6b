package api

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// ticketStore records the owners that asked to be queued, until they release.
type ticketStore struct {
	driver.Store
	tickets sync.Map
}

func (s *ticketStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Queue = true
	return p
}

func (s *ticketStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Queue {
		s.tickets.Store(r.Owner, true)
	}
	r.Queue = false
	return s.Store.Try(ctx, r)
}

func (s *ticketStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	s.tickets.Delete(h.Owner)
	return s.Store.Release(ctx, h)
}

func (e *env) wantTickets(s *ticketStore, want int) {
	e.Helper()
	synctest.Wait()
	n := 0
	for range s.tickets.Range {
		n++
	}
	if n != want {
		e.Errorf("the store has %d tickets, want %d", n, want)
	}
}

func TestTicketEndsWithTheWait(t *testing.T) {
	for name, end := range map[string]func(*client, context.CancelFunc){
		"cancel":  func(_ *client, cancel context.CancelFunc) { cancel() },
		"timeout": func(*client, context.CancelFunc) { time.Sleep(time.Hour) },
		"close":   func(c *client, _ context.CancelFunc) { c.Close(context.Background()) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				defer e.unlock(e.lock(e.open(nil), "k", nil))
				s := &ticketStore{Store: e.srv.Store()}
				c := e.openOn(s, nil)
				m := c.Mutex("k", &holdfast.MutexOptions{Wait: time.Hour})
				_, err := m.TryLock(e.Context())
				e.wantErr(err, holdfast.ErrHeld)
				e.wantTickets(s, 0)

				ctx, cancel := context.WithCancel(e.Context())
				defer cancel()
				go m.Lock(ctx)
				go m.Lock(ctx)
				time.Sleep(5 * time.Minute)
				e.wantTickets(s, 1)
				end(c, cancel)
				e.wantTickets(s, 0)
			})
		})
	}
}

func TestCallThatEndsWithItsFirstReplyTakesNoTicket(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(&ticketStore{Store: e.srv.Store()}, nil)
		defer e.unlock(e.lock(e.open(nil), "k", nil))
		e.wantErr(a.Mutex("k", &holdfast.MutexOptions{Wait: time.Nanosecond}).Do(e.Context(), noop), holdfast.ErrHeld)
		if got := a.queuedNames(); got != "" {
			e.Errorf("queued for %q", got)
		}
	})
}
