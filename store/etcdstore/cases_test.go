package etcdstore

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestB003ExpiredTicketIsNotGranted(t *testing.T) {
	f, first, second := newFixture(t), queued("a"), queued("a")
	h := acquire(t, f.other, request("a"))
	wantBusy(t, f.s, first)
	wantBusy(t, f.other, second)
	must(f.raw.Revoke(t.Context(), clientv3.LeaseID(f.entries("a")[1].Lease)))(t)
	release(t, f.other, h)
	wantEqual(t, "holder", wantBusy(t, f.s, first).Owner, second.Owner)
}

func TestB019LateReleaseSparesTheNextHold(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, request("a"))
	deliver := f.delay("Txn")
	wantError(t, errorOf(f.s.Release(t.Context(), h)), driver.ErrUnknown, "")
	release(t, f.s, h)
	next := acquire(t, f.s, request("a"))
	deliver()
	wantEqual(t, "Freed", must(f.s.Release(t.Context(), h))(t).Freed, false)
	check(t, renew(t.Context(), f.s, next))
}

func TestB033B049ReleaseAndCompactionBeforeTheWatch(t *testing.T) {
	t.Parallel()
	f, r := fixtureOn(t, etcdtest.Start(t, etcdtest.Options{})), queued("a")
	h := acquire(t, f.other, request("a"))
	b := wantBusy(t, f.s, r)
	release(t, f.other, h)
	must(f.raw.Compact(t.Context(), acquire(t, f.other, request("b")).Token))(t)
	wantFinding(t, f.s, "compaction", driver.Fine)
	f.s.poll = time.Hour
	check(t, testutil.Receive(t, "Wait", background(func() error { return f.s.Wait(t.Context(), r, b) })))
	acquire(t, f.s, r)
}
