package locks

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/wakeup"
)

// tryInLine is Try for all kinds. Tickets only decide who may send the ordinary acquire, so
// exclusion and tokens do not depend on them.
func (s *Store) tryInLine(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	var refusal *driver.Busy
	for stood := false; ; stood = true {
		if turn := s.line.TakeTurn(r); turn != wakeup.Wait {
			g, err := s.takeTurn(ctx, r, sent, turn == wakeup.Called)
			if err == nil {
				s.line.RecordGrant(r)
			}
			var refused bool
			if refusal, refused = errors.AsType[*driver.Busy](err); refused && !r.Queue {
				return g, err
			} else if lockerr.RecoveryOf(err) != nil {
				if stood && r.After == nil { // The engine does not know of the ticket.
					s.leaveEarly(ctx, driver.Hold{Name: r.Name, Owner: r.Owner})
				}
				return g, err
			} else if !refused {
				return g, s.afterTicket(err, stood)
			}
		}
		// On a very slow link, one more statement would time out, and so cost the connection.
		if refusal != nil && !r.Fair && time.Until(r.NotAfter) < time.Since(sent) {
			s.line.Postpone(r)
			return driver.Grant{}, refusal
		}
		busy, turn, err := s.line.Stand(ctx, r)
		switch {
		case err == wakeup.ErrNoTickets && refusal == nil:
			return s.try(ctx, r, sent)
		case err == wakeup.ErrNoTickets:
			return driver.Grant{}, refusal
		case err != nil:
			return driver.Grant{}, s.afterTicket(err, stood)
		case refusal != nil && busy.Owner == "": // The lock has become free since.
			refusal.Position = busy.Position
			return driver.Grant{}, refusal
		case refusal != nil || turn == wakeup.Wait:
			return driver.Grant{}, busy
		}
	}
}

// afterTicket returns the error of a request that may have stored a ticket. The engine releases an owner
// only after ErrUnknown. With any other error, the ticket would stop the line until it expires.
func (s *Store) afterTicket(err error, stored bool) error {
	if !stored {
		return err
	}
	return s.sender.AfterWrite(err)
}

// takeTurn sends the acquire, unless the request must not pass a ticket that is in its way.
func (s *Store) takeTurn(ctx context.Context, r driver.Request, sent time.Time, called bool) (driver.Grant, error) {
	if r.Kind == driver.Permit {
		return s.tryPermits(ctx, r, sent, called)
	}
	if !called {
		if err := s.line.Check(ctx, r); err != nil {
			return driver.Grant{}, err
		}
	}
	return s.try(ctx, r, sent)
}

// leaveEarly deletes the ticket of a holder before its release.
func (s *Store) leaveEarly(ctx context.Context, h driver.Hold) {
	if stored, _ := s.line.Forget(h); stored {
		_ = s.line.Leave(ctx, h.Name, h.Owner) // Otherwise it expires.
	}
}
