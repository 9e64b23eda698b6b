package sqlstore

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// cancelGrace is how long a holder's statement may run although its caller has canceled it.
const cancelGrace = time.Second

// Connections implements driver.ConnectionCounter.
func (s *Store) Connections(ctx context.Context) (driver.Connections, error) {
	var n Connections
	err := s.requestPatiently(ctx, 0, func(ctx context.Context) (err error) {
		n, err = s.backend.Connections(ctx)
		return err
	})
	if err != nil || n.Limit == 0 {
		return driver.Connections{}, err
	}
	tight := n.Limit-n.Used < reserve && s.backend.OwnsPool()
	if s.frugal.Store(tight); tight {
		s.backend.CloseIdle(1)
	}
	return driver.Connections{Used: n.Used, Limit: n.Limit, PerHolder: 1}, nil
}

// sparingly calls f so that it costs no needless connection. The statements that acquire, renew
// and release do without it: they must not wait, and only their deadlines end them.
func (s *Store) sparingly(ctx context.Context, f func(context.Context) error) error {
	if s.frugal.Load() {
		if err := take(ctx, s.frugalTurn); err != nil {
			return err
		}
		defer func() { <-s.frugalTurn }()
	}
	if ctx.Err() != nil {
		return notSent(ctx.Err())
	}
	ctx, stop := s.delayCancel(ctx)
	defer stop()
	return f(ctx)
}

// spared returns a batch method that calls run sparingly.
func (s *Store) spared(run func(context.Context, []*Op) error) func(context.Context, []*Op) error {
	return func(ctx context.Context, ops []*Op) error {
		return s.sparingly(ctx, func(ctx context.Context) error { return run(ctx, ops) })
	}
}

// delayCancel returns a context that outlasts a cancellation of ctx briefly if the client holds a
// lock. Interrupting a statement closes its connection, and a full server may give it no other.
func (s *Store) delayCancel(ctx context.Context) (_ context.Context, stop func()) {
	graceEnd := time.Now().Add(cancelGrace)
	delayed, cancel := context.WithCancel(context.WithoutCancel(ctx))
	cancelTimer := func() {}
	limited := delayed
	if deadline, ok := ctx.Deadline(); ok {
		limited, cancelTimer = context.WithDeadline(delayed, deadline)
	}
	unregister := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return // limited has the same deadline
		}
		if s.holds.any() || s.scarcity.trying.Load() > 0 {
			_ = s.tasks.Sleep(delayed, time.Until(graceEnd))
		}
		cancel()
	})
	return limited, func() {
		if errors.Is(limited.Err(), context.DeadlineExceeded) {
			<-ctx.Done() // The caller explains an error by its own context.
		}
		unregister()
		cancelTimer()
		cancel()
	}
}
