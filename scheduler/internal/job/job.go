// Package job runs the ticks of a job whose schedule is known, for both adapters.
package job

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cronstep"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/schedule"
)

// quietOutage is how long a tick waits for the store before it logs a warning.
const quietOutage = 30 * time.Second

// Config describes a job.
type Config struct {
	Locks   *holdfast.Client
	Name    string
	Options holdfast.OnceOptions
	Func    func(context.Context, *holdfast.Run) error
	Log     func(ctx context.Context, level slog.Level, msg string, err error)
}

// A Job is one job of one scheduler. It is safe for concurrent use.
type Job struct {
	Config
	Schedule *schedule.Schedule

	// turn is full from Start to Finish. The store would admit a second run in this process if
	// the first has lost its lock.
	turn chan struct{}
}

// New validates a job whose schedule has the given default zone. It sends no request.
func New(c Config, spec string, zone *time.Location) (*Job, error) {
	s, err := schedule.ParseIn(spec, zone)
	if err != nil {
		return nil, fmt.Errorf("job %q: %w", c.Name, err)
	}
	if c.Func == nil {
		return nil, lockerr.Invalid("job %q has no function", c.Name)
	}
	j := &Job{Config: c, Schedule: s, turn: make(chan struct{}, 1)}
	// With a context that has ended, Start only checks its arguments.
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := c.Locks.OnceAt(c.Name, s.Tick(j.now()), &c.Options).Start(ctx); !errors.Is(err, context.Canceled) {
		return nil, err
	}
	for _, text := range cronstep.Oversized(spec) {
		j.Log(context.Background(), slog.LevelWarn, "the schedule has a step beyond its field", errors.New(text))
	}
	return j, nil
}

func (j *Job) now() time.Time {
	if j.Options.Clock == nil {
		return time.Now()
	}
	return j.Options.Clock.Now()
}

// Start starts the run of the current tick, or logs and returns the reason why it does not.
// The caller must pass the run to Finish.
//
// Start gives up shortly before the next tick. Calls would otherwise pile up behind a hung run,
// and gocron, which plans a tick only once the previous call has returned, would miss the next.
func (j *Job) Start(ctx context.Context) (*holdfast.Run, error) {
	now := j.now()
	tick := j.Schedule.Tick(now)
	waiting, cancel := context.WithTimeout(ctx, tick.Next.Sub(now)-record.Tolerance(tick.Next.Sub(tick.Time))/2)
	defer cancel()
	run, err := j.startInTurn(waiting, tick)
	if err != nil {
		return nil, j.reportNoRun(ctx, tick, err)
	}
	j.compareSchedules(ctx, run.Previous())
	if text := timeline.MissedBefore(ctx, j.Locks, run, tick); text != "" {
		j.Log(ctx, slog.LevelWarn, "ticks were missed", errors.New(text))
	}
	return run, nil
}

func (j *Job) startInTurn(ctx context.Context, tick holdfast.Tick) (*holdfast.Run, error) {
	if !j.takeTurn(ctx) {
		return nil, fmt.Errorf("this process is still busy with the job: %w", &holdfast.HeldError{Name: j.Name})
	}
	opts := j.Options
	opts.Setup = holdfast.MaxPeriod // Do or Finish ends it.
	if opts.Wait == 0 {
		opts.Patience = quietOutage
	}
	run, err := j.Locks.OnceAt(j.Name, tick, &opts).Start(ctx)
	if errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, lockerr.ErrMayCount) && opts.Wait == 0 && ctx.Err() == nil {
		j.Log(ctx, slog.LevelWarn, "cannot start the job; retrying until its next tick", err)
		opts.Patience = -1
		run, err = j.Locks.OnceAt(j.Name, tick, &opts).Start(ctx)
	}
	if err != nil {
		<-j.turn
	}
	return run, err
}

func (j *Job) takeTurn(ctx context.Context) bool {
	select {
	case j.turn <- struct{}{}:
		return true
	default:
	}
	var limit <-chan time.Time
	if j.Options.Wait > 0 {
		limit = time.After(j.Options.Wait)
	}
	select {
	case j.turn <- struct{}{}:
		return true
	case <-limit:
	case <-ctx.Done():
	}
	return false
}

// reportNoRun logs why a tick does not run here, and returns an error that names the tick.
func (j *Job) reportNoRun(ctx context.Context, tick holdfast.Tick, err error) error {
	level, msg := slog.LevelWarn, "tick skipped"
	switch e := err.(type) {
	case *holdfast.NotDueError:
		j.compareSchedules(ctx, e.Last)
		if !e.Pause.Since.IsZero() {
			level = slog.LevelInfo
		} else if !e.Overtaken {
			level = slog.LevelDebug
		}
	case *holdfast.ExhaustedError:
		j.compareSchedules(ctx, e.Last)
	default:
		err = fmt.Errorf("tick %s: %w", tick.Time.Format(time.RFC3339), err)
		if ctx.Err() != nil && !errors.Is(err, lockerr.ErrMayCount) { // the scheduler is stopping
			level = slog.LevelDebug
		} else if !errors.Is(err, holdfast.ErrHeld) {
			level, msg = slog.LevelError, "cannot start the job"
		}
	}
	j.Log(ctx, level, msg, err)
	return err
}

func (j *Job) compareSchedules(ctx context.Context, last holdfast.RunInfo) {
	if text := j.Schedule.Disagreement(last); text != "" {
		j.Log(ctx, slog.LevelWarn, "the job's schedules differ", errors.New(text))
	}
}

// Do calls the job's function as [holdfast.Run.Do] does, and logs the error.
func (j *Job) Do(ctx context.Context, run *holdfast.Run) error {
	msg := "the job's lock ended abnormally"
	_, err := run.Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		err := j.Func(ctx, run)
		if err != nil {
			msg = "job failed"
		}
		return err
	})
	if err != nil {
		j.Log(ctx, slog.LevelError, msg, err)
	}
	return err
}

// Finish ends a run. Unless Do was called, it leaves the tick due.
func (j *Job) Finish(ctx context.Context, run *holdfast.Run) {
	if err := run.Undo(); err != nil {
		j.Log(ctx, slog.LevelError, "the job did not start, but its attempt may count", err)
	}
	_ = run.Unlock() // Do has reported a loss, and a failed release continues in the background
	<-j.turn
}
