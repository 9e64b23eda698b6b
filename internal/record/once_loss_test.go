package record_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// The first attempt records its beginning in the empty store, and then crashes.
func TestAttemptFollowsOneWithATokenFromBeforeALoss(t *testing.T) {
	for name, prepare := range map[string]func(*env){"larger": (*env).raiseTokens, "same": func(*env) {}} {
		t.Run(name, func(t *testing.T) {
			forTicksAndPeriods(t, func(e *env, job jobFunc) {
				prepare(e)
				first := e.open()
				run, err := job(first, twice).Start(e.Context())
				e.must(err)
				defer run.Unlock()
				e.server.Forget()
				run.Begin()
				settle()
				first.net.Partition(driver.ErrUnavailable)

				next, err := job(e.open(), twice).Start(e.Context())
				e.must(err)
				defer next.Unlock()
				if next.Attempt() != 2 {
					e.Errorf("the run is attempt %d, want 2", next.Attempt())
				}
			})
		})
	}
}

// The backup lacks several writes, so counting on from its version would not reach the old run's.
func TestReportFromBeforeARestoreReplacesNoLaterRun(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		var backup driver.Value
		for i := range 4 {
			e.wantRun(job(e.open(), holdfast.OnceOptions{}), true)
			if time.Sleep(time.Hour); i == 0 {
				backup = e.value()
			}
		}
		old, err := job(e.open(), twice).Start(e.Context())
		e.must(err)
		defer old.Unlock()
		old.Begin()
		settle()
		e.server.Forget()
		restored := driver.Put{Name: "k", Version: backup.Version, Data: backup.Data}
		e.must(errorOf(e.server.Store().(driver.ValueStore).Put(e.Context(), restored)))
		time.Sleep(time.Hour)

		e.wantRun(job(e.open(), twice), true)
		e.must(old.Report(holdfast.RunFailed, ""))
		e.wantRun(job(e.open(), twice), false)
	})
}

// restoreOldRun restores a backup that lacks the returned run, and several writes before it. The run is not told.
func (e *env) restoreOldRun(c *client, job jobFunc) *holdfast.Run {
	e.Helper()
	e.wantRun(job(c, twice), true)
	backup := e.value()
	for range 3 {
		time.Sleep(time.Hour)
		e.wantRun(job(c, twice), true)
	}
	time.Sleep(time.Hour)
	run, err := job(c, holdfast.OnceOptions{TTL: 24 * time.Hour}).Start(e.Context())
	e.must(err)
	e.Cleanup(func() { _ = run.Unlock() })
	run.Begin()
	settle()
	c.net.Partition(driver.ErrUnavailable)
	e.server.Forget()
	e.must(errorOf(e.server.Store().(driver.ValueStore).Put(e.Context(), driver.Put{Name: "k", Version: backup.Version, Data: backup.Data})))
	return run
}

func TestReportThatIsRetriedThroughARestoreReplacesNoLaterRun(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		old := e.restoreOldRun(c, job)
		report := e.start(func(context.Context) error { return old.Report(holdfast.RunSucceeded, "") })
		time.Sleep(time.Hour)
		e.wantRun(job(e.open(), twice), true)
		c.net.Heal()
		e.must(report.wait())
		e.wantRun(job(e.open(), twice), false)
	})
}

// v0.9.0 counts on from the backup's version.
func TestReportReplacesNoLaterRunWithALowerVersion(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		old := e.restoreOldRun(c, job)
		backup := e.value()
		time.Sleep(time.Hour)
		e.wantRun(job(e.open(), twice), true)
		later := driver.Put{Name: "k", Version: backup.Version + 2, Data: e.value().Data}
		e.server.Forget()
		e.must(errorOf(e.server.Store().(driver.ValueStore).Put(e.Context(), later)))
		c.net.Heal()
		e.must(old.Report(holdfast.RunSucceeded, ""))
		e.wantRun(job(e.open(), twice), false)
	})
}
