package cronlock

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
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
	// the next tick.
	Wait time.Duration

	// Attempts is how many machines may run one tick, until one succeeds. The default is 1.
	// See [holdfast.OnceOptions].
	Attempts int

	// Logger receives an ordinary skip as Info, and warnings and failures as Error. The default
	// is cron.DefaultLogger, which prints only errors.
	Logger cron.Logger
}

// Jobs adds jobs to a scheduler, and runs each of their ticks on one machine, however late it
// starts. It uses [holdfast.Client.OnceAt], which a quorum lacks. It is safe for concurrent use.
type Jobs struct {
	cron  *cron.Cron
	locks *holdfast.Client
	names job.Names[cron.EntryID]

	mu       sync.Mutex
	waiting  context.Context // limits the wait of each tick
	endWaits context.CancelFunc
}

// NewJobs returns a Jobs for c. Start c as usual, and stop it with [Jobs.Stop].
func NewJobs(c *cron.Cron, locks *holdfast.Client) *Jobs {
	js := &Jobs{cron: c, locks: locks}
	js.allowWaits()
	return js
}

// Add adds a job that calls fn and records its outcome. The context is canceled if the run's
// lease ends, which includes closing the client. A panic is recorded as a failure and continues,
// so that [cron.Recover] can handle it. Package [github.com/holdfast-go/holdfast/schedule]
// describes spec, whose default zone is the scheduler's.
//
// Add sends no request, and reports an invalid argument or a repeated name as [holdfast.ErrInvalid].
//
// Add reads spec as Debian's cron does. That differs from the scheduler's own parser in two
// ways. A job for 02:30 still runs when daylight saving time skips 02:30, and */2 in one day field
// does not override the other day field.
func (js *Jobs) Add(name, spec string, o *JobOptions, fn func(ctx context.Context, run *holdfast.Run) error) (cron.EntryID, error) {
	o = cmp.Or(o, new(JobOptions))
	log := cmp.Or(o.Logger, cron.DefaultLogger)
	j, err := job.New(job.Config{
		Locks: js.locks, Name: name, Func: fn,
		Options: holdfast.OnceOptions{TTL: o.TTL, MaxHold: o.MaxHold, Wait: o.Wait, Attempts: o.Attempts},
		Log: func(_ context.Context, level slog.Level, msg string, err error) {
			if level < slog.LevelWarn {
				log.Info(msg, "job", name, "reason", err)
			} else {
				log.Error(err, msg, "job", name)
			}
		},
	}, spec, js.cron.Location())
	if err != nil {
		return 0, err
	}
	return js.names.Add(name, js.isScheduled, func() (cron.EntryID, error) {
		return js.cron.Schedule(j.Schedule, cron.FuncJob(func() { js.run(j) })), nil
	})
}

func (js *Jobs) isScheduled(id cron.EntryID) bool { return js.cron.Entry(id).Valid() }

// run has no result, because j logs its errors.
func (js *Jobs) run(j *job.Job) {
	js.mu.Lock()
	waiting := js.waiting
	js.mu.Unlock()
	if run, err := j.Start(waiting); err == nil {
		defer j.Finish(context.Background(), run)
		_ = j.Do(context.Background(), run)
	}
}

// Stop stops the scheduler and waits for its running jobs. Unlike [cron.Cron.Stop], it also ends
// the ticks that are waiting for another run or for the store. The scheduler may be started again.
func (js *Jobs) Stop() {
	stopped := js.cron.Stop()
	js.mu.Lock()
	js.endWaits()
	js.mu.Unlock()
	<-stopped.Done()
	js.allowWaits()
}

func (js *Jobs) allowWaits() {
	js.mu.Lock()
	defer js.mu.Unlock()
	js.waiting, js.endWaits = context.WithCancel(context.Background())
}
