package agent

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestEachEndedIDKeepsItsOwnReason(t *testing.T) {
	ended, reasons := newEndedIDs(), []*problem{errReleased, errExpired, errUnknown}
	for id := range maxRemembered {
		ended.add(idOf(id), reasons[id%len(reasons)])
	}
	for id := range maxRemembered {
		if got, want := ended.reason(idOf(id)), reasons[id%len(reasons)]; got != want {
			t.Fatalf("ID %d has the reason %v, want %v", id, got, want)
		}
		if got := ended.reason(idOf(maxRemembered + id)); got != nil {
			t.Fatalf("a new ID has the reason %v", got)
		}
	}
}

func TestReasonIsForgottenWithItsID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := newEndedIDs()
		ended.add(idOf(1), errExpired)
		time.Sleep(rememberFor + 1)
		ended.add(idOf(1), errReleased)
		if got := ended.reason(idOf(1)); got != errReleased || len(ended.reasons) > 0 {
			t.Errorf("got %v, and %d reasons are kept", got, len(ended.reasons))
		}
	})
}

func TestOnlyManyCallsInAShortTimeMakeAnAgentBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reports, id int
		a := New(Config{OnBusy: func() { reports++ }})
		end := func(calls int, interval time.Duration) {
			for range calls {
				id++
				a.retire(idOf(id), errReleased)
				time.Sleep(interval)
			}
		}
		if end(2*busyFrom, time.Second); reports != 0 {
			t.Errorf("got %d reports at one call a second", reports)
		}
		if end(2*busyFrom, time.Millisecond); reports != 1 {
			t.Errorf("got %d reports at a thousand calls a second, want one", reports)
		}
	})
}
