package etcdstore

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// permits returns a queued request of a new client for n permits of the semaphore "a".
func permits(n, capacity int) driver.Request {
	r := as(driver.Permit)
	r.Permits, r.Capacity, r.TTL = n, capacity, longTicketTTL
	return r
}

func withoutQueue(r driver.Request) driver.Request {
	r.Queue = false
	return r
}

func holdOf(r driver.Request) driver.Hold {
	return driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner}
}

func TestPermitFormat(t *testing.T) {
	f := newFixture(t)
	h := acquire(t, f.s, permits(2, 12))
	wantBusy(t, f.s, permits(11, 12))
	es := f.entries("a")
	for i, want := range []struct{ leaf, fields string }{
		{"~permit-12-0002-", `"permits":2,"limit":12,"immediate":true`},
		{"~permit-12-0011-", `"permits":11,"limit":12`},
	} {
		e := es[i]
		wantEqual(t, "key", string(e.Key), fmt.Sprintf("%sa/%s%x", f.s.prefix, want.leaf, e.Lease))
		wantEqual(t, "value", string(e.Value), fmt.Sprintf(`{"holdfast":"permit","owner":%q,"created":%d,%s}`, e.Owner, e.Created, want.fields))
	}
	wantEqual(t, "token", h.Token, es[0].CreateRevision)
	hs := must(f.s.Inspect(t.Context(), ""))(t)
	wantEqual(t, "listed", fmt.Sprint(len(hs), hs[0].Permits, hs[0].Capacity, hs[0].Waiters, hs[0].Since.IsZero()), "1 2 12 1 false")
}

func TestForeignMutexAndPermits(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	m, ticket := f.foreignMutex(), permits(2, 3)
	wantMismatch := func() {
		t.Helper()
		keys := f.keys()
		for _, r := range []driver.Request{permits(1, 3), withoutQueue(permits(1, 3))} {
			wantError(t, errorOf(f.s.Try(ctx, r)), driver.ErrKind, "in use as a mutex, not as a semaphore")
		}
		wantEqual(t, "keys", f.keys(), keys)
	}
	first, second := acquire(t, f.s, permits(1, 3)), acquire(t, f.s, permits(1, 3))
	wantError(t, m.TryLock(ctx), concurrency.ErrLocked, "")
	wantBusy(t, f.s, ticket)
	locked := background(func() error { return m.Lock(ctx) })
	testutil.Eventually(t, "the mutex waits", func() bool { return f.keys() == 4 })
	wantMismatch()

	release(t, f.s, second)
	last := acquire(t, f.s, ticket)
	release(t, f.s, first)
	wantMismatch()
	wantError(t, f.foreignMutex().TryLock(ctx), concurrency.ErrLocked, "")
	wantEqual(t, "grants to the mutex beside a permit", len(locked), 0)
	release(t, f.s, last)
	check(t, testutil.Receive(t, "the mutex", locked))
	wantMismatch()
	check(t, m.Unlock(ctx))
	acquire(t, f.s, permits(3, 3))
}

func TestPermitsAmongOtherKeys(t *testing.T) {
	f := newFixture(t)
	acquire(t, f.s, request("a/b"))
	acquire(t, f.s, request(sizePrefix("a/", 2, 2)))
	acquire(t, f.s, withoutQueue(permits(1, 2)))
	h := acquire(t, f.s, permits(1, 2))
	wantBusy(t, f.s, withoutQueue(permits(1, 2)))
	wantError(t, errorOf(f.s.Try(t.Context(), permits(1, 20))), driver.ErrKind, "limit of 2, not 20")
	release(t, f.s, h)

	// Among such keys, the third transaction writes a ticket whatever the name is used for.
	f.inject("Txn", func(send func() error) error { return send() })
	f.inject("Txn", func(send func() error) error { return send() })
	f.inject("Txn", func(send func() error) error {
		id := must(f.raw.Grant(t.Context(), 600))(t).ID
		must(f.raw.Put(t.Context(), f.s.dir("a")+leaseLeaf(int64(id)), "", clientv3.WithLease(id)))(t)
		return send()
	})
	wantError(t, errorOf(f.s.Try(t.Context(), permits(1, 2))), driver.ErrKind, "as a mutex")
	wantEqual(t, "keys", f.keys(), 4)

	must(f.raw.Put(t.Context(), f.s.prefix+"b/zone", ""))(t)
	r := permits(1, 2)
	r.Name = "b"
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrKind, "b/zone")
}

func TestPermitReadsNoOtherHolders(t *testing.T) {
	f := newFixture(t)
	var most int
	f.onKeys = func(n int) { most = max(most, n) }
	var holds []driver.Hold
	for _, n := range []int{1, 2, 4, 8, 3, 3, 3} {
		holds = append(holds, acquire(t, f.s, permits(n, 24)))
	}
	wantEqual(t, "transactions and ranges", [2]int{f.count("Txn"), f.count("Range")}, [2]int{2 * len(holds), 0})
	for _, h := range holds {
		check(t, renew(t.Context(), f.s, h))
		release(t, f.s, h)
	}
	wantEqual(t, "most keys in a reply", most, 1)
}

func TestPermitsThatTheCountOverstates(t *testing.T) {
	f := newFixture(t)
	acquire(t, f.s, permits(5, 8)) // counts as 8
	acquire(t, f.s, withoutQueue(permits(1, 8)))
	acquire(t, f.s, permits(2, 8))
	grants := f.count("LeaseGrant")
	wantBusy(t, f.s, withoutQueue(permits(1, 8)))
	wantEqual(t, "leases for a refused request", f.count("LeaseGrant"), grants)
}

func TestPermitOvertakenAfterCount(t *testing.T) {
	for _, name := range []string{"queued", "not queued", "lost reply"} {
		t.Run(name, func(t *testing.T) {
			f, r := newFixture(t), permits(1, 2)
			r.TTL, r.Queue = 12*time.Hour, name != "not queued"
			var h driver.Hold
			f.inject("LeaseGrant", func(send func() error) error {
				if h = acquire(t, f.other, permits(2, 2)); name == "lost reply" {
					f.loseReply("Txn")
				}
				return send()
			})
			if name == "lost reply" {
				wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
			}
			if wantBusy(t, f.s, r); !r.Queue {
				wantEqual(t, "keys", f.keys(), 1)
				return
			}
			left := func(i int) time.Duration {
				return must(f.other.etcd.TimeToLive(t.Context(), f.entries("a")[i].Lease))(t)
			}
			wantEqual(t, "keys", f.keys(), 2)
			wantEqual(t, "the ticket has a short lease", left(1) < time.Minute, true)
			release(t, f.other, h)
			acquire(t, f.s, r)
			wantEqual(t, "the hold has a long lease", left(0) > 11*time.Hour, true)
		})
	}
}

func TestPermitWriteFaults(t *testing.T) {
	// onWrite lets the count that precedes the write pass.
	onWrite := func(t *testing.T) (*fixture, driver.Request) {
		f := newFixture(t)
		f.inject("Txn", func(send func() error) error { return send() })
		return f, permits(1, 1)
	}
	t.Run("lost reply", func(t *testing.T) {
		f, r := onWrite(t)
		f.loseReply("Txn")
		wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
		wantBusy(t, f.other, permits(1, 1))
		wantEqual(t, "token", acquire(t, f.s, r).Token, f.entries("a")[0].CreateRevision)
	})
	t.Run("late", func(t *testing.T) {
		f, r := onWrite(t)
		deliver := f.delay("Txn")
		wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
		must(f.s.Release(t.Context(), holdOf(r)))(t)
		deliver()
		wantEqual(t, "keys", f.keys(), 0)
	})
	t.Run("repeated behind a holder", func(t *testing.T) {
		f, r := onWrite(t)
		f.inject("Txn", func(send func() error) error {
			acquire(t, f.other, permits(1, 1))
			return errors.Join(send(), send())
		})
		wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
		wantEqual(t, "keys", f.keys(), 2)
	})
}

func TestWaitersForPermitsShareRequests(t *testing.T) {
	const waiters = 12
	f, client := newFixture(t), ownerid.NewClientID()
	watches, _ := f.countWatches()
	f.s.poll = time.Hour
	acquire(t, f.other, permits(1, 2))
	h := acquire(t, f.s, permits(1, 2))
	var rs []driver.Request
	var busy []*driver.Busy
	for range waiters {
		r := permits(1, 2)
		r.Owner, r.TTL = ownerid.New(client), longTTL
		rs, busy = append(rs, r), append(busy, wantBusy(t, f.s, r))
	}
	var largeReads atomic.Int32
	f.onKeys = func(n int) { largeReads.Add(int32(min(n/2, 1))) }
	woken := make(chan int, 100)
	for i, r := range rs {
		defer f.s.Watch(r, busy[i], func() { woken <- i })()
	}
	for i, r := range rs {
		release(t, f.s, h)
		wantEqual(t, "woken waiter", testutil.Receive(t, "a wake-up", woken), i)
		h = acquire(t, f.s, r)
	}
	wantEqual(t, "watches", watches.Load(), 1)
	wantEqual(t, "reads of more than one key", largeReads.Load(), 1)
	wantEqual(t, "groups", len(f.s.waiters.groups), 0)
}

func TestDistantWaiterWatchesNearbyTickets(t *testing.T) {
	f := newFixture(t)
	watches, events := f.countWatches()
	ahead := []driver.Hold{acquire(t, f.other, permits(1, 2)), acquire(t, f.other, permits(1, 2))}
	for range 8 {
		r := permits(1, 2)
		wantBusy(t, f.other, r)
		ahead = append(ahead, holdOf(r))
	}
	r := permits(1, 2)
	b := wantBusy(t, f.s, r)
	done := background(func() error { return f.s.Wait(t.Context(), r, b) })
	testutil.Eventually(t, "the watch has started", func() bool { return watches.Load() == 1 })

	// The two oldest holds stay, which the watch cannot see.
	for _, h := range ahead[2:9] {
		release(t, f.other, h)
	}
	check(t, testutil.Receive(t, "Wait", done))
	wantEqual(t, "at most three of the releases were reported", events.Load() <= 3, true)
	b = wantBusy(t, f.s, r)
	wantEqual(t, "position", b.Position, 2)
	done = background(func() error { return f.s.Wait(t.Context(), r, b) })
	release(t, f.other, ahead[0])
	release(t, f.other, ahead[1])
	check(t, testutil.Receive(t, "Wait", done))
	acquire(t, f.s, r)
}

func TestNearbyTicketsCannotAdmitWaiter(t *testing.T) {
	f, r := newFixture(t), permits(2, 4)
	acquire(t, f.other, permits(4, 4))
	tickets := []driver.Request{permits(3, 4), permits(1, 4), permits(3, 4)}
	for _, ticket := range tickets {
		wantBusy(t, f.other, ticket)
	}
	b := wantBusy(t, f.s, r) // watches a range that has its own key, but not the holder's
	for _, ticket := range tickets {
		release(t, f.other, holdOf(ticket))
	}
	check(t, testutil.Receive(t, "Wait", background(func() error { return f.s.Wait(t.Context(), r, b) })))
	wantBusy(t, f.s, r)
}

func TestWaitForPermitsSurvivesItsWatch(t *testing.T) {
	for _, fault := range []string{"failed", "silent"} {
		t.Run(fault, func(t *testing.T) {
			f, r := newFixture(t), permits(1, 1)
			h := acquire(t, f.other, permits(1, 1))
			b := wantBusy(t, f.s, r)
			f.s.poll = 50 * time.Millisecond
			f.onReply = func(reply any) {
				if w, ok := reply.(*pb.WatchResponse); ok && !w.Created {
					w.WatchId = -1
				}
			}
			if fault == "failed" {
				f.loseReply("Watch")
			}
			read := make(chan int, 1)
			f.onKeys = func(n int) {
				select {
				case read <- n:
				default:
				}
			}
			done := background(func() error { return f.s.Wait(t.Context(), r, b) })
			testutil.Eventually(t, "the first read", func() bool { return len(read)+len(done) > 0 })
			release(t, f.other, h)
			check(t, testutil.Receive(t, "Wait", done))
			acquire(t, f.s, r)
		})
	}
}

func TestAdmissionEndsWithItsKey(t *testing.T) {
	f, r := newFixture(t), permits(1, 1)
	h := acquire(t, f.other, permits(1, 1))
	b := wantBusy(t, f.s, r)
	release(t, f.other, h)
	check(t, f.s.Wait(t.Context(), r, b))

	// A duplicate of the write creates the key again, behind a new holder.
	e := f.entries("a")[0]
	check(t, f.other.Break(t.Context(), "a", e.Owner, e.token(), true))
	acquire(t, f.other, permits(1, 1))
	must(f.raw.Put(t.Context(), string(e.Key), string(e.Value), clientv3.WithLease(clientv3.LeaseID(e.Lease))))(t)
	wantBusy(t, f.s, r)
}

func TestViewKeepsKeyThatWasCreatedAgain(t *testing.T) {
	key := []byte("k")
	v := view{{KeyValue: &mvccpb.KeyValue{Key: key, CreateRevision: 7}}}
	wantEqual(t, "after an earlier deletion", len(v.without([]*mvccpb.KeyValue{{Key: key, ModRevision: 6}})), 1)
	wantEqual(t, "after a later deletion", len(v.without([]*mvccpb.KeyValue{{Key: key, ModRevision: 8}})), 0)
}

func TestPermitsStayWithinTheLimit(t *testing.T) {
	f := newFixture(t)
	c := storetest.Contention{Names: []string{"a"}, Rounds: testutil.Rounds(t, 10, 125), TTL: longTTL, Extend: true}
	c.PermitHolders(t, 6, 0, newClient(t, f.s), newClient(t, f.other))
	testutil.Eventually(t, "no key is left", func() bool { return f.keys() == 0 })
}
