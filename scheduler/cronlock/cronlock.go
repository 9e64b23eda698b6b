// Package cronlock runs jobs of github.com/robfig/cron/v3 so that each tick runs on one of
// several machines and a job does not overlap itself.
//
// Use [Jobs] for jobs with a cron expression, and [Func] or [Wrap] for "@every" and on a quorum.
// docs/guides/schedulers.md has the details.
package cronlock

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/internal/claim"
)

// Options configures [Func] and [Wrap]. A nil *Options selects the defaults.
type Options struct {
	// TTL is how long the job stays locked after its machine has crashed. The default is the client's.
	TTL time.Duration

	// MaxHold ends the lease of a run after this time, so that a hung run does not stop the job
	// on the other machines. Zero means no limit.
	MaxHold time.Duration

	// AtLeast is the shortest time between the starts of two runs. Only a quorum needs it, because
	// that cannot record the runs. Set it a little below the shortest time between two ticks.
	AtLeast time.Duration

	// Logger receives a skipped tick as Info. It receives a failure of the store, a lost lock and
	// the job's error as Error. The default is cron.DefaultLogger, which prints only errors.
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
// A tick is skipped if another machine has run the job since the previous tick here, so an interval
// runs once among all machines, and each schedule needs a name of its own. Call Func just before the
// job is added. Each tick also has a lock, such as report@07, which each machine names from its own
// clock. Ticks are skipped while the previous run continues, and may be if they are less than 50 ms
// apart. The error of a skip matches [holdfast.ErrHeld], or [holdfast.ErrNotDue] for a paused job.
// Any other error means that perhaps no machine ran the tick.
//
// With AtLeast, a crash does not free the job earlier, except on SQLite. Redlock limits AtLeast to
// its max_ttl, and etcd rounds AtLeast up, to at least two seconds.
func Func(locks *holdfast.Client, name string, o *Options, fn func(ctx context.Context, lease *holdfast.Lease) error) cron.Job {
	o = cmp.Or(o, new(Options))
	guard := claim.NewGuard(locks, holdfast.MutexOptions{TTL: o.TTL, MaxHold: o.MaxHold, AtLeast: o.AtLeast})
	return &claimingJob{name: name, fn: fn, log: cmp.Or(o.Logger, cron.DefaultLogger), guard: guard}
}

type claimingJob struct {
	name  string
	fn    func(context.Context, *holdfast.Lease) error
	log   cron.Logger
	guard *claim.Guard
}

func (j *claimingJob) Run() {
	run, err := j.guard.Acquire(context.Background(), j.name)
	if errors.Is(err, holdfast.ErrHeld) || errors.Is(err, holdfast.ErrNotDue) {
		j.log.Info("tick skipped", "job", j.name, "reason", err)
		return
	}
	if err != nil {
		j.log.Error(err, "cannot lock the job", "job", j.name)
		return
	}
	defer func() {
		if err := j.guard.Release(run); err != nil {
			j.log.Error(err, "the job's lock ended abnormally", "job", j.name)
		}
	}()
	ctx := run.Lease.Context()
	err = run.Do(func() error { return j.fn(ctx, run.Lease) })
	// If the job only reports that its lease has ended, Release gives the reason.
	if err != nil && !errors.Is(err, ctx.Err()) {
		j.log.Error(err, "job failed", "job", j.name)
	}
}
