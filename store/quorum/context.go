package quorum

import (
	"context"
	"time"
)

// defaultTimeout bounds requests whose context has no deadline.
const defaultTimeout = 3 * time.Second

func deadline(ctx context.Context) time.Time {
	if end, ok := ctx.Deadline(); ok {
		return end
	}
	return time.Now().Add(defaultTimeout)
}

// requestContext returns a context for requests to nodes. It has the caller's values
// but ignores the caller's cancellation, because the claim needs the replies even
// after the caller has returned.
func (s *Store) requestContext(values context.Context, limit time.Time) (context.Context, context.CancelFunc) {
	return context.WithDeadline(valuesContext{s.ctx, values}, limit)
}

// valuesContext is a context that falls back to the values of another.
type valuesContext struct {
	context.Context
	values context.Context
}

func (v valuesContext) Value(key any) any {
	if x := v.Context.Value(key); x != nil {
		return x
	}
	return v.values.Value(key)
}

// sleep waits for d. It reports false if ctx ends or the store closes first.
func (s *Store) sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
	case <-s.closed:
	}
	return false
}
