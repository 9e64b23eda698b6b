package record_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/schedule"
)

var (
	everyHour = schedule.MustParse("CRON_TZ=UTC @hourly")
	everyDay  = schedule.MustParse("CRON_TZ=UTC @daily")
)

func nextTick(s *schedule.Schedule) holdfast.Tick { return s.Tick(s.Next(time.Now())) }

// wantJob checks the flags of the job "j", both alone and in the list.
func (e *env) wantJob(c *client, want string) admin.Record {
	e.Helper()
	r, err := admin.Of(c.Client).Record(e.Context(), "j")
	e.must(err)
	all, err := admin.Of(c.Client).Records(e.Context())
	if e.must(err); len(all) != 1 {
		e.Fatalf("the list is %+v", all)
	}
	for _, r := range []admin.Record{r, all[0]} {
		got := ""
		for i, set := range []bool{r.Failed, r.Overdue, r.State.Paused()} {
			if set {
				got += []string{"failed ", "overdue ", "paused "}[i]
			}
		}
		if strings.TrimSpace(got) != want || r.Name != "j" || r.Kind != "once" {
			e.Errorf("the job is %q, want %q: %+v", got, want, r)
		}
	}
	return r
}

// runTick runs the latest hourly tick for a second.
func (e *env) runTick(c *client, result error) {
	e.Helper()
	run, err := c.OnceAt("j", everyHour.Tick(time.Now()), nil).Start(e.Context())
	e.must(err)
	time.Sleep(time.Second)
	e.finish(run, result)
	time.Sleep(time.Second)
}

// finish reports the text of result, and unlocks.
func (e *env) finish(run *holdfast.Run, result error) {
	e.Helper()
	if result == nil {
		e.must(run.Report(holdfast.RunSucceeded, ""))
	} else {
		e.must(run.Report(holdfast.RunFailed, result.Error()))
	}
	e.must(run.Unlock())
}

func TestRegisteredJobIsOverdueWithoutItsFirstRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.must(jobtest.Register(e.Context(), c.Client, "j", nextTick(everyHour)))
		if r := e.wantJob(c, ""); len(r.Runs()) > 0 || r.Schedule != everyHour.String() {
			t.Errorf("the record is %+v", r)
		}
		time.Sleep(66 * time.Minute)
		e.must(jobtest.Register(e.Context(), c.Client, "j", nextTick(everyHour))) // as at a restart
		e.wantJob(c, "overdue")
		e.runTick(c, nil)
		e.wantJob(c, "")
		e.must(jobtest.Register(e.Context(), c.Client, "j", nextTick(everyDay)))
		time.Sleep(5 * time.Hour)
		e.wantJob(c, "")
		time.Sleep(24 * time.Hour)
		e.wantJob(c, "overdue")
	})
}

func TestPausedJobIsNotOverdueUntilTheTickAfterItsPause(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.runTick(c, nil)
		e.must(admin.Of(c.Client).Job("j").Pause(e.Context()))
		time.Sleep(200*24*time.Hour + 30*time.Minute)
		e.wantJob(c, "paused")
		time.Sleep(3 * time.Hour)
		e.must(admin.Of(c.Client).Job("j").Resume(e.Context(), nextTick(everyHour)))
		if s := e.wantJob(c, "").State; !s.Skips(everyHour.Tick(time.Now()).Time) || s.Skips(nextTick(everyHour).Time) {
			t.Errorf("the state is %+v", s)
		}
		time.Sleep(time.Hour)
		e.wantJob(c, "overdue")
		e.must(c.Once("j", time.Hour, nil).Reset(e.Context()))
		e.wantErr(errorOf(admin.Of(c.Client).Record(e.Context(), "j")), holdfast.ErrNotHeld)
	})
}

func TestManualSuccessEndsFailureAndKeepsItOnRecord(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.runTick(c, errors.New("broken"))
		failure := e.wantJob(c, "failed").LastFailure
		failure.Output = "no such table"
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), failure))
		time.Sleep(time.Second)
		manual := holdfast.RunInfo{Manual: true, Attempt: 1, Started: time.Now(), Outcome: holdfast.RunInProgress}
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), manual))
		e.wantJob(c, "failed")
		time.Sleep(time.Second)
		manual.Outcome, manual.Took = holdfast.RunSucceeded, time.Second
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), manual))
		if r := e.wantJob(c, ""); r.LastRun.Outcome != holdfast.RunFailed || !r.LastSuccess.Equal(time.Now()) || len(r.State.Runs) != 1 {
			t.Errorf("the record is %+v", r)
		}
		for range 2 * record.MaxRuns {
			time.Sleep(time.Hour)
			e.runTick(c, nil)
		}
		if got := e.wantJob(c, "").LastFailure; got.Details != "broken" || got.Output != "no such table" {
			t.Errorf("the last failure is %+v", got)
		}
		time.Sleep(time.Hour)
		e.runTick(c, errors.New("again"))
		if got := e.wantJob(c, "failed").LastFailure; got.Details != "again" {
			t.Errorf("the last failure is %+v", got)
		}
	})
}

func TestFailureToStartCountsUntilTheTickStarts(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), holdfast.RunInfo{Tick: time.Now(), Started: time.Now().Add(time.Minute), Outcome: holdfast.RunFailed}))
		e.wantJob(c, "failed")
		e.runTick(c, nil)
		e.wantJob(c, "")
	})
}

func TestOverlappingRunHasOnlyItsReportedOutcome(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		once := c.OnceAt("j", everyHour.Tick(time.Now()), nil)
		run, err := once.TryStart(e.Context())
		e.must(err)
		e.must(admin.Overlap(run))
		e.wantErr(errorOf(once.TryStart(e.Context())), holdfast.ErrNotDue)
		if r := e.wantJob(c, ""); r.LastRun.Outcome != holdfast.RunStarted || !r.LastSuccess.IsZero() {
			t.Errorf("the record is %+v", r)
		}
		info := holdfast.RunInfo{Overlapping: true, Token: run.Token(), Tick: run.Tick(), Attempt: 1, Started: time.Now(), Outcome: holdfast.RunInProgress}
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), info))
		time.Sleep(5 * admin.JobReportInterval)
		if r := e.wantJob(c, "failed"); r.LastRun.Outcome != holdfast.RunInterrupted {
			t.Errorf("the silent run is %+v", r.LastRun)
		}
		ended := info
		ended.Outcome, ended.Took = holdfast.RunSucceeded, time.Since(info.Started)
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), ended))
		e.must(admin.Of(c.Client).Job("j").Report(e.Context(), info)) // a late copy
		if r := e.wantJob(c, ""); r.LastRun.Outcome != holdfast.RunSucceeded || r.LastSuccess.IsZero() {
			t.Errorf("the record is %+v", r)
		}
	})
}

func TestOneCallClaimsAnAlertDespiteFaults(t *testing.T) {
	for _, fault := range survivable {
		inBubble(t, func(e *env) {
			claims := make(chan bool, 3)
			for range cap(claims) {
				c, first := e.open(), true
				c.net.Plan(func(call drivertest.Call) (f drivertest.Fault) {
					if call.Method == drivertest.Put && first {
						f, first = fault, false
					}
					return f
				})
				go func() {
					claimed, err := admin.Of(c.Client).Job("j").ClaimAlert(e.Context(), "key")
					if claims <- claimed; err != nil {
						t.Error(err)
					}
				}()
			}
			if got := fmt.Sprint(<-claims, <-claims, <-claims); strings.Count(got, "true") != 1 {
				t.Errorf("with %+v, the claims are %s", fault, got)
			}
			time.Sleep(2 * time.Minute)
		})
	}
}

func TestRecordNeedsNoRightToTheState(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.runTick(c, nil)
		c.net.Plan(func(call drivertest.Call) (f drivertest.Fault) {
			if strings.HasPrefix(call.Name, record.JobPrefix) {
				f.LoseRequest, f.Err = true, driver.ErrRefused
			}
			return f
		})
		e.wantJob(c, "")
		e.wantErr(admin.Of(c.Client).Job("j").Pause(e.Context()), holdfast.ErrRefused)
		e.must(c.Once("j", time.Hour, nil).Reset(e.Context()))
	})
}

func TestStateWithHostileTextsFitsAValue(t *testing.T) {
	inBubble(t, func(e *env) {
		c, text := e.open(), strings.Repeat("\x01", 5000)
		for i := range 100 {
			e.must(admin.Of(c.Client).Job("j").Report(e.Context(), holdfast.RunInfo{
				Manual: true, Token: int64(i + 1), Attempt: 1, Started: time.Now(), Outcome: holdfast.RunFailed, Host: text, Details: text, Output: text,
			}))
			e.must(errorOf(admin.Of(c.Client).Job("j").ClaimAlert(e.Context(), fmt.Sprint(i, " a key of the usual length"))))
			time.Sleep(time.Second)
		}
		if r := e.wantJob(c, "failed"); r.LastFailure.Token != 100 || len(r.LastFailure.Output) != record.MaxOutput {
			t.Errorf("the last failure is %+v", r.LastFailure)
		}
	})
}

func TestTickThatPassesDuringResumeIsNotDue(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.runTick(c, nil)
		e.must(admin.Of(c.Client).Job("j").Pause(e.Context()))
		next := nextTick(everyHour)
		time.Sleep(time.Until(next.Time) + time.Second)
		e.must(admin.Of(c.Client).Job("j").Resume(e.Context(), next))
		time.Sleep(30 * time.Minute)
		e.wantJob(c, "")
		time.Sleep(time.Hour)
		e.wantJob(c, "overdue")
	})
}

func TestReportAcceptsATokenWithAnEpoch(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(e.server.Store(), &holdfast.Options{Epoch: 3})
		e.must(err)
		defer c.Close(e.Context())
		run, err := c.OnceAt("j", everyHour.Tick(time.Now()), nil).TryStart(e.Context())
		e.must(err)
		e.must(admin.Overlap(run))
		e.must(admin.Of(c).Job("j").Report(e.Context(), holdfast.RunInfo{
			Overlapping: true, Token: run.Token(), Tick: run.Tick(), Attempt: 1, Started: time.Now(), Outcome: holdfast.RunFailed,
		}))
		if r := e.wantJob(e.open(), "failed"); r.LastRun.Outcome != holdfast.RunFailed {
			t.Errorf("the last run is %+v", r.LastRun)
		}
	})
}

type slowClock struct{ *drivertest.Faulty }

func (slowClock) Now(context.Context, string) (time.Time, error) {
	return time.Now().Add(-10 * time.Minute), nil
}

func TestResumeRefusesAClockThatWouldProlongThePause(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(slowClock{drivertest.NewFaulty(e.server.Store())}, nil)
		e.must(err)
		defer c.Close(e.Context())
		e.must(admin.Of(c).Job("j").Pause(e.Context()))
		e.wantErr(admin.Of(c).Job("j").Resume(e.Context(), nextTick(everyHour)), holdfast.ErrRefused)
		e.wantJob(e.open(), "paused")
	})
}
