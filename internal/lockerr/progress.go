package lockerr

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

type progressKey struct{}

// DoMany is like Do for a read that takes many requests. The limit starts again with each call of
// Progress, so it applies to each of them.
func (l Limit) DoMany(parent context.Context, read func(context.Context) error) error {
	start := time.Now()
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	timer := time.AfterFunc(l.Duration, cancel)
	defer timer.Stop()
	err := read(context.WithValue(ctx, progressKey{}, func() { timer.Reset(l.Duration) }))
	if err != nil && ctx.Err() != nil && parent.Err() == nil {
		return &NoReplyError{l, driver.ErrUnavailable}
	}
	return Explain(parent, start, err)
}

// Progress is called by a store when a request in ctx has got a reply.
func Progress(ctx context.Context) {
	if restart, ok := ctx.Value(progressKey{}).(func()); ok {
		restart()
	}
}
