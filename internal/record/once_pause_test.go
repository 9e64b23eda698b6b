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
	"github.com/holdfast-go/holdfast/internal/record"
)

func (e *env) wantPaused(err error) {
	e.Helper()
	if skip, ok := errors.AsType[*holdfast.NotDueError](err); !ok || skip.Pause.Since.IsZero() {
		e.Fatalf("error = %v, want a skip for a pause", err)
	}
	e.wantText(err, "pause")
}

func TestPausedJobSkipsUntilItIsResumed(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		e.must(admin.Of(c.Client).Job("k").Pause(e.Context()))
		e.wantPaused(errorOf(job(c, twice).Start(e.Context())))
		e.wantPaused(errorOf(job(c, twice).TryStart(e.Context())))
		e.must(admin.Of(c.Client).Job("k").Resume(e.Context(), holdfast.Tick{}))
		time.Sleep(time.Hour)
		e.wantRun(job(c, twice), true)
	})
}

func TestTickOfAPauseIsNotMadeUp(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.must(admin.Of(c.Client).Job("k").Pause(e.Context()))
		time.Sleep(70 * time.Minute)
		e.must(admin.Of(c.Client).Job("k").Resume(e.Context(), holdfast.Tick{}))
		e.wantPaused(errorOf(c.tick(twice).Start(e.Context())))
	})
}

func TestPauseOutranksAFailure(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c, once := e.open(), holdfast.OnceOptions{Attempts: 1}
		e.wantErr(errorOf(job(c, once).Do(e.Context(), fail)), errJob)
		e.must(admin.Of(c.Client).Job("k").Pause(e.Context()))
		e.wantPaused(errorOf(job(c, once).Start(e.Context())))
	})
}

func TestStandByObeysAPauseThatBeganDuringItsWait(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		run, err := job(c, twice).Start(e.Context())
		e.must(err)
		standBy := e.start(func(ctx context.Context) error { return errorOf(job(e.open(), twice).Start(ctx)) })
		time.Sleep(time.Minute)
		e.must(admin.Of(c.Client).Job("k").Pause(e.Context()))
		e.finish(run, errJob)
		e.wantPaused(standBy.wait())
		e.wantErr(errorOf(c.Holder(e.Context(), "k")), holdfast.ErrNotHeld)
	})
}

func TestClientThatMayNotReadAPauseIgnoresIt(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		e.must(admin.Of(e.open().Client).Job("k").Pause(e.Context()))
		c := e.open()
		c.net.Plan(func(call drivertest.Call) (f drivertest.Fault) {
			if call.Name == record.JobPrefix+"k" {
				f = drivertest.Fault{LoseRequest: true, Err: driver.ErrRefused}
			}
			return f
		})
		e.wantRun(job(c, twice), true)
	})
}
