package send

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A firewall that has forgotten one connection has usually forgotten the idle ones too. Each would
// cost a renewal a whole timeout, and a lease has time for only a few.

// Renewal returns the statement for a batch method that renews holds.
func (s *Sender) Renewal(renew func(context.Context, []*sqlstore.Op) error) Statement {
	return s.Update(Urgent, func(ctx context.Context, ops []*sqlstore.Op) error {
		if sent := time.Now(); lockerr.IsPatient(ctx) {
			s.patient.Add(1)
			defer s.patient.Add(-1)
			defer func() { s.slow.Store(time.Since(sent) > BackgroundTimeout/3) }()
			return renew(ctx, ops)
		}
		hadIdle := s.backend.IdleConns() > 0 // If not, the request may only have waited for the pool.
		err := renew(ctx, ops)
		// The clock decides, because a socket can notice the deadline before the context does.
		deadline, limited := ctx.Deadline()
		expired := limited && !time.Now().Before(deadline)
		unanswered := err != nil && !errors.Is(err, sqlstore.ErrConflict)
		timedOut := expired && unanswered
		switch {
		case !timedOut:
		case !s.backend.OwnsPool():
			if idle := s.backend.IdleConns(); hadIdle && idle > 0 {
				return idlePoolError(err, idle)
			}
		case s.patient.Load() > 0: // That renewal keeps a connection, which a slow or full server might not replace.
			s.backend.CloseIdle(0)
		}
		return err
	})
}

// idlePoolError replaces the text of a timeout whose retry will get another idle connection of
// the application's pool. The store must not close those.
func idlePoolError(timeout error, idle int) error {
	return lockerr.Matching(fmt.Errorf("a connection of the application's pool was silent, and its idle connections (%d) may be dead too; "+
		"if the server is healthy, open the store from a URL", idle), timeout)
}
