// Package cronlock runs jobs of github.com/robfig/cron/v3 so that each tick runs on one of
// several machines and a job does not overlap itself.
//
// Use [Jobs] for jobs with a cron expression. [Func] and [Wrap] also work on a quorum, but do not
// know the schedule. They need punctual starts and clocks within 30 seconds of each other, or
// else [Options.AtLeast], as "@every" does. They may skip ticks that are less than 50 ms apart.
// docs/guides/schedulers.md has the details.
package cronlock

import (
	"context"
	"errors"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/internal/claim"
)

// Options configures [Func] and [Wrap]. A nil *Options selects the defaults.
type Options struct {
	// TTL is how long the job stays locked after its machine has crashed. The default is 30 s.
	TTL time.Duration

	// MaxHold ends the lease of a run after this time, so that a hung run does not stop the job
	// on the other machines. Zero means no limit.
	MaxHold time.Duration

	// AtLeast is the shortest time between the starts of two runs. Set it a little below the
	// interval if the machines' ticks fall at different times, as with "@every". By default,
	// ticks are told apart by the second in which they start.
	AtLeast time.Duration

	// Logger receives a skipped tick as Info. It receives a failure of the store, a lost lock,
	// a late start, a step of the clock and the job's error as Error. The default is
	// cron.DefaultLogger, which prints only errors.
	Logger cron.Logger
}

// Wrap returns a job that runs j under the named lock. It is not a [cron.JobWrapper], because a
// chain would give all of its jobs the same name. Use [Func] for a job that must stop if its
// lock is lost.
func Wrap(locks *holdfast.Client, name string, o *Options, j cron.Job) cron.Job {
	return Func(locks, name, o, func(context.Context, *holdfast.Lease) error {
		j.Run()
		return nil
	})
}

// Func returns a job that runs fn under the named lock. The context is canceled if the lease
// ends, which includes closing the client. A panic releases the lock and continues, so that
// [cron.Recover] can handle it.
//
// Func sends no request. An invalid argument is logged as [holdfast.ErrInvalid] at each tick.
//
// Each tick has a lock of its own, such as report@07, which each machine names from its own clock.
// Ticks are skipped while the previous run continues. With AtLeast, a crash does not free the job
// earlier, except on SQLite. Redlock limits AtLeast to its max_ttl, and etcd rounds AtLeast up, to
// at least two seconds. The error of a skip matches [holdfast.ErrHeld]. Any other error means that
// perhaps no machine ran the tick.
func Func(locks *holdfast.Client, name string, o *Options, fn func(ctx context.Context, lease *holdfast.Lease) error) cron.Job {
	if o == nil {
		o = new(Options)
	}
	log := orDefault(o.Logger)
	guard := claim.NewGuard(locks, holdfast.MutexOptions{TTL: o.TTL, MaxHold: o.MaxHold, AtLeast: o.AtLeast},
		func(msg, name string, cause error) { log.Error(cause, msg, "job", name) })
	return &claimingJob{name: name, fn: fn, log: log, guard: guard}
}

type claimingJob struct {
	name  string
	fn    func(context.Context, *holdfast.Lease) error
	log   cron.Logger
	guard *claim.Guard
}

func (j *claimingJob) Run() {
	lease, err := j.guard.Acquire(context.Background(), j.name)
	if errors.Is(err, holdfast.ErrHeld) {
		j.log.Info("tick skipped", "job", j.name, "reason", err)
		return
	}
	if err != nil {
		j.log.Error(err, "cannot lock the job", "job", j.name)
		return
	}
	defer func() {
		if err := j.guard.Release(lease); err != nil {
			j.log.Error(err, "the job's lock ended abnormally", "job", j.name)
		}
	}()
	ctx := lease.Context()
	// If the job only reports that its lease has ended, Release gives the reason.
	if err := j.fn(ctx, lease); err != nil && !errors.Is(err, ctx.Err()) {
		j.log.Error(err, "job failed", "job", j.name)
	}
}
