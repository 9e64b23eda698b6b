package state

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func TestRestoredHoldThatExpiresSoonerThanEstimatedWasErased(t *testing.T) {
	start := time.Now()
	backup := Record{Serial: 1, Writes: []string{"grant"}, Holds: []Entry{{Owner: "holder", Stamp: "s", TTL: time.Minute}}}
	var r Request
	r.After = &driver.Busy{Seen: &Seen{serial: 2, writes: []string{"renewal", "grant"}}}
	restored := Begin(backup, Deadlines{"s": start.Add(10 * time.Second)}, Now{Local: start}, "")
	r.After.Seen = restored.see(r)

	sooner := start.Add(9 * time.Second)
	if busy := Begin(backup, Deadlines{"s": sooner}, Now{Local: sooner}, "").erased(r); busy == nil {
		t.Error("the waiter takes the expiry for a release")
	}
}
