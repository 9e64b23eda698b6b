package record_test

import (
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
