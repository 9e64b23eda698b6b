// Package claim decides which machine runs a tick of a job whose schedule is unknown.
//
// A job's mutex alone does not do that, because a short job releases it before a machine with a
// slower clock tries. No fixed minimum hold suits every schedule either. Two rules do:
//
//   - Each machine starts a tick of a cron expression when its own clock shows the scheduled time,
//     so all of them derive the same name from their clocks, however those differ. The first to
//     lock that name has claimed the tick.
//   - The ticks of an interval fall at other times on each machine, and so does a late one. A machine
//     therefore skips its tick if the job's record has another's run since its own previous tick.
//
// The second rule comes first, so that no machine claims a tick and then skips it.
package claim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// claimTime is how long a tick stays claimed. The names repeat every minute, which bounds
// their number, so this plus the difference between the clocks must be less than a minute.
const claimTime = 30 * time.Second

// A Guard acquires the locks of one scheduler's jobs. It is safe for concurrent use.
type Guard struct {
	locks   *holdfast.Client
	options holdfast.MutexOptions
	now     func() time.Time // the scheduler's clock

	mu      sync.Mutex
	running map[string]*Run // nil while Acquire is in progress
	ticks   history
}

// NewGuard returns a Guard. The options are those of the jobs' locks, and their AtLeast replaces
// both rules.
func NewGuard(locks *holdfast.Client, o holdfast.MutexOptions) *Guard {
	g := &Guard{locks: locks, options: o, running: map[string]*Run{}}
	g.SetClock(time.Now)
	return g
}

// SetClock sets the scheduler's clock. It must precede the first tick.
func (g *Guard) SetClock(now func() time.Time) {
	g.now = now
	g.ticks = history{since: g.instant(), latest: map[string]tick{}}
}

func (g *Guard) instant() instant { return instant{wall: g.now().Round(0), mono: time.Now()} }

// A Run is a tick that this machine is to run.
type Run struct {
	Lease *holdfast.Lease

	journal *journal // nil if the store has no records
	outcome holdfast.Outcome
	details string
}

// Do calls the job's function, and notes its outcome for Release.
func (r *Run) Do(fn func() error) error {
	r.outcome, r.details = holdfast.RunFailed, "the job panicked"
	err := fn()
	if err == nil {
		r.outcome, r.details = holdfast.RunSucceeded, ""
	} else {
		r.details = record.DescribeError(err)
	}
	return err
}

// Acquire returns a run if the caller is to run the named job now and then call Release. Its error
// matches [holdfast.ErrHeld] if the tick is skipped because of another run, and [holdfast.ErrNotDue]
// if the job is paused.
func (g *Guard) Acquire(ctx context.Context, name string) (*Run, error) {
	g.mu.Lock()
	t := g.ticks.add(name, g.instant())
	// The store would admit a second run here if the first has lost its lock.
	if _, ok := g.running[name]; ok {
		g.mu.Unlock()
		return nil, fmt.Errorf("this process is already running the job: %w", &holdfast.HeldError{Name: name})
	}
	g.running[name] = nil
	g.mu.Unlock()

	run, err := g.start(ctx, name, t)

	g.mu.Lock()
	defer g.mu.Unlock()
	if _, covered := errors.AsType[*coveredError](err); covered {
		g.ticks.noteCovered(name, t)
	}
	if err != nil {
		delete(g.running, name)
		return nil, err
	}
	g.running[name] = run
	return run, nil
}

func (g *Guard) start(ctx context.Context, name string, t tick) (*Run, error) {
	j, err := g.openJournal(name, t)
	if err != nil {
		return nil, err
	}
	if j != nil {
		if err := cmp.Or(g.checkOptions(name), j.read(ctx)); err != nil {
			return nil, err
		}
	}
	claim := ""
	if g.options.AtLeast == 0 || j == nil { // A quorum may not allow an AtLeast that outlasts the clocks' difference.
		claim = t.claimName(name)
	}
	lease, err := g.lock(ctx, name, claim)
	if err != nil {
		return nil, err
	}
	if j != nil {
		err = j.begin(ctx, lease)
	}
	// The lease can end during the requests that follow its grant.
	if err = cmp.Or(lease.Check(), err); err != nil {
		_ = lease.Unlock() // a failed release continues in the background
		return nil, err
	}
	return &Run{Lease: lease, journal: j, outcome: holdfast.RunStarted}, nil
}

// checkOptions reports a mistake also on a machine whose ticks are all skipped.
func (g *Guard) checkOptions(name string) error {
	// With a context that has ended, Start only checks its arguments.
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := g.locks.Once(name, holdfast.MinPeriod, &holdfast.OnceOptions{TTL: g.options.TTL, MaxHold: g.options.MaxHold}).Start(ctx)
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// openJournal returns nil if the job can do without a record, and the store cannot keep one.
func (g *Guard) openJournal(name string, t tick) (*journal, error) {
	records, err := admin.Of(g.locks).JobRecords(name)
	switch {
	case err == nil:
		return &journal{records: records, name: name, tick: t, decides: g.options.AtLeast == 0}, nil
	case g.options.AtLeast != 0: // The lock reports any other mistake.
		return nil, nil
	case errors.Is(err, record.ErrNoRuns):
		return nil, lockerr.Invalid("the store cannot record the runs of %q, so an interval would run on every machine; "+
			"set AtLeast a little below the shortest time between two ticks, or use another store", name)
	}
	return nil, err
}

// lock takes any claim first. In the other order, a machine that is late for one tick could hold
// the job's lock just when another needs it for the next.
func (g *Guard) lock(ctx context.Context, name, claim string) (*holdfast.Lease, error) {
	if claim != "" {
		d := min(cmp.Or(g.options.TTL, claimTime), claimTime) // a quorum may allow no more than the TTL
		claimed, err := g.locks.Mutex(claim, &holdfast.MutexOptions{TTL: d, AtLeast: d}).TryLock(ctx)
		if errors.Is(err, holdfast.ErrHeld) {
			return nil, fmt.Errorf("the tick is already claimed: %w", err)
		}
		if err != nil {
			return nil, err
		}
		defer claimed.Unlock() // if this fails, the claim expires at the same time
	}
	return g.locks.Mutex(name, &g.options).TryLock(ctx)
}

// Running returns the run of the named job between Acquire and Release, and otherwise nil.
func (g *Guard) Running(name string) *Run {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.running[name]
}

// Release records the outcome of a run and unlocks it. It returns the reason if the lease had ended
// early, or else the error of the release.
func (g *Guard) Release(run *Run) error {
	lease := run.Lease
	ended := lease.Check()
	if run.journal != nil {
		run.journal.end(lease, run.outcome, run.details)
	}
	err := cmp.Or(ended, lease.Unlock())
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running[lease.Name()] == run {
		delete(g.running, lease.Name())
	}
	if errors.Is(err, holdfast.ErrNotHeld) { // the job has unlocked it
		return nil
	}
	return err
}
