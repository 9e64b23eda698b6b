package nesting

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	outerPollInterval = 250 * time.Millisecond
	maxGrace          = 3 * time.Second // as for a run with the default TTL
)

// Lease follows an outer run's hold by polling the store. It serves a nested run
// that the outer run cannot supervise, such as one in a container. Its methods are like
// those of [holdfast.Lease].
type Lease struct {
	lock     Lock
	epoch    uint8
	grace    time.Duration // the time between the deadline and the lock's expiry
	ctx      context.Context
	deadline atomic.Pointer[time.Time]
}

// Follow polls the hold of a loan until stop is called.
func Follow(client *holdfast.Client, loan Loan) (_ *Lease, stop func()) {
	ctx, end := context.WithCancelCause(context.Background())
	l := &Lease{lock: loan.Lock, epoch: client.Epoch(), grace: min(time.Until(loan.Until)/10, maxGrace), ctx: ctx}
	l.expireAt(loan.Until)
	done := task.Spawn(func() {
		for ctx.Err() == nil {
			if err := l.poll(client); err != nil {
				end(err)
			}
		}
	})
	return l, func() {
		end(nil)
		<-done
	}
}

// poll returns an error if the lease has ended.
func (l *Lease) poll(client *holdfast.Client) error {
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

func (l *Lease) expireAt(t time.Time) { l.deadline.Store(new(t.Add(-l.grace))) }

func (l *Lease) Name() string             { return l.lock.Name }
func (l *Lease) Token() int64             { return epoch.Add(l.lock.Token, l.epoch) }
func (l *Lease) Context() context.Context { return l.ctx }
func (l *Lease) Deadline() time.Time      { return *l.deadline.Load() }
func (l *Lease) Margin() time.Duration    { return l.grace }
func (l *Lease) Check() error             { return context.Cause(l.ctx) }
