package gocronlock

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/scheduler/internal/job"
)

// JobOptions configures a job of [Jobs]. A nil *JobOptions selects the defaults.
type JobOptions struct {
	// TTL is how long the job stays locked after its machine has crashed. The default is the client's.
	TTL time.Duration

	// MaxHold ends the lease of a run after this time, so that a hung run does not stop the job
	// on the other machines. Zero means no limit.
	MaxHold time.Duration

	// Wait limits how long a tick waits for another run or for the store. It never waits beyond
	// the next tick. A waiting tick counts toward gocron.WithLimitConcurrentJobs.
	Wait time.Duration

	// Attempts is how many machines may run one tick, until one succeeds. The default is 1.
	// See [holdfast.OnceOptions].
	Attempts int

	// Clock must be the scheduler's clock, if that was set with gocron.WithClock.
	Clock holdfast.Clock

	// Logger receives an ordinary skip at level Debug, one for a pause at level Info, a skipped tick
	// that may have had no success at level Warn, and failures at level Error. The default is slog.Default().
	Logger *slog.Logger
}

// Jobs adds jobs to a scheduler, and runs each of their ticks on one machine, however late it
// starts. It uses [holdfast.Client.OnceAt], which a quorum lacks. It is safe for concurrent use.
type Jobs struct {
	scheduler gocron.Scheduler
	locks     *holdfast.Client
	names     job.Names[gocron.Job]
}

// NewJobs returns a Jobs for s, which needs no locker.
func NewJobs(s gocron.Scheduler, locks *holdfast.Client) *Jobs {
	return &Jobs{scheduler: s, locks: locks}
}

// Add adds a job that calls fn and records its outcome. The context is canceled if the run's
// lease ends or gocron stops the job. Package [github.com/holdfast-go/holdfast/schedule] describes
// spec, whose default zone is the scheduler's. The options cannot change the job's name, locker,
// cron implementation or policy for daylight saving time.
//
// Add sends no request, and reports an invalid argument or a repeated name as [holdfast.ErrInvalid].
// For a tick that does not run here, an AfterLockError listener gets the error of
// [holdfast.Once.Start].
//
// The error of an ordinary skip matches [holdfast.ErrNotDue], and gocron's monitors count a Skip.
// RunNow and WithStartImmediately run the current tick unless it has run already or the job is
// paused. To change a job, remove it and add it again.
//
// Add reads spec as Debian's cron does. That differs from the scheduler's own parser in two
// ways. A job for 02:30 still runs when daylight saving time skips 02:30, and */2 in one day field
// does not override the other day field.
func (js *Jobs) Add(name, spec string, o *JobOptions, fn func(ctx context.Context, run *holdfast.Run) error, options ...gocron.JobOption) (gocron.Job, error) {
	o = cmp.Or(o, new(JobOptions))
	log := cmp.Or(o.Logger, slog.Default())
	checked, err := job.New(job.Config{
		Locks: js.locks, Name: name, Func: fn,
		Options: holdfast.OnceOptions{TTL: o.TTL, MaxHold: o.MaxHold, Wait: o.Wait, Attempts: o.Attempts, Clock: o.Clock},
		Log: func(ctx context.Context, level slog.Level, msg string, err error) {
			log.Log(ctx, level, msg, "job", name, "error", err)
		},
	}, spec, time.UTC)
	if err != nil {
		return nil, err
	}
	j := &scheduledJob{job: checked}
	options = slices.Concat(options, []gocron.JobOption{
		gocron.WithName(name), gocron.WithCronImplementation(j),
		gocron.WithDistributedJobLocker(j), gocron.WithDisabledDistributedJobLocker(false),
	})
	return js.names.Add(name, js.isScheduled, func() (gocron.Job, error) {
		return js.scheduler.NewJob(gocron.CronJob(spec, true), gocron.NewTask(j.task), options...)
	})
}

func (js *Jobs) isScheduled(j gocron.Job) bool {
	_, err := j.NextRun()
	return !errors.Is(err, gocron.ErrJobNotFound)
}

// A scheduledJob is the [gocron.Cron] of its job, so that gocron starts exactly the ticks that
// are recorded. It is also the locker, so that gocron does not count a skip as a run.
type scheduledJob struct {
	job *job.Job
	run atomic.Pointer[holdfast.Run] // from Lock to Unlock
}

// IsValid sets the schedule's default zone, which gocron reveals only here.
func (j *scheduledJob) IsValid(spec string, zone *time.Location, _ time.Time) (err error) {
	j.job.Schedule, err = schedule.ParseIn(spec, zone)
	return err
}

func (j *scheduledJob) Next(last time.Time) time.Time {
	next := j.job.Schedule.Next(last)
	// gocron drops a tick that reads the same as the last one, as when daylight saving time ends.
	if next.Format(time.DateTime) == last.Format(time.DateTime) {
		return next.In(time.FixedZone(last.Zone()))
	}
	return next
}

func (j *scheduledJob) Lock(ctx context.Context, _ string) (gocron.Lock, error) {
	run, err := j.job.Start(ctx)
	if err != nil {
		return nil, err
	}
	j.run.Store(run)
	return j, nil
}

func (j *scheduledJob) Unlock(ctx context.Context) error {
	j.job.Finish(ctx, j.run.Swap(nil))
	return nil
}

func (j *scheduledJob) task(ctx context.Context) (err error) {
	run := j.run.Load()
	if run == nil { // gocron ignores lockers if it has an elector
		if run, err = j.job.Start(ctx); errors.Is(err, holdfast.ErrNotDue) {
			return nil
		} else if err != nil {
			return err
		}
		defer j.job.Finish(ctx, run)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return j.job.Do(ctx, run)
}
