package record_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// A jobFunc returns an hourly job.
type jobFunc func(*client, holdfast.OnceOptions) *holdfast.Once

// forTicksAndPeriods runs f for both forms of a job.
func forTicksAndPeriods(t *testing.T, f func(*env, jobFunc)) {
	t.Run("tick", func(t *testing.T) { inBubble(t, func(e *env) { f(e, (*client).tick) }) })
	t.Run("period", func(t *testing.T) {
		inBubble(t, func(e *env) {
			f(e, func(c *client, o holdfast.OnceOptions) *holdfast.Once { return c.Once("k", time.Hour, &o) })
		})
	})
}

var twice = holdfast.OnceOptions{Attempts: 2}

// standBy starts a call whose error is errJob if it runs, and checks that it waits.
func (e *env) standBy(job *holdfast.Once) *call {
	e.Helper()
	c := e.start(func(ctx context.Context) error { return errorOf(job.Do(ctx, fail)) })
	if time.Sleep(time.Minute); c.returned() {
		e.Fatalf("the call returned %v instead of standing by", c.err)
	}
	return c
}

func TestStandBySkipsAfterASuccess(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		run, err := job(e.open(), twice).Start(e.Context())
		e.must(err)
		other := e.standBy(job(e.open(), twice))
		e.must(errors.Join(run.Report(holdfast.RunSucceeded, ""), run.Unlock(), other.wait()))
	})
}

func TestStandBysMakeTheRemainingAttempts(t *testing.T) {
	for name, end := range map[string]func(*client, *holdfast.Run){
		"failure": func(_ *client, r *holdfast.Run) { _ = errors.Join(r.Report(holdfast.RunFailed, ""), r.Unlock()) },
		"crash":   func(c *client, _ *holdfast.Run) { c.net.Partition(driver.ErrUnavailable) },
	} {
		t.Run(name, func(t *testing.T) {
			forTicksAndPeriods(t, func(e *env, job jobFunc) {
				first := e.open()
				run, err := job(first, twice).Start(e.Context())
				e.must(err)
				a, b := e.standBy(job(e.open(), twice)), e.standBy(job(e.open(), twice))
				end(first, run)
				e.wantErr(errors.Join(a.wait(), b.wait()), errJob, holdfast.ErrExhausted)
				if runs := e.record().Runs(); len(runs) != 2 || runs[0].Attempt != 2 || runs[1].Attempt != 1 {
					e.Errorf("the runs are %+v", runs)
				}
			})
		})
	}
}

func TestStandByEndsWithoutRunning(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		start := time.Now()
		run, err := job(e.open(), twice).Start(e.Context())
		e.must(err)
		defer run.Unlock()
		_, err = job(e.open(), holdfast.OnceOptions{Attempts: 2, Wait: time.Minute}).Do(e.Context(), fail)
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		_, err = job(e.open(), twice).Do(e.Context(), fail)
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		if held, _ := errors.AsType[*holdfast.HeldError](err); held == nil || !held.StandByEnded || !time.Now().Equal(e.lastRun().Due) {
			e.Errorf("after %v, error = %v", time.Since(start), err)
		}
	})
}

// The next tick starts early, and gets the lock before the stand-by.
func TestNextTickEndsAStandBy(t *testing.T) {
	inBubble(t, func(e *env) {
		run, err := e.open().tick(twice).Start(e.Context())
		e.must(err)
		slow := e.open()
		other := e.standBy(slow.tick(twice))
		time.Sleep(58 * time.Minute)
		slow.always(drivertest.Try, drivertest.Fault{Before: time.Second})
		e.must(run.Unlock())
		e.wantRun(e.open().tick(twice), true)
		e.wantErr(other.wait(), holdfast.ErrHeld, context.DeadlineExceeded)
	})
}

func TestStartAfterTheLastAttemptIsAnError(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c, once := e.open(), holdfast.OnceOptions{Attempts: 1}
		run, err := job(c, once).Start(e.Context())
		e.must(err)
		e.wantRun(job(c, once), false)
		e.must(run.Unlock())
		e.wantText(errorOf(job(c, once).Do(e.Context(), noop)), "attempt 1 was interrupted")
		e.wantErr(errorOf(job(c, twice).Do(e.Context(), fail)), errJob)
		e.wantText(errorOf(job(c, twice).Do(e.Context(), noop)), "attempt 2 failed", "the job returned an error")
		e.wantErr(errorOf(c.tick(holdfast.OnceOptions{}).Do(e.Context(), noop)), holdfast.ErrExhausted)
		e.wantRun(c.hourly(), false)
	})
}

func TestSecondAttemptDoesNotDelayTheNextPeriod(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		e.wantErr(errorOf(job(c, twice).Do(e.Context(), fail)), errJob)
		time.Sleep(30 * time.Minute)
		e.wantRun(job(c, twice), true)
		time.Sleep(28 * time.Minute)
		e.wantRun(job(c, twice), false)
		time.Sleep(2 * time.Minute)
		e.wantRun(job(c, twice), true)
	})
}

func TestOutcomeIsRecordedBeforeTheRelease(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c, start := e.open(), time.Now()
		run, err := job(c, twice).Start(e.Context())
		e.must(err)
		other := e.standBy(job(e.open(), twice))
		c.always(drivertest.Put, drivertest.Fault{LoseRequest: true})
		time.AfterFunc(2*time.Minute, func() { c.net.Plan(nil) })
		e.must(errors.Join(errorOf(run.Do(e.Context(), noop)), other.wait()))
		if last := e.lastRun(); last.Took != time.Minute || !last.Started.Equal(start) {
			e.Errorf("the last run is %+v", last)
		}
	})
}

func TestReportOfFailureEndsWithTheLease(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		run, err := c.tick(twice).Start(e.Context())
		e.must(err)
		c.net.Partition(driver.ErrUnavailable)
		if e.wantErr(run.Report(holdfast.RunFailed, ""), holdfast.ErrUnavailable); !time.Now().Equal(run.Deadline()) {
			e.Errorf("Report returned %v after the deadline", time.Since(run.Deadline()))
		}
	})
}

func TestUndoRestoresThePreviousRecord(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		undo := func() {
			run, err := job(c, twice).Start(e.Context())
			time.Sleep(time.Second)
			e.must(errors.Join(err, run.Undo(), run.Report(holdfast.RunFailed, ""), run.Unlock()))
		}
		undo()
		e.wantErr(errorOf(admin.Of(c.Client).Record(e.Context(), "k")), holdfast.ErrNotHeld)
		e.wantErr(errorOf(job(c, twice).Do(e.Context(), func(context.Context, *holdfast.Lease) error {
			time.Sleep(time.Minute)
			return errJob
		})), errJob)
		want := e.record()
		time.Sleep(time.Minute)
		if undo(); e.record() != want {
			e.Errorf("the record is %+v, want %+v", e.record(), want)
		}
		e.wantRun(job(c, twice), true)
	})
}

// A caller that has lost its lock unawares must not take the new holder's attempt for a dead one.
func TestCallerWithoutTheLockStartsNoAttempt(t *testing.T) {
	inBubble(t, func(e *env) {
		slow, operator := e.open(), e.open()
		slow.always(drivertest.Get, drivertest.Fault{Before: time.Second})
		late := e.start(func(ctx context.Context) error { return errorOf(slow.tick(twice).Do(ctx, fail)) })
		time.Sleep(2500 * time.Millisecond)
		holder, err := operator.Holder(e.Context(), "k")
		e.must(err)
		slow.net.Partition(nil) // it misses the notification
		e.must(operator.Revoke(e.Context(), holder, &holdfast.RevokeOptions{Now: true}))
		settle()
		slow.net.Heal()
		run, err := e.open().tick(twice).Start(e.Context())
		e.must(err)
		defer run.Unlock()
		e.wantErr(late.wait(), holdfast.ErrLost)
		e.wantText(late.err, "a later token")
	})
}

func TestRunThatIsCutOffIsNoSuccess(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		_, err := job(e.open(), holdfast.OnceOptions{MaxHold: time.Minute}).Do(e.Context(), func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return nil
		})
		e.wantErr(err, holdfast.ErrMaxHold)
		if last := e.record().LastRun; last.Outcome != holdfast.RunFailed || last.Details == "" {
			e.Errorf("the last run is %+v, want a failure with its cause", last)
		}
		e.wantRun(job(e.open(), twice), true)
	})
}
