package gocronlock_test

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/google/uuid"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
)

// A fleet is a set of schedulers on one store. Its clock starts on a full minute.
type fleet struct {
	*testing.T
	lab   *holdfasttest.Lab
	start time.Time

	runs       list[run]
	lockErrors list[error] // from AfterLockError
	jobErrors  list[error] // from AfterJobRunsWithError
	logged     list[error] // at level Error
}

type run struct {
	machine int
	at      time.Duration
	token   int64
}

func withFleet(t *testing.T, test func(*fleet)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{T: t, lab: holdfasttest.New(), start: time.Now()}
		t.Cleanup(f.lab.Close)
		test(f)
	})
}

// newScheduler returns a scheduler in UTC that reports its errors to f.
func (f *fleet) newScheduler(options ...gocron.SchedulerOption) gocron.Scheduler {
	s, err := gocron.NewScheduler(append([]gocron.SchedulerOption{gocron.WithLocation(time.UTC), gocron.WithGlobalJobOptions(gocron.WithEventListeners(
		gocron.AfterLockError(func(_ uuid.UUID, _ string, err error) { f.lockErrors.add(err) }),
		gocron.AfterJobRunsWithError(func(_ uuid.UUID, _ string, err error) { f.jobErrors.add(err) }),
		gocron.AfterJobRunsWithPanic(func(uuid.UUID, string, any) {}),
	))}, options...)...)
	f.check(err)
	f.Cleanup(func() { _ = s.Shutdown() })
	return s
}

// schedule starts a scheduler with the job "report".
func (f *fleet) schedule(o gocron.SchedulerOption, when gocron.JobDefinition, task gocron.Task, more ...gocron.JobOption) gocron.Scheduler {
	s := f.newScheduler(o)
	_, err := s.NewJob(when, task, append([]gocron.JobOption{gocron.WithName("report")}, more...)...)
	f.check(err)
	s.Start()
	return s
}

// everyMinute returns a new definition, because older versions of gocron write to it.
func everyMinute() gocron.JobDefinition { return gocron.CronJob("* * * * *", false) }

// work returns a job that records its start, and takes d unless it is canceled.
func (f *fleet) work(machine int, d time.Duration) func(context.Context, *holdfast.Lease) error {
	return func(ctx context.Context, lease *holdfast.Lease) error {
		f.runs.add(run{machine, time.Since(f.start), lease.Token()})
		if d == 0 { // see backoff.Sleep
			return nil
		}
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (f *fleet) runUntil(d time.Duration) {
	synctest.Sleep(time.Until(f.start.Add(d)))
}

// wantStarts checks the second in which each run started.
func (f *fleet) wantStarts(want ...int) []run {
	f.Helper()
	var got []int
	for _, r := range f.runs.all() {
		got = append(got, int(r.at/time.Second))
	}
	if !slices.Equal(got, want) {
		f.Fatalf("runs started in seconds %v, want %v", got, want)
	}
	return f.runs.all()
}

func (f *fleet) wantErrors(what string, l *list[error], want ...error) {
	f.Helper()
	if got := l.all(); !slices.EqualFunc(got, want, errors.Is) {
		f.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func (f *fleet) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// logger returns a logger that adds its errors to f.logged.
func (f *fleet) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(f.Output(), &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if err, ok := a.Value.Any().(error); ok {
				f.logged.add(err)
			}
			return a
		},
	}))
}

// setSkew makes the clock of l run ahead by d. The adapter exports no way to do that.
func setSkew(l *gocronlock.Locker, d time.Duration) {
	field := reflect.ValueOf(l).Elem().FieldByName("guard")
	guard := reflect.NewAt(field.Type().Elem(), field.UnsafePointer()).Interface().(interface{ SetClock(func() time.Time) })
	guard.SetClock(func() time.Time { return time.Now().Add(d) })
}

type list[T any] struct {
	mu    sync.Mutex
	items []T
}

func (l *list[T]) add(v T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.items = append(l.items, v)
}

func (l *list[T]) all() []T {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.items)
}
