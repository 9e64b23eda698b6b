package quorum

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// minTimeout is the least limit for the nodes. A status or a vote can take several requests.
const minTimeout = 3 * time.Second

// nodeLimit returns how long a node has to connect and reply if the caller sets no deadline.
func (s *Store) nodeLimit() lockerr.Limit {
	o := s.options
	limit := lockerr.Request(max(o.Client.Timeout, minTimeout))
	if o.Client.Timeout > 0 && o.Client.Timeout < minTimeout {
		limit.Setting = "the fixed limit for the nodes of a quorum"
	}
	if o.DialTimeout > 0 {
		limit.Duration += o.DialTimeout
		limit.Setting = "the dial timeout (Options.DialTimeout, or dial_timeout in the URL) plus " + limit.Setting
	}
	return limit
}

func (s *Store) deadline(ctx context.Context) time.Time {
	if end, ok := ctx.Deadline(); ok {
		return end
	}
	return time.Now().Add(s.nodeLimit().Duration)
}

// withinLimit calls f with the deadline that its requests get, and names it after a timeout.
func (s *Store) withinLimit(ctx context.Context, f func(context.Context) error) error {
	if _, ok := ctx.Deadline(); ok {
		start := time.Now()
		return lockerr.Explain(ctx, start, f(ctx))
	}
	return s.nodeLimit().Do(ctx, f)
}

// requestContext returns a context for requests to nodes. It has the caller's values
// but ignores the caller's cancellation, because the attempt needs the replies even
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
