package record_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
)

func (c *client) hourly() *holdfast.Once { return c.Once("k", time.Hour, nil) }

func (e *env) lastRun() holdfast.RunInfo {
	e.Helper()
	r, err := admin.Of(e.open().Client).Record(e.Context(), "k")
	e.must(err)
	return r.LastRun
}

type onceStep struct {
	Op   string
	Pick int
}

// The model is the time of the last start. Steps take whole minutes, so they reach the limit.
func TestOnceMatchesModel(t *testing.T) {
	checkModel(t, func(t *rapid.T) onceStep {
		ops := []string{"do", "do", "fail", "sleep", "sleep", "almost", "reset"}
		return onceStep{rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 71).Draw(t, "pick")}
	}, func(e *env, steps []onceStep) error {
		clients := []*client{e.open(), e.open()}
		var started time.Time
		for i, s := range steps {
			c := clients[s.Pick%2]
			job := c.Once("k", time.Hour, &holdfast.OnceOptions{TTL: time.Hour})
			switch s.Op {
			case "sleep":
				time.Sleep(time.Duration(s.Pick) * time.Minute)
			case "almost":
				time.Sleep(time.Until(started.Add(59*time.Minute - time.Duration(s.Pick%2))))
			case "reset":
				e.must(job.Reset(e.Context()))
				started = time.Time{}
			default:
				c.net.Next(drivertest.Put, drivertest.Fault{Again: []time.Duration{0, time.Duration(s.Pick) * time.Minute / 2}})
				due := time.Since(started) >= 59*time.Minute
				var result error
				ran, err := job.Do(e.Context(), func(context.Context, *holdfast.Lease) error {
					started = time.Now()
					if time.Sleep(time.Duration(s.Pick) * time.Minute); s.Op == "fail" {
						result = errors.New("failed")
					}
					return result
				})
				if ran != due || err != result {
					return fmt.Errorf("step %d returned %v, %v; want %v, %v", i, ran, err, due, result)
				}
			}
		}
		return nil
	})
}

// The others skip while the job is still running, and none of them finds the lock held.
func TestCallersThatStartTogetherRunOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		var runs atomic.Int32
		var calls []*call
		for i := range 40 {
			c := e.open()
			c.net.Plan(func(drivertest.Call) drivertest.Fault {
				return drivertest.Fault{Before: time.Duration(5+i%3) * time.Millisecond}
			})
			do := []func(context.Context, func(context.Context, *holdfast.Lease) error) (bool, error){c.hourly().Do, c.hourly().TryDo}[i%2]
			calls = append(calls, e.start(func(ctx context.Context) error {
				return errorOf(do(ctx, func(context.Context, *holdfast.Lease) error {
					runs.Add(1)
					time.Sleep(time.Minute)
					return nil
				}))
			}))
		}
		time.Sleep(time.Second / 2)
		busy := 0
		for _, c := range calls {
			if !c.returned() {
				busy++
			}
		}
		for _, c := range calls {
			e.must(c.wait())
		}
		if runs.Load() != 1 || busy != 1 {
			e.Errorf("%d runs, and %d callers were busy during the first", runs.Load(), busy)
		}
	})
}

// A caller whose record is late has lost its lock, and must not run after another one did.
func TestSlowCallerDoesNotRunAgain(t *testing.T) {
	inBubble(t, func(e *env) {
		slow := e.open()
		slow.always(drivertest.Put, drivertest.Fault{Before: 2 * time.Second})
		late := e.start(func(ctx context.Context) error {
			return errorOf(slow.Once("k", time.Hour, &holdfast.OnceOptions{TTL: time.Second, NoRenew: true}).Start(ctx))
		})
		settle()
		if ran, err := e.open().hourly().Do(e.Context(), noop); !ran {
			e.Errorf("the second caller did not run: %v", err)
		}
		e.wantErr(late.wait(), holdfast.ErrNotDue)
	})
}

func TestRunAfterLostReply(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.net.Next(drivertest.Put, drivertest.Fault{LoseReply: true})
		if ran, err := c.hourly().Do(e.Context(), noop); !ran || err != nil {
			e.Errorf("Do = %v, %v", ran, err)
		}
	})
}

func TestRunsDoNotOverlap(t *testing.T) {
	inBubble(t, func(e *env) {
		first, err := e.open().hourly().Start(e.Context())
		e.must(err)
		time.Sleep(time.Hour)
		job := e.open().hourly()
		_, err = job.TryDo(e.Context(), noop)
		if e.wantErr(err, holdfast.ErrHeld); errors.Is(err, context.DeadlineExceeded) {
			e.Errorf("TryDo reports a timeout: %v", err)
		}
		second := e.start(func(ctx context.Context) error { return errorOf(job.Do(ctx, noop)) })
		if time.Sleep(time.Minute); second.returned() {
			e.Fatalf("the second call returned %v during the first run", second.err)
		}
		e.must(errors.Join(first.Report(holdfast.RunFailed, ""), first.Unlock(), second.wait()))
		if last := e.lastRun(); last.Token <= first.Token() || last.Outcome != holdfast.RunSucceeded {
			e.Errorf("the last run is %+v", last)
		}
	})
}

func TestLastRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c, start := e.open(), time.Now()
		run, err := c.hourly().Start(e.Context())
		e.must(err)
		time.Sleep(time.Minute)
		want := e.lastRun()
		if want.Outcome != holdfast.RunInProgress || want.Token != run.Token() || !want.Started.Equal(start) ||
			!want.Due.Equal(start.Add(59*time.Minute)) {
			e.Errorf("a run in progress is %+v", want)
		}
		e.must(run.Unlock())
		if got := e.lastRun(); got.Outcome != holdfast.RunInterrupted {
			e.Errorf("a run without a report is %+v", got)
		}
		e.wantErr(run.Report(holdfast.RunInProgress, ""), holdfast.ErrInvalid)
		e.must(errors.Join(run.Report(holdfast.RunFailed, "exit 3"), run.Report(holdfast.RunSucceeded, "")))
		time.Sleep(time.Minute)
		want.Outcome, want.Details, want.Took = holdfast.RunFailed, "exit 3", time.Minute
		if got := e.lastRun(); got != want {
			e.Errorf("the last run is %+v, want %+v", got, want)
		}
		_, err = c.hourly().Start(e.Context())
		if msg := `"k" is not due for another 57m; its last run started 2m ago`; err == nil || err.Error() != msg {
			e.Errorf("error = %v, want %s", err, msg)
		}
	})
}

// The run reports its outcome after the reset, or between the reset's read and its write.
func TestResetDuringRun(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Second} {
		inBubble(t, func(e *env) {
			run, err := e.open().hourly().Start(e.Context())
			e.must(err)
			operator := e.open()
			operator.always(drivertest.Put, drivertest.Fault{Before: delay})
			reset := e.start(operator.hourly().Reset)
			settle()
			e.must(errors.Join(run.Report(holdfast.RunSucceeded, ""), run.Unlock(), reset.wait()))
			e.wantErr(errorOf(admin.Of(operator.Client).Record(e.Context(), "k")), holdfast.ErrNotHeld)
		})
	}
}

// The last run was interrupted, and another starts between the reset's read and its write.
func TestResetSparesALaterRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c, operator := e.open(), e.open()
		first, err := c.hourly().Start(e.Context())
		e.must(errors.Join(err, first.Unlock()))
		time.Sleep(time.Hour)
		operator.always(drivertest.Put, drivertest.Fault{Before: time.Second})
		reset := e.start(operator.hourly().Reset)
		settle()
		second, err := c.hourly().Start(e.Context())
		e.must(errors.Join(err, reset.wait(), second.Unlock()))
		e.wantErr(errorOf(c.hourly().Start(e.Context())), holdfast.ErrNotDue)
	})
}

func TestCanceledStartSaysThatItMayCount(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.always(drivertest.Put, drivertest.Fault{After: time.Second})
		start := e.start(func(ctx context.Context) error { return errorOf(c.hourly().Start(ctx)) })
		settle()
		start.cancel()
		if err := start.wait(); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "may count for this tick or period") {
			e.Errorf("error = %v", err)
		}
	})
}

func TestRunDoesNotStartAfterItsLeaseHasEnded(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.always(drivertest.Put, drivertest.Fault{After: 2700 * time.Millisecond})
		once := c.Once("k", time.Second, &holdfast.OnceOptions{TTL: 2 * time.Second, NoRenew: true})
		ran, err := once.Do(e.Context(), func(context.Context, *holdfast.Lease) error {
			e.Error("the function was called")
			return nil
		})
		for _, err := range []error{err, errorOf(once.Start(e.Context()))} {
			if ran || !errors.Is(err, holdfast.ErrLost) {
				e.Errorf("ran = %v, error = %v", ran, err)
			}
		}
		e.wantErr(errorOf(admin.Of(c.Client).Record(e.Context(), "k")), holdfast.ErrNotHeld) // neither has used up its period
	})
}
