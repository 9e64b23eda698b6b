package holdfast

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Limits of the period of a [Once].
const (
	MinPeriod = time.Second
	MaxPeriod = 366 * 24 * time.Hour
)

// MaxAttempts is the limit of OnceOptions.Attempts.
const MaxAttempts = 100

const defaultSetup = time.Second

// A Once runs a job at most once among all clients of a store: for one tick of a schedule
// ([Client.OnceAt]), or per period ([Client.Once]). It starts nothing by itself.
//
// A run counts whether it succeeds, fails or crashes, unless OnceOptions.Attempts allows another. A
// run holds the [Mutex] of the same name, so runs never overlap.
//
// A job that "holdfast jobs --pause" has paused is skipped, unless the client may not read its state.
type Once struct {
	lock     Mutex
	period   time.Duration
	tick     *Tick // nil for a run per period
	attempts int   // as in OnceOptions
	clock    Clock // may be nil
	setup    time.Duration
	program  string
	byDaemon bool // see record.ForDaemon
}

// OnceOptions configures a [Once]. The fields that [MutexOptions] has too have the same meaning and
// defaults.
type OnceOptions struct {
	// TTL is how long the store keeps a run's lock after its last renewal.
	TTL time.Duration

	// NoRenew disables renewal, so a run's lease ends within one TTL.
	NoRenew bool

	// MaxHold ends a run's lease this long after the grant.
	MaxHold time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration

	// Wait limits how long a call waits for a run to end. One that is still starting gets up to
	// three seconds more.
	Wait time.Duration

	// Patience is how long a call keeps retrying while the store is unavailable. With several
	// Attempts and no Wait, the default is the period or the gap between ticks.
	Patience time.Duration

	// Attempts is how many runs all clients together may start for one tick or period, until one
	// succeeds. The default is 1. A call makes at most one of them.
	//
	// With more than 1, a call that finds an attempt running stands by. It runs the job if that
	// attempt fails or loses its lock, and skips if it succeeds. If Wait, the next tick or the
	// end of the period comes first, it returns a [*HeldError].
	//
	// A call that finds the attempts used up without a success returns an [*ExhaustedError].
	// Only a run per period with zero Attempts skips instead.
	Attempts int

	// Clock is the clock that ticks are compared with. Set it if the scheduler has its own.
	// The default is the machine's.
	Clock Clock

	// Setup is how long after [Once.Start] a run is still starting, unless [Run.Begin] or [Run.Do]
	// is called. Other calls wait for a starting run, because [Run.Undo] would leave the work to
	// them. The default is one second.
	Setup time.Duration

	// Program says what runs, so that two jobs with one name can be told apart. A call that would
	// skip because of another program's run returns [ErrRefused], so leave out any version.
	// Its first 200 bytes are stored, so it must not contain a secret.
	Program string
}

// A Clock tells the time.
type Clock interface {
	Now() time.Time
}

// Once returns the job with the given name and a period of [MinPeriod] to [MaxPeriod].
//
// A run is due unless another one started less than a period ago on the store's clock, not counting
// repeated attempts. A tenth of the period, up to a minute, is subtracted to allow for jitter. One
// late start therefore delays the next, so use [Client.OnceAt] for a job that a scheduler starts.
func (c *Client) Once(name string, period time.Duration, o *OnceOptions) *Once {
	o = cmp.Or(o, new(OnceOptions))
	return &Once{
		period: period, attempts: o.Attempts, clock: o.Clock, setup: cmp.Or(o.Setup, defaultSetup),
		program: record.Cut(o.Program, record.MaxProgram),
		lock: Mutex{
			client: c, name: name, kind: driver.Mutex, neverReentrant: true, opts: MutexOptions{
				TTL: o.TTL, NoRenew: o.NoRenew, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait, Patience: o.Patience,
				NoHandoff: true,
			},
		},
	}
}

// OnceAt is like [Client.Once], but returns one tick of a scheduled job. Its run is due unless
// that tick or a later one is recorded, however late the call comes.
//
// A wrong clock does not stop the job in silence. The methods return [ErrRefused] if the tick
// is more than two minutes ahead of the store's clock, or if the recorded tick is that far ahead
// of the caller's. [Once.Reset] forgets such a tick.
//
// They also return ErrRefused instead of skipping a tick that has run with another Schedule and
// another Next, and instead of adding a run because Tick.LocalZone differs between two machines.
func (c *Client) OnceAt(name string, tick Tick, o *OnceOptions) *Once {
	once := c.Once(name, min(max(tick.Next.Sub(tick.Time), MinPeriod), MaxPeriod), o)
	once.tick = &tick
	return once
}

// Name returns the job's name.
func (o *Once) Name() string {
	if o == nil {
		return ""
	}
	return o.lock.name
}

func (o *Once) now() time.Time {
	if o.clock == nil {
		return time.Now().Round(0)
	}
	return o.clock.Now().Round(0)
}

// Do runs fn if a run is due, records its outcome and the type of its error, and reports
// whether it ran. Skipping is not an error. If the run of an earlier tick or period is still
// going, Do waits for it to end. A run has failed if its lease ends before fn returns, whatever
// fn returns. The errors are those of [Mutex.Do], and [*ExhaustedError].
func (o *Once) Do(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) (ran bool, err error) {
	return doRun(ctx, o.Start, fn)
}

// TryDo is like [Once.Do], but returns a [*HeldError] if it has to wait or to stand by for
// more than three seconds.
func (o *Once) TryDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) (ran bool, err error) {
	return doRun(ctx, o.TryStart, fn)
}

func doRun(ctx context.Context, start func(context.Context) (*Run, error), fn func(context.Context, *Lease) error) (bool, error) {
	run, err := start(ctx)
	if errors.Is(err, ErrNotDue) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return run.Do(ctx, fn)
}

// Start is like [Once.Do], but returns the run to the caller, who must unlock it. If no run is
// due, it returns a [*NotDueError].
func (o *Once) Start(ctx context.Context) (*Run, error) {
	run, err := o.start(ctx, true)
	return run, o.wrap(ctx, err)
}

// TryStart is like [Once.Start], but waits only as long as [Once.TryDo].
func (o *Once) TryStart(ctx context.Context) (*Run, error) {
	run, err := o.start(ctx, false)
	if held, ok := err.(*HeldError); ok && ctx.Err() == nil && held.cause == context.DeadlineExceeded {
		held.cause, held.limit = nil, "" // the caller set no limit
	}
	return run, o.wrap(ctx, err)
}

func (o *Once) wrap(ctx context.Context, err error) error {
	switch err.(type) {
	case *NotDueError, *ExhaustedError, *HeldError, *opError:
		return err
	}
	return wrapContext(ctx, "start", o.Name(), err)
}

// Reset forgets the last run, so that any tick or period is due at once. It does not stop a run.
// The earlier runs are forgotten too unless another starts within an hour. So is the job's state,
// which ends a pause.
func (o *Once) Reset(ctx context.Context) error {
	err := o.check(ctx)
	if err == nil {
		err = o.reset(ctx)
	}
	return wrapContext(ctx, "reset", o.Name(), err)
}

func (o *Once) reset(ctx context.Context) error {
	records, patience := o.lock.client.records, cmp.Or(o.lock.opts.Patience, defaultTTL)
	last, err := records.Get(ctx, o.lock.name, patience)
	err = cmp.Or(err, last.Check(record.Once))
	// The write is repeated if the run has reported its outcome meanwhile. A later run stays.
	for token := last.Token; err == nil && token != 0 && last.Token == token; {
		var res record.Result
		res, err = records.Put(ctx, last.Successor(o.now()), last.Version, record.IdleTTL, patience)
		last = res.Stored
	}
	if err != nil {
		return err
	}
	return records.ForgetJob(ctx, o.lock.name, patience)
}

func (o *Once) check(ctx context.Context) error {
	switch {
	case o == nil:
		return errNoClient
	case o.period < MinPeriod || o.period > MaxPeriod:
		return lockerr.Invalid("period %v is out of range; use %v to 366 days", o.period, MinPeriod)
	case o.attempts < 0 || o.attempts > MaxAttempts:
		return lockerr.Invalid("Attempts %d is out of range; use 1 to %d", o.attempts, MaxAttempts)
	case o.setup < 0:
		return lockerr.Invalid("Setup %v is negative", o.setup)
	case o.tick != nil:
		if err := o.tick.check(o.now()); err != nil {
			return err
		}
	}
	return o.lock.checkWithRecord(ctx, record.Once)
}
