package locker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/cronstep"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// Acquire opens the store and acquires the locks, unless outer runs hold them.
func (l *Locker) Acquire(ctx context.Context) (g Grant, err error) {
	err = l.Retry(ctx, func(timeout time.Duration) (err error) {
		g, err = l.Attempt(ctx, timeout)
		return err
	})
	return g, err
}

// Attempt is one attempt of Acquire. The timeout applies only to opening the store.
func (l *Locker) Attempt(ctx context.Context, timeout time.Duration) (g Grant, err error) {
	if err := l.Open(ctx, timeout); err != nil {
		return g, err
	}
	g.Borrowed, g.Inside, err = nesting.Borrow(ctx, l.Store.Client, l.Outer, l.names(), l.Flags.Kind())
	if err != nil || g.Borrowed != nil {
		return g, err
	}
	if !l.Flags.FromCron() {
		l.Store.PrintWarnings(l.Out)
		for _, text := range cronstep.Oversized(l.Flags.spec) {
			l.Out.WarnOnce(text)
		}
	}
	g.Leases, err = l.lock(ctx)
	return g, err
}

// notRun returns the end of a message about a lock that was not acquired.
func (l *Locker) notRun() string {
	if l.Command == "" {
		return ""
	}
	return "; " + l.Command + " did not run"
}

func (l *Locker) lock(ctx context.Context) ([]*holdfast.Lease, error) {
	l.cursor.index.Store(0)
	leases, err := l.tryOrWait(nesting.WithHolds(ctx, l.Outer))
	for _, lease := range leases {
		l.Out.Emit(output.Event{
			Event: "acquired", Name: lease.Name(), Token: lease.Token(), Kind: lease.Kind(), Waited: lockjson.Seconds(time.Since(l.Start)),
			Permits: lease.Permits(), Limit: l.Flags.Limit, Tick: l.Flags.Tick.Time.UTC(), Attempt: l.Run.Attempt(),
			TTL: lockjson.Seconds(cmp.Or(lease.SessionTimeout(), l.Flags.EffectiveTTL())),
		})
	}
	switch held, _ := errors.AsType[*holdfast.HeldError](err); {
	case errors.Is(err, lockerr.ErrMayCount): // Its message must stay whole.
	case held != nil && l.NoWait && held.Owner == ShortID(l.Store.Client):
		// An earlier attempt met a busy database, and is still giving this name back.
		return nil, fmt.Errorf("lock %q: %w: %w", held.Name, holdfast.ErrUnavailable, sqlitestore.ErrBusy)
	case errors.Is(err, holdfast.ErrDeadlock):
		return nil, exit.Errorf(exit.Deadlock, "stopped waiting for lock %q to end a deadlock%s", l.cursor.name(), l.notRun())
	case ctx.Err() == nil && errors.Is(err, holdfast.ErrHeld):
		return nil, l.reportHeld(ctx, err, time.Since(l.Start))
	case errors.Is(err, holdfast.ErrMaxHold):
		return nil, exit.Errorf(exit.Code(err), "lock %q reached --max-hold%s", l.Name, l.notRun())
	case errors.Is(err, holdfast.ErrRevoked): // during the wait for a later name
		return nil, exit.Errorf(exit.Lost, "%w%s", err, l.notRun())
	case errors.Is(err, holdfast.ErrInvalid):
		return nil, l.Flags.usageError(err)
	case errors.Is(err, holdfast.ErrKind):
		return nil, l.kindError(l.cursor.name(), err)
	case l.Flags.Attempts > 1:
		return leases, wait.WithFlagLimits(err, "the gap between runs, or one --ttl")
	}
	return leases, wait.WithFlagLimits(err, "one --ttl")
}

// A lockFunc returns a lease for each of [Locker.names], or none and an error.
type lockFunc func(context.Context) ([]*holdfast.Lease, error)

// single adapts a call that acquires one lock.
func single(lock func(context.Context) (*holdfast.Lease, error)) lockFunc {
	return func(ctx context.Context) ([]*holdfast.Lease, error) {
		lease, err := lock(ctx)
		if err != nil {
			return nil, err
		}
		return []*holdfast.Lease{lease}, nil
	}
}

// lockFuncs returns the calls that acquire the kind of lock that the flags select.
func (l *Locker) lockFuncs() (lock, try lockFunc) {
	f := &l.Flags
	maxWait, patience := time.Duration(0), f.EffectiveTTL()
	if l.Wait > 0 {
		maxWait, patience = max(l.Left(), 1), -1 // The first request always completes.
	} else if f.Attempts > 1 {
		patience = 0 // The default lets a stand-by outlast an outage.
	}
	if f.Elect {
		e := l.Store.Client.Election(l.Name, &holdfast.ElectionOptions{TTL: f.TTL, Margin: f.KillGrace, Wait: maxWait, Patience: -1})
		return single(func(ctx context.Context) (*holdfast.Lease, error) { return e.Campaign(ctx, f.Value) }), nil // no --no-wait
	}
	if f.RunsOnce() {
		return l.onceFuncs(&holdfast.OnceOptions{
			TTL: f.TTL, MaxHold: f.MaxHold, Margin: f.KillGrace, Wait: maxWait, Patience: patience, Attempts: f.Attempts, Program: l.Program,
			Setup: holdfast.MaxPeriod, // until the command has started
		})
	}
	if len(f.Also) > 0 {
		m := l.Store.Client.Multi(l.names(), &holdfast.MultiOptions{
			TTL: f.TTL, MaxHold: f.MaxHold, Margin: f.KillGrace, Wait: maxWait, Patience: patience, Fair: f.Fair,
		})
		return l.multiLockFunc(m.Lock), l.multiLockFunc(m.TryLock)
	}
	if f.kindFlag() == "" {
		m := l.Store.Client.Mutex(l.Name, &holdfast.MutexOptions{
			TTL: f.TTL, MaxHold: f.MaxHold, Margin: f.KillGrace, Wait: maxWait, Patience: patience, AtLeast: f.AtLeast, Fair: f.Fair,
		})
		return single(m.Lock), single(m.TryLock)
	}
	if f.Limit > 0 {
		s := l.Store.Client.Semaphore(l.Name, f.Limit, &holdfast.SemaphoreOptions{
			TTL: f.TTL, MaxHold: f.MaxHold, Margin: f.KillGrace, Wait: maxWait, Patience: patience,
		})
		lock = single(func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, f.Permits) })
		try = single(func(ctx context.Context) (*holdfast.Lease, error) { return s.TryAcquire(ctx, f.Permits) })
		return lock, try
	}
	rw := l.Store.Client.RWMutex(l.Name, &holdfast.RWMutexOptions{
		TTL: f.TTL, MaxHold: f.MaxHold, Margin: f.KillGrace, Wait: maxWait, Patience: patience,
	})
	if f.Shared {
		return single(rw.RLock), single(rw.TryRLock)
	}
	return single(rw.Lock), single(rw.TryLock)
}

func (l *Locker) tryOrWait(ctx context.Context) (leases []*holdfast.Lease, err error) {
	lock, try := l.lockFuncs()
	if l.NoWait {
		err = wait.MarkStarved(func() (err error) {
			leases, err = try(ctx)
			return err
		})
		return leases, err
	}
	p := &progress{
		out: l.Out, client: l.Store.Client, current: l.cursor.name, standsBy: l.standsBy,
		kind: l.Flags.Kind(), scope: l.Store.Scope, start: time.Now(),
	}
	stop := l.ShowProgress(ctx, p.run)
	defer stop()
	return l.brake.Wait(ctx, lock)
}

// reportHeld prints the holder and returns the exit code for a held lock.
func (l *Locker) reportHeld(ctx context.Context, err error, waited time.Duration) error {
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok {
		held = &holdfast.HeldError{Name: l.Name}
	}
	b := l.currentBlockers(ctx, held)
	e := b.Event("held", held.Name)
	e.Tick, e.StandingBy = l.Flags.Tick.Time.UTC(), !l.NoWait && l.standsBy()
	text := fmt.Sprintf("lock %q %s %s", held.Name, b.Verb(), b.ForWaiter())
	switch {
	case held.Erased:
		e.StaysOutUntil = held.Until.UTC()
		text = "gave up while " + output.DescribeStayingOut(held.Name, held.Until)
	case e.StandingBy:
		text = fmt.Sprintf("stopped standing by for %q, because %s before an attempt succeeded", held.Name, l.describeStandByEnd(held))
	}
	return l.ReportHeld(e, text+l.notRun(), exit.Code(err), waited)
}
