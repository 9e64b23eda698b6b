package lockerr

import (
	"context"
	"time"
)

type dueKey struct{}

// WithDue notes in ctx when a caller stops waiting for its request. The request may outlast that
// time, so that a late grant is released, or because it serves other callers too.
func WithDue(ctx context.Context, due time.Time) context.Context {
	return context.WithValue(ctx, dueKey{}, due)
}

// Due returns the earlier of ctx's deadline and the time from WithDue, or zero if it has neither.
func Due(ctx context.Context) time.Time {
	due, _ := ctx.Value(dueKey{}).(time.Time)
	deadline, _ := ctx.Deadline()
	return FirstDue(due, deadline)
}

// FirstDue returns the earlier of two times, of which zero means never.
func FirstDue(a, b time.Time) time.Time {
	if a.IsZero() {
		return b
	}
	if b.IsZero() || a.Before(b) {
		return a
	}
	return b
}
