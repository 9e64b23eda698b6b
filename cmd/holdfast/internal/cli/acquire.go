package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// grant permits the command to run. Either leases is set, or outer runs hold the same
// locks. Both lists are in the order of [runner.names].
type grant struct {
	leases   []*holdfast.Lease
	borrowed []nesting
	inside   bool // an outer run holds some lock
}

// prepare reads the enclosing locks and sets up the client's observer.
func (r *runner) prepare() {
	var err error
	if r.held, err = outerLocks(); err != nil {
		r.out.Warnf("%v", err)
	}
	r.cursor.names = slices.Sorted(slices.Values(r.names()))
	report := newObserver(r.out)
	r.observe = func(ctx context.Context, e holdfast.Event) {
		r.cursor.observe(e)
		r.brake.observe(e)
		report(ctx, e)
	}
}

// acquire opens the store and acquires the locks, unless outer runs hold them.
func (r *runner) acquire(ctx context.Context) (g grant, err error) {
	err = r.retry(ctx, func(timeout time.Duration) (err error) {
		g, err = r.attempt(ctx, timeout)
		return err
	})
	return g, err
}

// retry starts the wait and calls attempt with a timeout for opening the store, or 0
// without --wait. The library does not retry a store that has never replied, so retry does
// that for the duration of --wait. It also retries if the store or this machine is only busy.
func (r *runner) retry(ctx context.Context, attempt func(timeout time.Duration) error) error {
	r.start = time.Now()
	var timeout time.Duration
	if r.flags.wait > 0 {
		timeout = max(r.flags.wait, minOpenTime)
	}
	for failures := 1; ; failures++ {
		err := attempt(timeout)
		if errors.Is(err, lockerr.ErrMayCount) {
			return err
		}
		if isBusy(err) && r.outwaitsBusyStore() && ctx.Err() == nil {
			if errors.Is(err, lockerr.ErrNoConnection) { // This may need an operator.
				r.observe(ctx, holdfast.Event{Kind: holdfast.AcquireFailed, Name: r.cursor.name(), Err: err})
			}
			backoff.Sleep(ctx, retryDelay(err, failures))
			continue
		}
		if !isOutage(err) || r.waitLeft() <= 0 || ctx.Err() != nil {
			return err
		}
		r.observe(ctx, holdfast.Event{Kind: holdfast.AcquireFailed, Name: r.cursor.name(), Err: err})
		// A long pause must leave part of --wait for another attempt.
		longest := min(r.waitLeft()/2+backoff.Delay(1), r.waitLeft())
		backoff.Sleep(ctx, min(retryDelay(err, failures), longest))
		if r.waitLeft() <= 0 {
			return err
		}
		timeout = max(r.waitLeft(), time.Second)
	}
}

// isBusy reports whether err comes from other work, and says nothing against the store or the lock.
func isBusy(err error) bool {
	return errors.Is(err, sqlitestore.ErrBusy) || errors.Is(err, lockerr.ErrNoConnection) || errors.Is(err, errStarved)
}

// outwaitsBusyStore reports whether a run without --wait tries a busy store again. One that
// is waiting for the lock has no limit, because it may have been doing so for long already.
func (r *runner) outwaitsBusyStore() bool {
	waiting := r.store != nil && !r.flags.noWait
	return r.flags.wait == 0 && (waiting || time.Since(r.start) < busyTimeout)
}

// waitLeft returns the rest of --wait. It is not positive without the flag.
func (r *runner) waitLeft() time.Duration { return r.flags.wait - time.Since(r.start) }

// isOutage reports whether err is a failure of the store that may pass.
func isOutage(err error) bool {
	if _, final := errors.AsType[*exit.Error](err); final {
		return false
	}
	return exit.Code(err) == exit.Unavailable || errors.Is(err, driver.ErrTemporary)
}

// attempt tries to acquire the lock. The timeout applies only to opening the store.
func (r *runner) attempt(ctx context.Context, timeout time.Duration) (g grant, err error) {
	if err := r.open(ctx, timeout); err != nil {
		return g, err
	}
	if g, err = r.borrowAll(ctx); err != nil || g.borrowed != nil {
		return g, err
	}
	r.store.printWarnings(r.out)
	g.leases, err = r.lock(ctx)
	return g, err
}

// open opens the store unless it is open.
func (r *runner) open(ctx context.Context, timeout time.Duration) error {
	if r.store != nil {
		return nil
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = lockerr.Limit{Duration: timeout, Setting: "the limit for opening the store, which follows from --wait"}.Context(ctx)
		defer cancel()
	}
	// A nested run may only read, which a store that cannot grant locks still allows.
	mayBorrow := slices.ContainsFunc(r.held, func(o outerLock) bool { return slices.Contains(r.cursor.names, o.Name) })
	o := holdfast.Options{Label: r.label(), Observer: r.observe, NoPing: mayBorrow}
	if r.flags.breakDeadlock {
		o.Deadlocks = holdfast.BreakDeadlocks
	}
	return markStarved(func() (err error) {
		r.store, err = openStore(ctx, &r.flags.storeFlags, r.out, o)
		return err
	})
}

// notRun returns the end of a message about a lock that was not acquired.
func (r *runner) notRun() string {
	if len(r.argv) == 0 {
		return ""
	}
	return "; " + r.argv[0] + " did not run"
}

// label returns --label or the command's name. It omits the arguments, which may
// contain secrets.
func (r *runner) label() string {
	if r.flags.label != "" || len(r.argv) == 0 {
		return r.flags.label
	}
	return filepath.Base(r.argv[0])
}

func (r *runner) lock(ctx context.Context) ([]*holdfast.Lease, error) {
	r.cursor.index.Store(0)
	leases, err := r.tryOrWait(withOuterLocks(ctx, r.held))
	for _, lease := range leases {
		r.out.Emit(output.Event{
			Event: "acquired", Name: lease.Name(), Token: lease.Token(), Kind: lease.Kind(), Waited: output.Seconds(time.Since(r.start)),
			Permits: lease.Permits(), Usage: output.Usage{Limit: r.flags.limit},
		})
	}
	if skip, ok := errors.AsType[*holdfast.NotDueError](err); ok {
		return nil, r.reportSkipped(skip)
	}
	switch held, _ := errors.AsType[*holdfast.HeldError](err); {
	case held != nil && r.flags.noWait && held.Owner == shortID(r.store.client):
		// An earlier attempt met a busy database, and is still giving this name back.
		return nil, fmt.Errorf("lock %q: %w: %w", held.Name, holdfast.ErrUnavailable, sqlitestore.ErrBusy)
	case errors.Is(err, holdfast.ErrDeadlock):
		return nil, exit.Errorf(exit.Deadlock, "stopped waiting for lock %q to end a deadlock%s", r.cursor.name(), r.notRun())
	case ctx.Err() == nil && errors.Is(err, holdfast.ErrHeld):
		return nil, r.reportHeld(ctx, err, time.Since(r.start))
	case errors.Is(err, holdfast.ErrMaxHold):
		return nil, r.lostBeforeStart(r.name, err)
	case errors.Is(err, holdfast.ErrRevoked): // during the wait for a later name
		return nil, exit.Errorf(exit.Lost, "%w%s", err, r.notRun())
	case errors.Is(err, holdfast.ErrInvalid):
		return nil, r.flags.usageError(err)
	case errors.Is(err, holdfast.ErrKind):
		return nil, r.kindError(r.cursor.name(), err)
	}
	return leases, withFlagLimits(err, "one --ttl")
}

// withFlagLimits names the limits in a library error by their flags.
func withFlagLimits(err error, patience string) error {
	if err == nil {
		return nil
	}
	text := strings.NewReplacer(lockerr.WaitSetting, "the rest of --wait", lockerr.PatienceSetting, patience).Replace(err.Error())
	return lockerr.Matching(errors.New(text), err)
}

// optionFlags names the flags in the library's errors about options.
var optionFlags = strings.NewReplacer(
	": AtLeast ", ": --at-least ", ": MaxHold ", ": --max-hold ", ": Margin ", ": --kill-grace ", "the Margin", "--kill-grace",
	"; free it immediately instead", "; use --now to free it",
)

// A lockFunc returns a lease for each of [runner.names], or none and an error.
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
func (r *runner) lockFuncs() (wait, try lockFunc) {
	f := &r.flags
	maxWait, patience := time.Duration(0), f.effectiveTTL()
	if f.wait > 0 {
		maxWait, patience = max(r.waitLeft(), 1), -1 // The first request always completes.
	}
	if f.elect {
		e := r.store.client.Election(r.name, &holdfast.ElectionOptions{TTL: f.ttl, Margin: f.killGrace})
		return single(func(ctx context.Context) (*holdfast.Lease, error) { return e.Campaign(ctx, f.value) }), nil // no --no-wait
	}
	if f.every > 0 {
		o := r.store.client.Once(r.name, f.every, &holdfast.OnceOptions{
			TTL: f.ttl, MaxHold: f.maxHold, Margin: f.killGrace, Wait: maxWait, Patience: patience,
		})
		return r.startFunc(o.Start), r.startFunc(o.TryStart)
	}
	if len(f.also) > 0 {
		m := r.store.client.Multi(r.names(), &holdfast.MultiOptions{
			TTL: f.ttl, MaxHold: f.maxHold, Margin: f.killGrace, Wait: maxWait, Patience: patience, Fair: f.fair,
		})
		return r.multiLockFunc(m.Lock), r.multiLockFunc(m.TryLock)
	}
	if f.kindFlag() == "" {
		m := r.store.client.Mutex(r.name, &holdfast.MutexOptions{
			TTL: f.ttl, MaxHold: f.maxHold, Margin: f.killGrace, Wait: maxWait, Patience: patience, AtLeast: f.atLeast, Fair: f.fair,
		})
		return single(m.Lock), single(m.TryLock)
	}
	if f.limit > 0 {
		s := r.store.client.Semaphore(r.name, f.limit, &holdfast.SemaphoreOptions{
			TTL: f.ttl, MaxHold: f.maxHold, Margin: f.killGrace, Wait: maxWait, Patience: patience,
		})
		wait = single(func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, f.permits) })
		try = single(func(ctx context.Context) (*holdfast.Lease, error) { return s.TryAcquire(ctx, f.permits) })
		return wait, try
	}
	rw := r.store.client.RWMutex(r.name, &holdfast.RWMutexOptions{
		TTL: f.ttl, MaxHold: f.maxHold, Margin: f.killGrace, Wait: maxWait, Patience: patience,
	})
	if f.shared {
		return single(rw.RLock), single(rw.TryRLock)
	}
	return single(rw.Lock), single(rw.TryLock)
}

func (r *runner) tryOrWait(ctx context.Context) (leases []*holdfast.Lease, err error) {
	wait, try := r.lockFuncs()
	if r.flags.noWait {
		err = markStarved(func() (err error) {
			leases, err = try(ctx)
			return err
		})
		return leases, err
	}
	stop := startProgress(ctx, &progress{out: r.out, client: r.store.client, current: r.cursor.name, kind: r.flags.kindFlags, scope: r.store.scope})
	defer stop()
	return r.brake.wait(ctx, wait)
}

// reportHeld prints the holder and returns the exit code for a held lock.
func (r *runner) reportHeld(ctx context.Context, err error, waited time.Duration) error {
	code := r.flags.heldCode(exit.Code(err))
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok {
		held = &holdfast.HeldError{Name: r.name}
	}
	b := r.currentBlockers(ctx, held)
	e := b.Event("held", held.Name)
	e.Waited, e.Code = output.Seconds(waited), &code
	r.out.Emit(e)
	if !r.out.JSON {
		r.out.Infof("held", "lock %q %s %s%s (%s)", held.Name, b.Verb(), b.ForWaiter(), r.notRun(), r.describeWait(waited))
	}
	return exit.Silent(code)
}

func (r *runner) describeWait(waited time.Duration) string {
	if r.flags.noWait {
		return "--no-wait"
	}
	return fmt.Sprintf("waited %s", output.RoundDuration(waited))
}
