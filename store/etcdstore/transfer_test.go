package etcdstore

import (
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func transfer(from driver.Hold, detached bool) driver.Transfer {
	return driver.Transfer{From: from, To: request("").Owner, TTL: longTTL, Detached: detached}
}

func TestTransferExcludesForeignMutex(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	// A hold that had to wait has a key that only its keyState names.
	first, r := acquire(t, f.other, request("a")), queued("a")
	wantBusy(t, f.s, r)
	release(t, f.other, first)
	h := acquire(t, f.s, r)
	session := must(concurrency.NewSession(f.raw))(t)
	defer session.Close()
	m := concurrency.NewMutex(session, f.s.prefix+"a")
	locked := background(func() error { return m.Lock(ctx) })
	testutil.Eventually(t, "the foreign mutex waits", func() bool { return len(f.entries("a")) == 2 })

	h = must(f.s.Transfer(ctx, transfer(h, true)))(t).Hold
	check(t, renew(ctx, f.other, h))
	h = must(f.other.Transfer(ctx, transfer(h, false)))(t).Hold
	check(t, renew(ctx, f.other, h))
	wantEqual(t, "the holder's create revision", f.entries("a")[0].CreateRevision, h.Token)
	before := must(f.raw.Get(ctx, f.s.prefix))(t).Header.Revision
	release(t, f.other, h)
	check(t, testutil.Receive(t, "the foreign mutex", locked))
	wantEqual(t, "locked after the release", m.Header().Revision > before, true)

	foreign := driver.Hold{Name: "a", Kind: driver.Mutex, Owner: f.entries("a")[0].Owner}
	wantError(t, errorOf(f.s.Transfer(ctx, transfer(foreign, true))), driver.ErrGone, "")
}

func TestLateTransferCannotShortenTheHold(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, request("a"))
	deliver := f.delay("Txn")
	wantError(t, errorOf(f.s.Transfer(t.Context(), transfer(h, true))), driver.ErrUnknown, "")
	check(t, renew(t.Context(), f.s, h))
	deliver()
	wantEqual(t, "owner", f.entries("a")[0].Owner, h.Owner)
}

func TestLostReplyToTransfer(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	old := acquire(t, f.s, request("a"))
	adopt := transfer(old, false)
	f.loseReply("Txn")
	wantError(t, errorOf(f.s.Transfer(ctx, adopt)), driver.ErrUnknown, "")
	h := must(f.s.Transfer(ctx, adopt))(t).Hold
	wantEqual(t, "the old owner freed it", must(f.s.Release(ctx, old))(t).Freed, false)
	check(t, renew(ctx, f.s, h))
	release(t, f.s, h)
	wantEqual(t, "keys", f.keys(), 0)
}

func TestConcurrentRenewalsKeepTheLongerTTL(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	h := must(f.s.Transfer(ctx, transfer(acquire(t, f.s, request("a")), true)))(t).Hold
	longer := h
	longer.TTL = time.Hour
	f.inject("Txn", func(send func() error) error { return errors.Join(renew(ctx, f.other, longer), send()) })
	check(t, renew(ctx, f.s, h))
	granted := must(f.raw.TimeToLive(ctx, clientv3.LeaseID(f.entries("a")[0].Lease)))(t).GrantedTTL
	wantEqual(t, "the longer TTL remains", granted > seconds(h.TTL), true)
}
