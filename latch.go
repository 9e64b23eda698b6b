package holdfast

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// MaxCount is the largest count of a [Latch].
const MaxCount = driver.MaxLatchCount

// A Latch makes callers wait until a number of events have happened, on any machine.
//
// [Latch.Set] closes the latch with a count, and it opens when [Latch.CountDown] has brought that to
// zero. It then stays open for 90 days, and can be set again. A closed latch does not expire, so
// limit the wait for events that may never happen.
//
// CountDown and Wait return [ErrNotHeld] for a latch that was never set, or that the store has
// forgotten. On Redis they take it for open unless the URL has peers=none, because Redisson leaves no
// trace of a latch that it opens.
type Latch struct {
	client *Client
	name   string
	opts   LatchOptions
}

// LatchOptions configures a [Latch].
type LatchOptions struct {
	// Wait limits how long Latch.Wait waits. Zero means until the context is done.
	Wait time.Duration

	// Patience is how long a call keeps retrying while the store is unavailable; -1 means no
	// limit. The default is 30 s, or the whole of Wait for a call of Latch.Wait. If the store
	// has never replied to this client, a call fails at the first error.
	Patience time.Duration
}

// Latch returns the latch with the given name.
func (c *Client) Latch(name string, o *LatchOptions) *Latch {
	l := &Latch{client: c, name: name}
	if o != nil {
		l.opts = *o
	}
	return l
}

// Name returns the latch's name.
func (l *Latch) Name() string {
	if l == nil {
		return ""
	}
	return l.name
}

// Set closes the latch with a count of up to [MaxCount], and reports whether it did. With a count
// of 0 the latch is set and open at once. A latch that is closed already stays as it is. Set returns
// [ErrKind] if the name is in use as another kind, and otherwise the errors of [Latch.CountDown].
func (l *Latch) Set(ctx context.Context, count int) (bool, error) {
	before, err := l.update(ctx, driver.SetLatch, count)
	return before == 0 && err == nil, wrapContext(ctx, "set latch", l.Name(), err)
}

// CountDown subtracts one from the count and returns what remains, so only the call that opens
// the latch returns 0. If the latch is open already, it does nothing and returns -1, as it does
// with an error.
//
// One call counts once, however often its request is resent. After [ErrUnknown] it may have
// counted, and after any other error it has not.
func (l *Latch) CountDown(ctx context.Context) (remaining int, err error) {
	before, err := l.update(ctx, driver.CountDown, 0)
	if err == nil && before == 0 {
		var r record.Record
		r, err = l.client.records.ReadLatch(ctx, l.name, l.patience())
		err = cmp.Or(err, checkSet(r))
	}
	return int(before - 1), wrapContext(ctx, "count down latch", l.Name(), err)
}

// Clear opens the latch whatever its count, so that its waiters proceed.
//
// The waiters cannot tell that from the last count-down. The command "holdfast unlock --yes NAME"
// does the same.
func (l *Latch) Clear(ctx context.Context) error {
	_, err := l.update(ctx, driver.ClearLatch, 0)
	return wrapContext(ctx, "clear latch", l.Name(), err)
}

// Count returns the number of count-downs that remain, which is 0 unless the latch is closed.
func (l *Latch) Count(ctx context.Context) (int, error) {
	var r record.Record
	err := l.check(ctx)
	if err == nil {
		r, err = l.client.records.ReadLatch(ctx, l.name, l.patience())
	}
	return int(r.Count), wrapContext(ctx, "read latch", l.Name(), err)
}

// Exists reports whether the latch is closed, or has opened in the last 90 days. It tells a latch
// whose events have happened from one that nobody has set, as with a mistyped name. On Redis, a
// latch that Redisson has opened does not exist.
func (l *Latch) Exists(ctx context.Context) (exists bool, err error) {
	if err = l.check(ctx); err == nil {
		exists, err = l.client.records.LatchExists(ctx, l.name, l.patience())
	}
	return exists, wrapContext(ctx, "read latch", l.Name(), err)
}

// Wait waits until the latch is open, or has opened and was set again. If the store loses the
// closed latch during the wait, Wait returns [ErrUnknown].
// When ctx is done or LatchOptions.Wait has passed, it returns a [*HeldError] that has the
// count and matches the context's error.
func (l *Latch) Wait(ctx context.Context) error {
	err := l.check(ctx)
	if err == nil {
		err = l.wait(ctx)
	}
	if held, ok := err.(*HeldError); ok {
		return held
	}
	return wrapContext(ctx, "wait for latch", l.Name(), err)
}

var errLatchLost = errors.New("the store has lost the latch while it was closed; check whether its events have happened")

// checkSet refuses a latch that is open only because the store has no trace of it. Otherwise a
// waiter with a mistyped name, or one that starts before Set, would proceed at once.
func checkSet(r record.Record) error {
	if !r.Unset {
		return nil
	}
	return lockerr.Matching(errors.New("the latch was never set, or the store has forgotten it; "+
		"check the name and call Set first, with a count of 0 if its events have happened"), ErrNotHeld)
}

func (l *Latch) wait(ctx context.Context) error {
	start, records, patience := time.Now(), l.client.records, l.patience()
	// As with a lock, LatchOptions.Wait does not interrupt the first attempt.
	first, err := records.ReadLatch(ctx, l.name, cmp.Or(l.opts.Patience, l.opts.Wait, patience))
	if l.opts.Patience == 0 && l.opts.Wait > 0 {
		err = lockerr.Attribute(err, lockerr.WaitSetting)
	}
	if err != nil || first.Count == 0 {
		return cmp.Or(err, checkSet(first))
	}
	caller, wait := ctx, lockerr.Limit{Duration: l.opts.Wait, Setting: lockerr.WaitSetting}
	if l.opts.Wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, start.Add(l.opts.Wait))
		defer cancel()
		patience = cmp.Or(l.opts.Patience, -1)
	}
	seen := first
	for r, err := range records.Follow(ctx, records.LatchSource(l.name), patience) {
		switch {
		case err != nil && ctx.Err() != nil && !isStoreError(err):
			held := explainWait(caller, l.name, wait, &engine.HeldError{Kind: string(record.Latch), Waited: time.Since(start), Cause: err})
			closed := wrap("", l.name, held).(*HeldError)
			closed.Count = int(seen.Count)
			return closed
		case err != nil:
			return explainWait(caller, l.name, wait, err)
		case r.HasLost(seen):
			return lockerr.Matching(errLatchLost, ErrUnknown)
		case r.Count == 0 || r.Round != 0 && r.Round != first.Round:
			return nil
		}
		seen = r
	}
	panic("unreachable: Follow ends with an error")
}

func (l *Latch) update(ctx context.Context, op driver.LatchOp, count int) (before int64, err error) {
	if err := l.check(ctx); err != nil {
		return 0, err
	}
	if op == driver.SetLatch {
		if count < 0 || count > MaxCount {
			return 0, lockerr.Invalid("count %d is out of range; use 0 to %d", count, MaxCount)
		}
		if err := l.checkUnused(ctx); err != nil {
			return 0, err
		}
	}
	return l.client.records.UpdateLatch(ctx, l.name, op, int64(count), l.patience())
}

// checkUnused returns ErrKind if the name is in use as another kind.
func (l *Latch) checkUnused(ctx context.Context) error {
	c := l.client
	if noticesLocks, err := c.records.CheckLatchName(ctx, l.name, l.patience()); noticesLocks || err != nil {
		return err
	}
	holds, err := c.records.HoldsOf(ctx, l.name, l.patience())
	if err != nil || len(holds) == 0 {
		return err
	}
	return record.KindError(describeKind(holds[0].Kind), record.Latch)
}

func describeKind(k driver.Kind) string {
	switch k {
	case driver.Read, driver.Write:
		return "a read-write lock"
	case driver.Permit:
		return "a semaphore"
	}
	return "a mutex"
}

func (l *Latch) check(ctx context.Context) error {
	if l == nil {
		return errNoClient
	}
	if err := l.client.checkRecordCall(l.name, record.Latch); err != nil {
		return err
	}
	if err := (MutexOptions{Wait: l.opts.Wait, Patience: l.opts.Patience}).checkNotNegative(); err != nil {
		return err
	}
	return l.client.checkActive(ctx)
}

func (l *Latch) patience() time.Duration { return cmp.Or(l.opts.Patience, defaultTTL) }
