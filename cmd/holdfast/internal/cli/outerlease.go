package cli

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

const outerPollInterval = 250 * time.Millisecond

// outerLease follows an outer run's hold by polling the store. It serves a nested run
// that the outer run cannot supervise, such as one in a container.
type outerLease struct {
	lock     outerLock
	grace    time.Duration // the time between the deadline and the lock's expiry
	ctx      context.Context
	deadline atomic.Pointer[time.Time]
}

// followOuter polls the hold, which expires at until, until stop is called.
func followOuter(client *holdfast.Client, o outerLock, until time.Time) (_ *outerLease, stop func()) {
	ctx, end := context.WithCancelCause(context.Background())
	l := &outerLease{lock: o, grace: min(time.Until(until), defaultTTL) / 10, ctx: ctx}
	l.expireAt(until)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			if err := l.poll(client); err != nil {
				end(err)
			}
		}
	}()
	return l, func() {
		end(nil)
		<-done
	}
}

// poll returns an error if the lease has ended.
func (l *outerLease) poll(client *holdfast.Client) error {
	ctx, cancel := context.WithDeadline(l.ctx, l.Deadline())
	defer cancel()
	backoff.Sleep(ctx, min(outerPollInterval, l.grace))
	until, held, err := l.lock.verify(ctx, client)
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%w: no renewal by the outer run was confirmed", holdfast.ErrLost)
	case held:
		l.expireAt(until)
	case err == nil:
		return fmt.Errorf("%w: the outer run no longer holds it", holdfast.ErrLost)
	}
	return nil
}

func (l *outerLease) expireAt(t time.Time) { l.deadline.Store(new(t.Add(-l.grace))) }

func (l *outerLease) Name() string             { return l.lock.Name }
func (l *outerLease) Token() int64             { return l.lock.Token }
func (l *outerLease) Context() context.Context { return l.ctx }
func (l *outerLease) Deadline() time.Time      { return *l.deadline.Load() }
func (l *outerLease) Check() error             { return context.Cause(l.ctx) }
