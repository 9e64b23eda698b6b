package drivertest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Wait implements [driver.Store]. A [Fault] can delay the call (Before), delay
// the notification (After) or drop the notification (LoseReply). If the
// notification is dropped, Wait returns when b.Left has elapsed. A partition
// does not make Wait fail: it returns when the partition heals or b.Left has
// elapsed. In both cases, a Wait for a ticket also returns in time to refresh it.
func (f *Faulty) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	c := Call{N: f.nextSeq(), Method: Wait, Name: r.Name, Owner: r.Owner, Request: r}
	fault := f.record(c)
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.lifetime, cancel)()
	err := f.wait(inner, fault, r, b)
	switch {
	case ctx.Err() != nil && err != nil:
		return ctx.Err()
	case f.lifetime.Err() != nil:
		return driver.ErrClosed
	}
	return err
}

func (f *Faulty) wait(ctx context.Context, fault Fault, r driver.Request, b *driver.Busy) error {
	expired, stop := expiryTimer(r, b)
	defer stop()
	if !sleep(ctx, fault.Before) {
		return ctx.Err()
	}
	if f.connected() {
		if err := f.waitInner(ctx, r, b); err != nil {
			return err
		}
	}
	if fault.LoseReply {
		return waitEither(ctx, expired, nil)
	}
	if !sleep(ctx, fault.After) {
		return ctx.Err()
	}
	return f.waitHealed(ctx, expired)
}

// waitInner calls Wait on the wrapped store. It returns early if the network
// state changes.
func (f *Faulty) waitInner(ctx context.Context, r driver.Request, b *driver.Busy) error {
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	stateCtx := f.loadState().ctx
	defer context.AfterFunc(stateCtx, cancel)()
	err := f.inner.Wait(inner, r, b)
	if stateCtx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// waitHealed blocks until the partition ends or expired fires.
func (f *Faulty) waitHealed(ctx context.Context, expired <-chan time.Time) error {
	for s := f.loadState(); s.partitioned; s = f.loadState() {
		if err := waitEither(ctx, expired, s.ctx.Done()); err != nil {
			return err
		}
		if f.loadState() == s {
			return nil // the timer fired
		}
	}
	return ctx.Err()
}

// maxTicketPoll is the longest time for which a ticket goes without a request.
const maxTicketPoll = 10 * time.Second

// expiryTimer returns a channel that fires when Wait must return without a
// notification, and a function that stops the timer.
func expiryTimer(r driver.Request, b *driver.Busy) (<-chan time.Time, func()) {
	if b == nil || b.Left < 0 && b.Position == 0 {
		return nil, func() {}
	}
	d := b.Left
	if poll := min(r.TTL/3, maxTicketPoll); b.Position > 0 && (d < 0 || d > poll) {
		d = poll
	}
	// A timer's own channel could become due while nobody receives from it; see backoff.Sleep.
	due := make(chan time.Time, 1)
	t := time.AfterFunc(max(d, 1), func() { due <- time.Now() })
	return due, func() { t.Stop() }
}

// waitEither blocks until a or b is ready, or until ctx is done.
func waitEither(ctx context.Context, a <-chan time.Time, b <-chan struct{}) error {
	select {
	case <-a:
		return nil
	case <-b:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
