package console_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
)

// startWithoutCountOf starts a console on a store that does not know the waiters of one lock.
func (e *env) startWithoutCountOf(name string) {
	e.startOn(e.open(partialStore{e.network, func(_ context.Context, all []driver.Holding) driver.Listing {
		for i := range all {
			if all[i].Name == name {
				all[i].Waiters = -1
			}
		}
		return driver.Listing{Holdings: all}
	}}, ""), console.Options{})
}

func TestUnknownWaitersAreNotShownAsZero(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("backup", "")
		e.pass(time.Minute)
		e.startWithoutCountOf("backup")
		e.get("/").shows("Waiters unknown Oldest", "s unknown")
		e.get("/lock?name=backup").shows("The waiters of this lock are unknown").omits("Nobody is in")
		e.get("/api/v1/lock?name=backup").shows(`"waiters_unknown":true`).omits(`"waiters":`, `"queue"`)
		e.get("/metrics").shows("\nholdfast_store_waiters NaN\n", "_waiters_unknown 1\n", "_blocking_hold_seconds 60\n")

		e.hold("payroll", "")
		e.queue("payroll", "")
		e.pass(refresh)
		e.get("/").shows("Waiters at least 1 Oldest")
		e.get("/metrics").shows("\nholdfast_store_waiters 1\n", "_waiters_unknown 1\n")

		e.queue("backup", "listed")
		e.pass(2 * time.Minute)
		e.get("/").shows("backup blocks callers")
		e.get("/lock?name=backup").shows("more may wait", "1 listed")
	})
}

func TestOnlyItsOwnWaitersMakeAHoldBlocking(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("alone", "")
		e.keep(e.client("").Election("scheduler", nil).Campaign(e.Context(), ""))
		e.queue("scheduler", "")
		e.pass(time.Minute)
		e.hold("payroll", "")
		e.queue("payroll", "")
		e.pass(5 * time.Second)
		e.start(console.Options{})
		e.get("/metrics").shows("_oldest_hold_seconds 65\n", "_blocking_hold_seconds 5\n", "_waiters_unknown 0\n")
	})
}
