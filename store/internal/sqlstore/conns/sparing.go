package conns

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// cancelGrace is how long a holder's statement may run although its caller has canceled it.
const cancelGrace = time.Second

// Sparingly calls f with a context that outlasts a cancellation briefly if the client holds a lock.
// Interrupting a statement closes its connection, and a full server may give it no other. The
// statements that acquire, renew and release do without it, because only their deadlines end them.
func (c *Scarcity) Sparingly(ctx context.Context, f func(context.Context) error) error {
	if ctx.Err() != nil {
		return sqlstore.NotSent(ctx.Err())
	}
	graceEnd := time.Now().Add(cancelGrace)
	delayed, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	limited := delayed
	if deadline, ok := ctx.Deadline(); ok {
		var cancelTimer func()
		limited, cancelTimer = context.WithDeadline(delayed, deadline)
		defer cancelTimer()
	}
	defer context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return // limited has the same deadline
		}
		if c.Holding() || c.trying.Load() > 0 {
			_ = c.tasks.Sleep(delayed, time.Until(graceEnd))
		}
		cancel()
	})()
	err := f(limited)
	if errors.Is(limited.Err(), context.DeadlineExceeded) {
		<-ctx.Done() // The caller explains an error by its own context.
	}
	return err
}

// Spared returns a batch method that calls run sparingly.
func (c *Scarcity) Spared(run func(context.Context, []*sqlstore.Op) error) func(context.Context, []*sqlstore.Op) error {
	return func(ctx context.Context, ops []*sqlstore.Op) error {
		return c.Sparingly(ctx, func(ctx context.Context) error { return run(ctx, ops) })
	}
}
