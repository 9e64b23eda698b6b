package record_test

import (
	"testing"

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
