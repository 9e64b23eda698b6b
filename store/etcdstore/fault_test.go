package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestLostReplyToTry(t *testing.T) {
	t.Parallel()
	server := etcdtest.Shared(t)
	link, url := servertest.NewLink(t, server.Addr()), server.URL(t)
	s, other, r := openStore(t, link.URL(url)), openStore(t, url), queued("a")
	link.DropReplies(r.Owner)
	done := background(func() error { return errorOf(s.Try(t.Context(), r)) })
	testutil.Eventually(t, "the key exists", func() bool { return len(must(other.Inspect(t.Context(), "a"))(t)) == 1 })
	token := must(other.Inspect(t.Context(), "a"))(t)[0].Token
	link.Reset()
	link.Heal()
	wantError(t, testutil.Receive(t, "Try", done), driver.ErrUnknown, "")
	awaitPing(t, s)
	h := acquire(t, s, r)
	wantEqual(t, "token", h.Token, token)
	release(t, s, h)
	acquire(t, other, request("a"))
}

func TestLateTryIsRefused(t *testing.T) {
	for _, retry := range []bool{false, true} {
		t.Run(fmt.Sprint("retry=", retry), func(t *testing.T) {
			f, r := newFixture(t), queued("a")
			deliver := f.delay("Txn")
			wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
			if retry {
				acquire(t, f.s, r)
			}
			must(f.s.Release(t.Context(), driver.Hold{Name: r.Name, Owner: r.Owner}))(t)
			deliver()
			wantEqual(t, "keys", f.keys(), 0)
		})
	}
}

func TestRepeatedTry(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.other, request("a"))
	f.inject("Txn", func(send func() error) error { return errors.Join(send(), errorOf(f.other.Release(t.Context(), h))) })
	f.inject("Txn", func(send func() error) error { return errors.Join(send(), send()) })
	release(t, f.s, acquire(t, f.s, queued("a")))
	wantEqual(t, "keys", f.keys(), 0)
}

func TestLateRevocationSparesTheHold(t *testing.T) {
	f, r := newFixture(t), queued("a")
	deliverTry, deliverRevoke := f.delay("Txn"), f.delay("LeaseRevoke")
	for range 2 {
		wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	}
	deliverTry()
	acquire(t, f.s, r)
	deliverRevoke()
	wantBusy(t, f.other, request("a"))
}

func TestLateExtensionCannotShortenTheHold(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, request("a"))
	longer := h
	longer.TTL += time.Second
	deliver := f.delay("Txn")
	wantError(t, renew(t.Context(), f.s, longer), driver.ErrUnknown, "")
	check(t, renew(t.Context(), f.s, h))
	confirmed := f.entries("a")[0].Lease
	deliver()
	wantEqual(t, "lease", f.entries("a")[0].Lease, confirmed)
}

func TestLostReplyToExtension(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, request("a"))
	h.TTL = time.Hour
	f.loseReply("Txn")
	wantError(t, renew(t.Context(), f.s, h), driver.ErrUnknown, "")
	check(t, renew(t.Context(), f.s, h))
	release(t, f.s, h)
	wantEqual(t, "keys", f.keys(), 0)
}

func TestKeepAliveFromEarlierTerm(t *testing.T) {
	f := newFixture(t)
	f.onReply = func(reply any) { reply.(*pb.LeaseKeepAliveResponse).Header.RaftTerm-- }
	wantError(t, renew(t.Context(), f.s, acquire(t, f.s, request("a"))), driver.ErrUnavailable, "replaced")
}

func TestLeaseReuse(t *testing.T) {
	f := newFixture(t)
	for range 10 {
		release(t, f.s, acquire(t, f.s, queued("a")))
	}
	wantEqual(t, "grants, writes and reads", [3]int{f.count("LeaseGrant"), f.count("Txn"), f.count("Range")}, [3]int{1, 20, 0})

	idle := &f.s.keyStates.idle[seconds(longTTL)][0]
	idle.expiry = idle.expiry.Add(-time.Minute)
	g := must(f.s.Try(t.Context(), request("a")))(t)
	wantEqual(t, "TTL on an old lease", g.Validity.TTL, longTTL)
	wantEqual(t, "keep-alive streams", f.count("LeaseKeepAlive"), 1)
	release(t, f.s, g.Hold)

	must(f.raw.Revoke(t.Context(), clientv3.LeaseID(idle.id)))(t)
	acquire(t, f.s, request("a"))
}

func TestExpiredKeysAreForgotten(t *testing.T) {
	table, now := newKeyTable(), time.Now()
	table.add(keyID{name: "expired"}, keyState{lease: lease{expiry: now}}, now)
	table.add(keyID{name: "live"}, keyState{lease: lease{expiry: now.Add(2 * time.Hour)}}, now)
	table.putIdle(lease{expiry: now})
	table.add(keyID{name: "new"}, keyState{}, now.Add(time.Hour))
	wantEqual(t, "keys and idle leases", [2]int{len(table.byID), len(table.idle)}, [2]int{2, 0})
}

func TestWaitPollsIfWatchFails(t *testing.T) {
	f, r := newFixture(t), queued("a")
	acquire(t, f.other, request("a"))
	f.loseReply("Watch")
	b := wantBusy(t, f.s, r)
	check(t, testutil.Receive(t, "Wait", background(func() error { return f.s.Wait(t.Context(), r, b) })))
}

func TestReleaseWakesOneWaiter(t *testing.T) {
	f := newFixture(t)
	started, events := f.countWatches()
	h := acquire(t, f.other, request("a"))
	var waiters []<-chan error
	for range 5 {
		r := f.s.forTicket(queued("a")) // with a longer TTL, the grant changes the key too
		b := wantBusy(t, f.s, r)
		waiters = append(waiters, background(func() error {
			if err := f.s.Wait(context.Background(), r, b); err != nil {
				return err
			}
			g, err := f.s.Try(t.Context(), r)
			return errors.Join(err, errorOf(f.s.Release(t.Context(), g.Hold)))
		}))
	}
	testutil.Eventually(t, "all watches have started", func() bool { return started.Load() == 5 })
	release(t, f.other, h)
	for _, done := range waiters {
		check(t, testutil.Receive(t, "a waiter", done))
	}
	wantEqual(t, "at most one event each", events.Load() <= 5, true)
	wantEqual(t, "watch streams", f.count("Watch"), 1)
}
