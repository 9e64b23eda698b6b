// Package gocronlock lets several machines run the same schedule with github.com/go-co-op/gocron/v2.
//
// Use [Jobs] for jobs with a cron expression. With an [Elector], one machine runs all jobs until it
// stops or fails, whatever their schedules. A [Locker] suits an interval such as
// gocron.DurationJob. docs/guides/schedulers.md compares them.
package gocronlock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/internal/claim"
)

// LockerOptions configures a [Locker]. A nil *LockerOptions selects the defaults.
type LockerOptions struct {
	// Prefix is put before a job's name to form the name of its lock.
	Prefix string

	// TTL is how long a job stays locked after its machine has crashed. The default is the client's.
	TTL time.Duration

	// MaxHold ends the lease of a run after this time, so that a hung run does not stop the job
	// on the other machines. Zero means no limit.
	MaxHold time.Duration

	// AtLeast is the shortest time between the starts of two runs of a job. Only a quorum needs it,
	// because that cannot record the runs. Set it a little below the shortest time between two ticks.
	AtLeast time.Duration

	// Logger receives a skipped tick at level Debug, or at level Info if the job is paused. It
	// receives a failure of the store or a lost lock at level Error. The default is slog.Default().
	Logger *slog.Logger
}

// A Locker is a [gocron.Locker] that runs each tick on one machine, and keeps a job from
// overlapping itself. It is safe for concurrent use.
//
// A tick is skipped if another machine has run the job since the previous tick here, so an interval
// runs once among all machines. RunNow counts as a tick. Give each job a name of its own with
// gocron.WithName, because the default is the name of its function.
//
// Each tick also has a lock, such as report@07, which each machine names from its own clock. Ticks
// are skipped while the previous run continues, and may be if they are less than 50 ms apart. A run
// is on record as started, unless its task comes from [Locker.Task] and so has an outcome.
//
// With AtLeast, a crash does not free the job earlier, except on SQLite. Redlock limits AtLeast to
// its max_ttl, and etcd rounds AtLeast up, to at least two seconds.
type Locker struct {
	prefix string
	log    *slog.Logger
	guard  *claim.Guard
}

// NewLocker returns a Locker for gocron.WithDistributedLocker or WithDistributedJobLocker. It
// sends no request. An invalid argument is reported as [holdfast.ErrInvalid] by Lock.
func NewLocker(locks *holdfast.Client, o *LockerOptions) *Locker {
	o = cmp.Or(o, new(LockerOptions))
	guard := claim.NewGuard(locks, holdfast.MutexOptions{TTL: o.TTL, MaxHold: o.MaxHold, AtLeast: o.AtLeast})
	return &Locker{prefix: o.Prefix, log: cmp.Or(o.Logger, slog.Default()), guard: guard}
}

// Lock implements [gocron.Locker]. It does not wait for a holder. Its error, which gocron passes to
// an AfterLockError listener, matches [holdfast.ErrHeld] if another machine has the tick or the
// previous run has not ended, and [holdfast.ErrNotDue] if the job is paused. Any other error means
// that perhaps no machine runs the tick.
func (l *Locker) Lock(ctx context.Context, job string) (gocron.Lock, error) {
	run, err := l.guard.Acquire(ctx, l.prefix+job)
	switch {
	case err == nil:
		return &lock{l, job, run}, nil
	case errors.Is(err, holdfast.ErrNotDue):
		l.log.InfoContext(ctx, "tick skipped", "job", job, "reason", err)
	case errors.Is(err, holdfast.ErrHeld), ctx.Err() != nil:
		l.log.DebugContext(ctx, "tick skipped", "job", job, "reason", err)
	default:
		l.log.ErrorContext(ctx, "cannot lock the job", "job", job, "error", err)
	}
	return nil, err
}

type lock struct {
	locker *Locker
	job    string
	run    *claim.Run
}

// Unlock logs its error, because gocron discards it.
func (k *lock) Unlock(ctx context.Context) error {
	err := k.locker.guard.Release(k.run)
	if err != nil {
		k.locker.log.ErrorContext(ctx, "the job's lock ended abnormally", "job", k.job, "error", err)
	}
	return err
}

// Task returns a task that gives fn the lease of its run, which gocron itself does not pass on.
// The job must use l, and have the given name. The context is canceled if the lease ends or gocron
// stops the job. The task returns fn's error, joined with the reason if the lease has ended. It
// does not call fn with a lease that has ended already.
func (l *Locker) Task(job string, fn func(ctx context.Context, lease *holdfast.Lease) error) gocron.Task {
	return gocron.NewTask(func(ctx context.Context) error {
		run := l.guard.Running(l.prefix + job)
		if run == nil {
			err := fmt.Errorf("%w: job %q was started without its lock; give it this Locker and gocron.WithName(%[2]q)",
				holdfast.ErrInvalid, job)
			l.log.ErrorContext(ctx, "cannot run the job", "job", job, "error", err)
			return err
		}
		return run.Do(func() error { return runTask(ctx, run.Lease, fn) })
	})
}

func runTask(ctx context.Context, lease *holdfast.Lease, fn func(context.Context, *holdfast.Lease) error) error {
	if err := lease.Check(); err != nil { // gocron's listeners run between Lock and the task
		return err
	}
	// A leader's lease and gocron's context both outlast the run, and would keep its context.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err := fn(lease.Bind(ctx), lease)
	if ended := lease.Check(); ended != nil && !errors.Is(ended, holdfast.ErrNotHeld) {
		return errors.Join(ended, err)
	}
	return err
}
