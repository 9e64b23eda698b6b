package etcdstore

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// as returns a queued request of the given kind for the lock "a".
func as(kind driver.Kind) driver.Request {
	r := queued("a")
	r.Kind, r.Fair = kind, true
	return r
}

func (f *fixture) foreignMutex() *concurrency.Mutex {
	session := must(concurrency.NewSession(f.raw, concurrency.WithTTL(600)))(f.t)
	f.t.Cleanup(session.Orphan)
	return concurrency.NewMutex(session, f.s.prefix+"a")
}

func TestReadWriteFormat(t *testing.T) {
	f := newFixture(t)
	wantStored := func(i int, leaf, kind, rest string) {
		t.Helper()
		e := f.entries("a")[i]
		if leaf != "holdfast" {
			leaf += leaseLeaf(e.Lease)
		}
		wantEqual(t, "key", string(e.Key), f.s.prefix+"a/"+leaf)
		wantEqual(t, "value", string(e.Value), fmt.Sprintf(`{"holdfast":%q,"owner":%q,"created":%d%s}`, kind, e.Owner, e.Created, rest))
	}
	h := acquire(t, f.s, as(driver.Write))
	wantStored(0, "holdfast", "write", "")
	check(t, f.s.Downgrade(t.Context(), h))
	wantStored(0, "holdfast", "read", "")
	release(t, f.s, h)
	wantEqual(t, "ranges read, by Downgrade only", f.count("Range"), 1)

	acquire(t, f.s, as(driver.Read))
	wantBusy(t, f.s, as(driver.Write))
	wantBusy(t, f.s, as(driver.Read))
	wantStored(0, "~read-", "read", `,"immediate":true`)
	wantStored(1, "", "write", "")
	wantStored(2, "~read-", "read", "")
	hs := must(f.s.Inspect(t.Context(), ""))(t)
	wantEqual(t, "listed", fmt.Sprint(len(hs), hs[0].Kind, hs[0].Waiters, hs[0].Since.IsZero()), "1 read 2 false")
}

func TestReaderAmongOtherKeys(t *testing.T) {
	f, try := newFixture(t), as(driver.Read)
	try.Queue = false
	acquire(t, f.s, request("a/b"))
	acquire(t, f.s, request("a/"+readMark))
	release(t, f.s, acquire(t, f.s, try))
	must(f.raw.Put(t.Context(), f.s.prefix+"a/zone", ""))(t)
	wantError(t, errorOf(f.s.Try(t.Context(), as(driver.Read))), driver.ErrKind, "a/zone")
	wantEqual(t, "keys", f.keys(), 3)
}

func TestForeignMutexAmongReaders(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	m, late := f.foreignMutex(), as(driver.Read)
	writer := acquire(t, f.s, as(driver.Write))
	wantError(t, m.TryLock(ctx), concurrency.ErrLocked, "")
	check(t, f.s.Downgrade(ctx, writer))
	wantError(t, m.TryLock(ctx), concurrency.ErrLocked, "")
	reader := acquire(t, f.s, as(driver.Read))
	release(t, f.s, writer)
	wantError(t, m.TryLock(ctx), concurrency.ErrLocked, "")

	locked := background(func() error { return m.Lock(ctx) })
	testutil.Eventually(t, "the mutex waits", func() bool { return f.keys() == 2 })
	wantEqual(t, "holder", wantBusy(t, f.s, late).Owner, reader.Owner)
	ts := must(f.s.Tickets(ctx, "a"))(t)
	wantEqual(t, "tickets", fmt.Sprint(len(ts), ts[0].Kind, ts[0].Foreign, ts[1].Kind), "2 mutex true read")
	release(t, f.s, reader)
	check(t, testutil.Receive(t, "the mutex", locked))

	wantBusy(t, f.s, as(driver.Write))
	b := wantBusy(t, f.s, late)
	wantEqual(t, "holder's kind", b.Kind, driver.Mutex)
	check(t, m.Unlock(ctx))
	check(t, testutil.Receive(t, "Wait", background(func() error { return f.s.Wait(ctx, late, b) })))
	acquire(t, f.s, late)
}

func TestReaderReadsNoOtherReaders(t *testing.T) {
	f := newFixture(t)
	var most int
	f.onKeys = func(n int) { most = max(most, n) }
	var readers []driver.Hold
	for range 10 {
		readers = append(readers, acquire(t, f.s, as(driver.Read)))
	}
	wantEqual(t, "writes and reads", [2]int{f.count("Txn"), f.count("Range")}, [2]int{10, 0})
	writer, late := as(driver.Write), as(driver.Read)
	wantBusy(t, f.other, writer)
	for range 10 {
		wantBusy(t, f.s, as(driver.Read))
	}
	wantEqual(t, "holder", wantBusy(t, f.s, late).Owner, readers[0].Owner)
	for _, h := range readers {
		check(t, renew(t.Context(), f.s, h))
		release(t, f.s, h)
	}
	wantEqual(t, "holder", wantBusy(t, f.s, late).Owner, writer.Owner)
	check(t, f.other.Downgrade(t.Context(), acquire(t, f.other, writer)))
	acquire(t, f.s, late)
	wantEqual(t, "most keys in a reply", most, 2)
}

func TestWaitingReadersShareRequests(t *testing.T) {
	f := newFixture(t)
	var watches, keepAlives atomic.Int32
	f.onReply = func(reply any) {
		if w, ok := reply.(*pb.WatchResponse); !ok {
			keepAlives.Add(1)
		} else if w.Created {
			watches.Add(1)
		}
	}
	f.s.poll = time.Hour
	h := acquire(t, f.other, as(driver.Write))
	woken := make(chan int, 100)
	var stops []func()
	for i := range 10 {
		r := as(driver.Read)
		stops = append(stops, f.s.Watch(r, wantBusy(t, f.s, r), func() { woken <- i }))
	}
	testutil.Eventually(t, "the watch has started", func() bool { return watches.Load() > 0 })
	stops[0]()
	must(f.raw.Revoke(t.Context(), clientv3.LeaseID(f.entries("a")[4].Lease)))(t)

	renewed := keepAlives.Load()
	wantEqual(t, "groups", len(f.s.waiters.groups), 1)
	f.refresh()
	wantEqual(t, "keep-alives", keepAlives.Load()-renewed, 9)
	wantEqual(t, "waiters woken by the refresh", len(woken), 1)
	wantEqual(t, "the one that lost its ticket", <-woken, 3)
	stops[3]()

	release(t, f.other, h)
	for range 8 {
		testutil.Receive(t, "a wake-up", woken)
	}
	wantEqual(t, "watches", watches.Load(), 1)
	wantEqual(t, "groups", len(f.s.waiters.groups), 0)
}

func TestLostReplyToReader(t *testing.T) {
	f, r := newFixture(t), as(driver.Read)
	f.loseReply("Txn")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	wantBusy(t, f.other, as(driver.Write))
	h := acquire(t, f.s, r)
	wantEqual(t, "token", h.Token, f.entries("a")[0].CreateRevision)
	release(t, f.s, h)
	wantEqual(t, "keys", f.keys(), 1)
}

func TestLateReaderIsRefused(t *testing.T) {
	f, r := newFixture(t), as(driver.Read)
	deliver := f.delay("Txn")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	must(f.s.Release(t.Context(), driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner}))(t)
	deliver()
	wantEqual(t, "keys", f.keys(), 0)
}

func TestRepeatedReaderStaysRevoked(t *testing.T) {
	f := newFixture(t)
	var repeat func() error
	f.inject("Txn", func(send func() error) error {
		repeat = send
		return send()
	})
	h := acquire(t, f.s, as(driver.Read))
	check(t, f.other.Break(t.Context(), h.Name, h.Owner, h.Token, false))
	check(t, repeat())
	wantError(t, renew(t.Context(), f.s, h), driver.ErrRevoked, "")
}

func TestDowngradeFaults(t *testing.T) {
	t.Run("lost reply", func(t *testing.T) {
		f := newFixture(t)
		h := acquire(t, f.s, as(driver.Write))
		f.loseReply("Txn")
		wantError(t, f.s.Downgrade(t.Context(), h), driver.ErrUnknown, "")
		check(t, renew(t.Context(), f.s, h))
		check(t, f.s.Downgrade(t.Context(), h))
		acquire(t, f.other, as(driver.Read))
		release(t, f.s, h)
		wantEqual(t, "keys", f.keys(), 1)
	})
	t.Run("after the next writer's grant", func(t *testing.T) {
		f := newFixture(t)
		h := acquire(t, f.s, as(driver.Write))
		deliver := f.delay("Txn")
		wantError(t, f.s.Downgrade(t.Context(), h), driver.ErrUnknown, "")
		release(t, f.s, h)
		acquire(t, f.s, as(driver.Write))
		deliver()
		wantBusy(t, f.other, as(driver.Read))
	})
	t.Run("during an extension", func(t *testing.T) {
		f := newFixture(t)
		h := acquire(t, f.s, as(driver.Write))
		h.TTL = time.Hour
		f.inject("Txn", func(send func() error) error { return errors.Join(renew(t.Context(), f.s, h), send()) })
		check(t, f.s.Downgrade(t.Context(), h))
		got := must(f.s.Inspect(t.Context(), "a"))(t)[0]
		wantEqual(t, "kind and extension", fmt.Sprint(got.Kind, got.Left > longTTL+time.Minute), "read true")
	})
}

func TestDowngradeDuringExtension(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, as(driver.Write))
	f.inject("LeaseGrant", func(send func() error) error {
		check(t, f.s.Downgrade(t.Context(), h))
		return send()
	})
	longer := h
	longer.TTL *= 2
	check(t, renew(t.Context(), f.s, longer))
	hs := must(f.s.Inspect(t.Context(), "a"))(t)
	wantEqual(t, "a reader with the longer TTL", hs[0].Kind == driver.Read && hs[0].Left > h.TTL, true)
	release(t, f.s, h)
	wantEqual(t, "keys", len(f.entries("a")), 0)
}

func TestMixedHoldersExcludeEachOther(t *testing.T) {
	f := newFixture(t)
	c := storetest.Contention{Names: []string{"a"}, Rounds: testutil.Rounds(t, 18, 150), TTL: longTTL, Extend: true}
	idle := make(chan *concurrency.Mutex, 2)
	idle <- f.foreignMutex()
	idle <- f.foreignMutex()
	c.Foreign = func(_ string, work func()) error {
		m := <-idle
		defer func() { idle <- m }()
		if err := m.Lock(t.Context()); err != nil {
			return err
		}
		work()
		return m.Unlock(t.Context())
	}
	c.ReadersAndWriters(t, newClient(t, f.s), newClient(t, f.other))
	testutil.Eventually(t, "no key is left", func() bool { return f.keys() == 0 })
}
