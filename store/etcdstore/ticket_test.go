package etcdstore

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
)

// A waiter that dies must not block the lock for a long TTL or minimum hold.
func TestTicketHasShortLease(t *testing.T) {
	f := newFixture(t)
	h, r := acquire(t, f.other, request("a")), queued("a")
	r.TTL = 12 * time.Hour
	left := func(i int) time.Duration {
		return must(f.other.etcd.TimeToLive(t.Context(), f.entries("a")[i].Lease))(t)
	}
	wantBusy(t, f.s, r)
	wantBusy(t, f.s, r)
	if d := left(1); d > time.Minute {
		t.Errorf("the ticket lasts for %v", d)
	}
	release(t, f.other, h)
	acquire(t, f.s, r)
	if d := left(0); d < 11*time.Hour {
		t.Errorf("the hold lasts for %v, want %v", d, r.TTL)
	}
}

func TestFailedReadAfterTicket(t *testing.T) {
	f := newFixture(t)
	h, r := acquire(t, f.other, request("a")), queued("a")
	f.loseReply("Range")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	wantBusy(t, f.other, queued("a"))
	wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
	release(t, f.other, h)
	release(t, f.s, acquire(t, f.s, r))
	wantEqual(t, "keys", f.keys(), 1)
}

func TestTicketDeletedBeforeRead(t *testing.T) {
	f, r := newFixture(t), queued("a")
	acquire(t, f.other, request("a"))
	f.inject("Range", func(send func() error) error {
		must(f.raw.Delete(t.Context(), f.s.prefix, clientv3.WithPrefix()))(t)
		return send()
	})
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "deleted")
	acquire(t, f.s, r)
}

func TestTicketReplacesRevokedLease(t *testing.T) {
	f, r := newFixture(t), queued("a")
	h := acquire(t, f.s, forTicket(request("a")))
	idle := clientv3.LeaseID(f.entries("a")[0].Lease)
	release(t, f.s, h)
	must(f.raw.Revoke(t.Context(), idle))(t)
	acquire(t, f.other, request("a"))
	wantBusy(t, f.s, r)
}

func TestWokenWaiterReadsOnlyTheKeysAhead(t *testing.T) {
	f, canceled, r := newFixture(t), queued("a"), queued("a")
	acquire(t, f.other, request("a"))
	wantBusy(t, f.other, canceled)
	wantBusy(t, f.s, r)
	wantBusy(t, f.other, queued("a"))
	release(t, f.other, driver.Hold{Name: "a", Owner: canceled.Owner})
	c, _ := f.s.claims.update(claimID{r.Name, r.Owner}, func(c *claim) { c.woken = true })
	wantEqual(t, "keys read", len(must(f.s.reread(t.Context(), r, c))(t).entries), 2)
	wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
}
