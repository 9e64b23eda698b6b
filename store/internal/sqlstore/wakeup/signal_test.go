package wakeup

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func runSignaling(t *testing.T, test func(*testing.T, *Poller, *fakebackend.Signaling)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.NewSignaling(t)
		test(t, newPoller(t, f), f)
	})
}

func TestSignalsOfManyLongHoldsAreBounded(t *testing.T) {
	runSignaling(t, func(t *testing.T, p *Poller, f *fakebackend.Signaling) {
		signals := NewSignalSender(f, p.tasks, p.scarcity.HasRoom)
		for i := range 2000 {
			signals.Add(strconv.Itoa(i), "owner")
		}
		f.Want("set", maxSignalAge-1, maxSignals)
		f.Want("close", 0)
		f.Want("set", 2*linger, -maxSignals)
		f.Want("close", 0, 1)
	})
}

// The holder's session may have ended, and the row may vanish next.
func TestLoweredSignalOnlyStartsAPoll(t *testing.T) {
	runSignaling(t, func(t *testing.T, p *Poller, f *fakebackend.Signaling) {
		b := heldFor(time.Hour, 1)
		defer p.guard.Watch("k", b, 1)(false)
		defer p.watch("k", b, func() { t.Error("the waiter of a held lock woke") })()
		f.Drain("poll", 2500*time.Millisecond)
		f.Drain("await", 0)
		f.Replies <- sqlstore.SignalLowered
		f.Want("poll", 0, 1)
		if !p.guard.BeforeTry("k") {
			t.Error("a request would not look for a vanished row")
		}
		f.Want("await", time.Minute)
	})
}

func TestNoReplyMakesWaitersLoop(t *testing.T) {
	for _, state := range []sqlstore.SignalState{sqlstore.SignalAbsent, sqlstore.SignalRaised, sqlstore.SignalLowered} {
		runSignaling(t, func(t *testing.T, p *Poller, f *fakebackend.Signaling) {
			for range cap(f.Replies) {
				f.Replies <- state
			}
			for range 500 {
				defer watchHeld(p)()
			}
			awaits, polls := len(f.Drain("await", maxSignalAge)), len(f.Drain("poll", 0))
			if awaits == 0 || awaits > polls || polls > 150 {
				t.Errorf("state %d: %d calls of Await and %d polls", state, awaits, polls)
			}
			f.Want("await", linger)
			f.Want("close", 0, 1)
		})
	}
}
