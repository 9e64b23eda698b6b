package record_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/schedule"
)

// A bubble starts at midnight in UTC, and so at a tick.
var hours = schedule.MustParse("CRON_TZ=UTC @hourly")

// skew is a machine's clock.
type skew struct{ ahead atomic.Int64 }

func (s *skew) Now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

func clockAhead(d time.Duration) *skew {
	s := new(skew)
	s.ahead.Store(int64(d))
	return s
}

// tick returns the hourly job for a start at this moment.
func (c *client) tick(o holdfast.OnceOptions) *holdfast.Once {
	if o.Clock == nil {
		o.Clock = new(skew)
	}
	return c.OnceAt("k", hours.Tick(o.Clock.Now()), &o)
}

func (e *env) record() admin.Record {
	e.Helper()
	r, err := admin.Of(e.open().Client).Record(e.Context(), "k")
	e.must(err)
	return r
}

func (e *env) wantRun(job *holdfast.Once, want bool) {
	e.Helper()
	if ran, err := job.Do(e.Context(), noop); ran != want || err != nil {
		e.Errorf("at %s, Do = %v, %v; want %v", time.Now().UTC().Format(time.TimeOnly), ran, err, want)
	}
}

func (e *env) wantText(err error, parts ...string) {
	e.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			e.Errorf("error = %v, want %q in it", err, part)
		}
	}
}

var errJob = errors.New("the job failed")

func fail(context.Context, *holdfast.Lease) error { return errJob }

func TestLateStartDoesNotCostTheNextTick(t *testing.T) {
	inBubble(t, func(e *env) {
		start := time.Now()
		for _, s := range []struct {
			minute time.Duration
			runs   bool
		}{{50, true}, {58, false}, {59, true}, {60, false}, {118, false}, {120, true}} {
			time.Sleep(time.Until(start.Add(s.minute * time.Minute)))
			e.wantRun(e.open().tick(holdfast.OnceOptions{}), s.runs)
		}
	})
}

func TestOvertakenTickDoesNotRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		done := c.tick(holdfast.OnceOptions{})
		e.wantRun(done, true)
		time.Sleep(time.Hour)
		missed := c.tick(holdfast.OnceOptions{})
		time.Sleep(time.Hour)
		e.wantRun(c.tick(holdfast.OnceOptions{}), true)
		for job, want := range map[*holdfast.Once]bool{done: false, missed: true} {
			_, err := job.Start(e.Context())
			if skip, ok := errors.AsType[*holdfast.NotDueError](err); !ok || skip.Overtaken != want {
				e.Fatalf("error = %v, want a skip with Overtaken = %v", err, want)
			}
		}
	})
}

func TestJobThatIsSlowerThanItsScheduleHasNoBacklog(t *testing.T) {
	inBubble(t, func(e *env) {
		minutes := schedule.MustParse("CRON_TZ=UTC * * * * *")
		stop := time.Now().Add(30 * time.Minute) // after that, no start overtakes the waiting ones
		var calls []*call
		for range 30 {
			tick := minutes.Tick(time.Now())
			job := e.open().OnceAt("k", tick, nil)
			calls = append(calls, e.start(func(ctx context.Context) error {
				return errorOf(job.Do(ctx, func(context.Context, *holdfast.Lease) error {
					if late := time.Since(tick.Time); late > time.Minute && time.Now().Before(stop) {
						e.Errorf("tick %v starts %v late", tick.Time, late)
					}
					time.Sleep(200 * time.Second)
					return nil
				}))
			}))
			time.Sleep(time.Minute)
		}
		for _, c := range calls {
			e.must(c.wait())
		}
		if last := e.lastRun(); last.Tick.Minute() != 29 {
			e.Errorf("the last run is %+v", last)
		}
	})
}

func TestTickThatWaitedRunsIfNoLaterOneStarts(t *testing.T) {
	inBubble(t, func(e *env) {
		first, err := e.open().tick(holdfast.OnceOptions{}).Start(e.Context())
		e.must(err)
		time.AfterFunc(150*time.Minute, func() { _ = first.Unlock() })
		time.Sleep(time.Hour)
		e.wantRun(e.open().tick(holdfast.OnceOptions{}), true)
	})
}

func TestTickAheadOfTheStoreIsRefused(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		time.Sleep(58*time.Minute - time.Second)
		_, err := c.tick(holdfast.OnceOptions{Clock: clockAhead(3 * time.Minute)}).Start(e.Context())
		e.wantErr(err, holdfast.ErrRefused)
		e.wantText(err, "2m1s ahead of the store's clock")
		e.wantErr(errorOf(admin.Of(c.Client).Record(e.Context(), "k")), holdfast.ErrNotHeld)
		time.Sleep(time.Second)
		e.wantRun(c.tick(holdfast.OnceOptions{Clock: clockAhead(3 * time.Minute)}), true)
	})
}

func TestRecordedTickAheadOfTheCallerIsAnError(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		data := `{"kind":"once","token":4,"host":"fast","tick":"2001-01-01T00:00:00Z","next":"2001-01-01T01:00:00Z","outcome":"succeeded"}`
		e.must(errorOf(c.net.Put(e.Context(), driver.Put{Name: "k", Version: 1, Data: []byte(data)})))
		job := c.tick(holdfast.OnceOptions{})
		_, err := job.Do(e.Context(), noop)
		e.wantErr(err, holdfast.ErrRefused)
		e.wantText(err, `host "fast"`, "unlock --reset")
		if !e.record().Overdue {
			e.Error("the job looks healthy")
		}
		e.must(job.Reset(e.Context()))
		e.wantRun(job, true)
	})
}

func TestRecordWithAbsurdTimesCanBeListedAndReset(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		data := `{"kind":"once","token":4,"tick":"9999-12-31T23:00:00-10:00","outcome":"succeeded","started":"9999-12-31T23:59:59Z","ran_ns":5000000000}`
		e.must(errorOf(c.net.Put(e.Context(), driver.Put{Name: "k", Version: 1, Data: []byte(data)})))
		e.must(errorOf(json.Marshal(lockjson.NewUnheld(e.record()))))
		e.must(c.hourly().Reset(e.Context()))
		e.wantRun(c.tick(holdfast.OnceOptions{}), true)
	})
}

func TestRunPerPeriodCountsAsTheTickInWhichItStarted(t *testing.T) {
	for started, want := range map[time.Duration]bool{59*time.Minute - time.Second: true, 59 * time.Minute: false, 65 * time.Minute: false} {
		inBubble(t, func(e *env) {
			c := e.open()
			time.Sleep(started)
			e.wantRun(c.hourly(), true)
			time.Sleep(70*time.Minute - started)
			e.wantRun(c.tick(holdfast.OnceOptions{}), want)
			time.Sleep(50 * time.Minute)
			e.wantRun(c.tick(holdfast.OnceOptions{}), true)
			e.wantRun(c.hourly(), false)
		})
	}
}

func TestInvalidTicks(t *testing.T) {
	inBubble(t, func(e *env) {
		c, now := e.open(), time.Now()
		later := now.Add(time.Hour)
		for want, tick := range map[string]holdfast.Tick{
			"no Time":      {},
			"Next":         {Time: now, Next: now},
			"Previous":     {Time: now, Next: later, Previous: now},
			"out of range": {Time: now, Next: now.AddDate(9000, 0, 0)},
			"1h0m0s away":  {Time: later, Next: later.Add(time.Hour)},
			"Schedule":     {Time: now, Next: later, Schedule: strings.Repeat("*", 1025)},
		} {
			_, err := c.OnceAt("k", tick, nil).Start(e.Context())
			e.wantErr(err, holdfast.ErrInvalid)
			e.wantText(err, want)
		}
		e.wantErr(errorOf(c.tick(holdfast.OnceOptions{Attempts: -1}).Start(e.Context())), holdfast.ErrInvalid)
	})
}

func TestRecordOutlastsTheLongestGap(t *testing.T) {
	inBubble(t, func(e *env) {
		leapDays := schedule.MustParse("CRON_TZ=UTC 0 0 29 2 *")
		time.Sleep(time.Until(leapDays.Next(time.Now())))
		e.wantRun(e.open().OnceAt("k", leapDays.Tick(time.Now()), nil), true)
		time.Sleep(3 * 366 * 24 * time.Hour)
		e.wantRun(e.open().OnceAt("k", leapDays.Tick(time.Now()), nil), false)
	})
}

func TestRecordKeepsTheLastRuns(t *testing.T) {
	inBubble(t, func(e *env) {
		c, start := e.open(), time.Now()
		for i := range 25 {
			time.Sleep(time.Until(start.Add(time.Duration(i) * time.Hour)))
			run, err := c.tick(holdfast.OnceOptions{}).Start(e.Context())
			e.must(err)
			if time.Sleep(time.Minute); i != 1 {
				err = fmt.Errorf("%d %s", i, strings.Repeat("é", 500))
			}
			e.finish(run, err)
		}
		r := e.record()
		if len(r.Runs()) != 20 || !r.LastSuccess.Equal(start.Add(61*time.Minute)) || r.LastRun.Schedule != hours.String() {
			e.Fatalf("the record has %d runs, the last success at %v and the schedule %q", len(r.Runs()), r.LastSuccess, r.LastRun.Schedule)
		}
		for i, run := range r.Runs() {
			tick := start.Add(time.Duration(24-i) * time.Hour)
			if !run.Tick.Equal(tick) || !run.Started.Equal(tick) || run.Took != time.Minute || run.Outcome != holdfast.RunFailed || run.Host == "" ||
				!strings.HasPrefix(run.Details, fmt.Sprintf("%d é", 24-i)) || strings.HasSuffix(run.Details, "é...") != (i > 0) {
				e.Errorf("run %d is %.300s", i, fmt.Sprintf("%+v", run))
			}
		}
	})
}

func TestRecordDropsTheOldestRunsToFit(t *testing.T) {
	inBubble(t, func(e *env) {
		c, text := e.open(), strings.Repeat("\x01", holdfast.MaxValueBytes) // six bytes each in JSON
		for range 20 {
			time.Sleep(time.Hour)
			run, err := c.tick(holdfast.OnceOptions{}).Start(e.Context())
			e.must(errors.Join(err, run.Report(holdfast.RunFailed, text), run.Unlock()))
		}
		v, err := c.net.Get(e.Context(), "k")
		e.must(err)
		runs := e.record().Runs()
		if len(v.Data) > driver.MaxValueBytes || len(runs) < 2 || runs[0].Details != text || runs[0].Tick.Sub(runs[1].Tick) != time.Hour {
			e.Errorf("the record has %d bytes and %d runs", len(v.Data), len(runs))
		}
	})
}

func TestOverdue(t *testing.T) {
	for spec, after := range map[string]time.Duration{"@hourly": 65 * time.Minute, "* * * * *": 2 * time.Minute} {
		inBubble(t, func(e *env) {
			c := e.open()
			e.wantRun(c.OnceAt("k", schedule.MustParse("CRON_TZ=UTC "+spec).Tick(time.Now()), nil), true)
			time.Sleep(after)
			early := e.record().Overdue
			if time.Sleep(time.Second); early || !e.record().Overdue {
				e.Errorf("%q does not become overdue after %v", spec, after)
			}
			if time.Sleep(89 * 24 * time.Hour); !e.record().Overdue {
				e.Errorf("%q does not stay overdue", spec)
			}
		})
	}
}

// The run reports and unlocks between the two requests of the reader.
func TestRunThatEndsDuringALookupIsNotInterrupted(t *testing.T) {
	inBubble(t, func(e *env) {
		run, err := e.open().tick(holdfast.OnceOptions{}).Start(e.Context())
		e.must(err)
		reader := e.open()
		reader.always(drivertest.Inspect, drivertest.Fault{Before: time.Second})
		skip := e.start(func(ctx context.Context) error { return errorOf(reader.tick(holdfast.OnceOptions{}).Start(ctx)) })
		time.AfterFunc(time.Second/2, func() { _ = errors.Join(run.Report(holdfast.RunSucceeded, ""), run.Unlock()) })
		if r, err := admin.Of(reader.Client).Record(e.Context(), "k"); r.LastRun.Outcome != holdfast.RunSucceeded {
			e.Errorf("the last run is %+v, %v", r.LastRun, err)
		}
		e.wantErr(skip.wait(), holdfast.ErrNotDue)
	})
}
