package etcdstore

import (
	"testing"
	"time"
)

// A waiter that dies must not block the lock for a long TTL or minimum hold.
func TestTicketHasShortLease(t *testing.T) {
	f := newFixture(t)
	h, r := acquire(t, f.other, request("a")), queued("a")
	r.TTL = 12 * time.Hour
	left := func(i int) time.Duration {
		return must(f.other.etcd.TimeToLive(t.Context(), f.entries("a")[i].Lease))(t)
	}
	b := wantBusy(t, f.s, r)
	wantEqual(t, "still waiting", f.s.stillWaiting(t.Context(), r, b.Seen.(seen), true), true)
	if d := left(1); d > time.Minute {
		t.Errorf("the ticket lasts for %v", d)
	}
	release(t, f.other, h)
	acquire(t, f.s, r)
	if d := left(0); d < 11*time.Hour {
		t.Errorf("the hold lasts for %v, want %v", d, r.TTL)
	}
}
