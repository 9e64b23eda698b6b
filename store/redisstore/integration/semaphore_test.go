package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// newPermitWaiter returns a waiter for some permits of the semaphore "k".
func (e *testEnv) newPermitWaiter(store *redisstore.Store, permits, limit int, ttl time.Duration) *waiter {
	w := e.newWaiterAs(driver.Permit, store, ttl)
	w.Permits, w.Capacity = permits, limit
	return w
}

func (e *testEnv) release(w *waiter) {
	e.Helper()
	e.noError(w.store.Release(e.Context(), driver.Hold{Name: w.Name, Kind: w.Kind, Owner: w.Owner}))
}

func (e *testEnv) permitRecord(w *waiter) string {
	return e.slotPrefix(w.Name) + ":hf:permit:" + w.Owner
}

// advance moves the clock of the semaphore "k" forward, and expires the given holds' records.
func (e *testEnv) advance(d time.Duration, expired ...*waiter) {
	e.Do("PEXPIRE", e.key("k"), e.pttl(e.key("k"))-d.Milliseconds())
	for _, w := range expired {
		e.Do("DEL", e.permitRecord(w))
	}
}

// checkPermits checks that a semaphore has exactly the given holds, counts their permits, and
// expires with the last.
func (e *testEnv) checkPermits(name string, holds ...driver.Request) {
	e.Helper()
	var want, got []string
	var longest time.Duration
	used := 0
	for _, r := range holds {
		want, longest, used = append(want, fmt.Sprint(r.Owner, " ", r.Permits)), max(longest, r.TTL), used+r.Permits
	}
	for _, member := range e.Do("ZRANGE", e.key(name), 1, -1).([]any) {
		got = append(got, member.(string))
	}
	slices.Sort(want)
	if slices.Sort(got); !slices.Equal(got, want) {
		e.Fatalf("%s has the holds %q, want %q", name, got, want)
	}
	if len(holds) > 0 {
		e.checkTTL(e.key(name), longest)
		if score := fmt.Sprint(e.Do("ZSCORE", e.key(name), fmt.Sprint("semaphore:", holds[0].Capacity))); score != fmt.Sprint(-used) {
			e.Errorf("%s counts %s permits, want %d", name, score, -used)
		}
	}
}

// checkSemaphoreUse lets several clients acquire different numbers of permits and cancel at once.
func checkSemaphoreUse(t *testing.T, clients ...*holdfast.Client) {
	c := storetest.Contention{Names: []string{"busy"}, Rounds: testutil.Rounds(t, 15, 40), TTL: 30 * time.Second, Wait: waitTimeout}
	c.PermitHolders(t, 5, 0, clients...)
}

func TestSemaphoreUnderContention(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		checkSemaphoreUse(e.T, e.open(), e.open(), e.open("token_ttl=1h")) // the last gets reservations
		testutil.Eventually(e, "the canceled calls are withdrawn", func() bool {
			return e.Do("EXISTS", e.key("busy"), e.queueKey("busy")) == int64(0)
		})
		e.checkNoLockKeys()
	})
}

func TestSemaphoreWithMutexPermissions(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		e.prefix = "app:"
		perms := map[redisstore.Layout]aclProfile{redisstore.HashLayout: hashProfile, redisstore.StringLayout: stringProfile}[e.layout].permissions(e)
		a, b := e.openAs(perms), e.openAs(perms)
		checkSemaphoreUse(e.T, a, b)
		for _, now := range []bool{true, false} {
			l, err := a.Semaphore("k", 1, nil).Acquire(waitContext(e), 1)
			if err != nil {
				e.Fatal(err)
			}
			e.noError(nil, l.Extend(e.Context(), time.Hour))
			e.noError(nil, b.Revoke(e.Context(), e.holder(b, "k"), &holdfast.RevokeOptions{Now: now}))
		}
		e.checkNothingDenied()
	})
}

// A refused command must neither leave a key without a TTL nor free another client's permits.
func TestSemaphoreWithMissingPermissions(t *testing.T) {
	e := newACLEnv(t)
	store := e.newStore()
	for _, perm := range []string{"+zadd", "+zrange", "+pexpire", "+set"} {
		c := e.openAs(slices.DeleteFunc(hashProfile.permissions(t), func(p string) bool { return p == perm }))
		s := c.Semaphore(perm, 2, &holdfast.SemaphoreOptions{TTL: time.Hour})
		if _, err := s.TryAcquire(t.Context(), 1); !errors.Is(err, holdfast.ErrRefused) || e.pttl(e.key(perm)) != -2 {
			t.Errorf("without %s: %v and a TTL of %d, want ErrRefused and no key", perm, err, e.pttl(e.key(perm)))
		}
		holder := e.newPermitWaiter(store, 1, 2, 10*time.Minute)
		holder.Name = perm
		holder.acquire()
		if _, err := s.TryAcquire(t.Context(), 1); !errors.Is(err, holdfast.ErrRefused) {
			t.Errorf("without %s beside a holder: %v, want ErrRefused", perm, err)
		}
		if h := e.inspect(store, perm); h.Owner != holder.Owner || h.Left < 9*time.Minute {
			t.Errorf("without %s, the other hold has become %+v", perm, h)
		}
	}
}

// Only the key's TTL measures time, so holds keep their remaining time on a server with another clock.
func TestSemaphoreMovesToAnotherClock(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, adjustableClock), redisstore.HashLayout)
	store := e.newStore()
	short, long := e.newPermitWaiter(store, 1, 2, 10*time.Minute), e.newPermitWaiter(store, 1, 2, time.Hour)
	short.acquire()
	long.acquire()
	var restores [][]any
	for _, key := range []string{e.key("k"), e.permitRecord(short), e.permitRecord(long)} {
		restores = append(restores, []any{"RESTORE", key, e.pttl(key), e.Do("DUMP", key), "REPLACE"})
	}
	e.Skew(30 * time.Minute)
	for _, restore := range restores { // as MIGRATE does
		e.Do(restore...)
	}
	w := e.newPermitWaiter(e.newStore(), 1, 2, time.Hour)
	if w.try(); w.busy == nil || w.busy.Owner != short.Owner || w.busy.Left < 9*time.Minute {
		t.Fatalf("Try = %+v, want Busy for ten minutes", w.busy)
	}
}

func TestExpiredPermitsReturn(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		store := e.newStore()
		var holders []*waiter
		for i, ttl := range []time.Duration{10 * time.Minute, 20 * time.Minute, time.Hour} {
			holders = append(holders, e.newPermitWaiter(store, i+1, 6, ttl))
			holders[i].acquire()
		}
		e.advance(30*time.Minute, holders[:2]...)
		holders[2].TTL -= 30 * time.Minute
		next := e.newPermitWaiter(store, 3, 6, 10*time.Minute)
		next.acquire()
		e.checkPermits("k", holders[2].Request, next.Request)

		// The limit ends with the last live hold.
		e.advance(20*time.Minute, next)
		e.release(holders[2])
		e.checkNoLockKeys()
	})
}

// A record may be evicted, or expire just before its member.
func TestPermitsWithoutRecordAreCountedOnce(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		w := e.newPermitWaiter(e.newStore(), 2, 5, time.Hour)
		first := w.acquire()
		e.Do("DEL", e.permitRecord(w))
		e.checkIncreasing(first.Last, w.acquire().Last)
		e.checkPermits("k", w.Request)
	})
}

// A late copy of its request must not give a revoked owner a ticket, and with it a new hold.
func TestRevokedPermitsAreNotGrantedAgain(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		store := e.newStore()
		w := e.newPermitWaiter(store, 1, 5, time.Hour)
		w.acquire()
		e.revoke(store, e.inspect(store, "k"), false)
		for range 2 {
			if w.try(); w.busy == nil {
				e.Fatal("the revoked owner was granted a permit")
			}
		}
		if !e.inspect(store, "k").Revoked || len(e.tickets("k")) > 0 {
			e.Errorf("the hold is %+v, and the queue %q", e.inspect(store, "k"), e.tickets("k"))
		}
	})
}

// The first waiter learns of a new hold that may expire before its next refresh.
func TestWaiterLearnsOfShortPermits(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store := e.newStore()
	holder := e.newPermitWaiter(store, 1, 1, time.Hour)
	holder.acquire()
	e.newPermitWaiter(store, 1, 1, time.Second).enqueue()
	patient := e.newPermitWaiter(store, 1, 1, time.Hour).enqueue()
	m := e.Monitor()
	e.release(holder)
	if got := ticketMessages(m.Commands()); !slices.Contains(got, patient.Owner+" try 0") {
		t.Errorf("the messages are %q, want one for %s", got, patient.Owner)
	}
}

// A waiter of v0.2.0, which refreshes its ticket rarely, learns that the ticket of a killed one
// before it is about to expire.
func TestWaiterLearnsOfDeadPermitTicket(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store, doomed := e.newStore(), e.newStore()
	leaving := e.newPermitWaiter(store, 1, 2, time.Hour)
	leaving.acquire()
	e.newPermitWaiter(store, 1, 2, time.Hour).acquire()
	e.newPermitWaiter(doomed, 2, 2, time.Hour).enqueue()
	next := e.newPermitWaiter(store, 1, 2, time.Hour).enqueue()
	e.setTicket(1, ticketTTL, ticketTTL-time.Second)
	e.noError(nil, doomed.Close(t.Context()))
	e.waitMembers(1)
	m := e.Monitor()
	e.release(leaving)
	if got := ticketMessages(m.Commands()); !slices.Equal(got, []string{next.Owner + " try 0"}) {
		t.Errorf("the messages are %q, want one for %s", got, next.Owner)
	}
}

// If a semaphore's holds expire, a client that takes no tickets may lock the name. The next
// release must not hand that mutex to a ticket for permits.
func TestMutexIsNotHandedToPermitTicket(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		store := e.newStore()
		e.newPermitWaiter(store, 1, 1, time.Hour).acquire()
		w := e.newPermitWaiter(store, 1, 1, ticketTTL).enqueue()
		e.Do("DEL", e.key("k"))
		e.putLock("k", holdfastOwner, time.Hour)
		e.noError(store.Release(e.Context(), driver.Hold{Name: "k", Kind: driver.Mutex, Owner: holdfastOwner}))
		if owner := e.owner("k"); owner != "" {
			e.Fatalf("%s holds the mutex", owner)
		}
		w.wait()
		w.acquire()
		e.checkPermits("k", w.Request)
	})
}

func TestSemaphoreLeavesOtherKeysAlone(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		c := e.open()
		for name, command := range map[string]string{
			"redisson": "SET KEY 5", "hash": "HSET KEY a 1 b 2", "list": "RPUSH KEY a",
			"zset": "ZADD KEY 1 a 2 b", "no-ttl": "ZADD KEY -1 semaphore:2 5 a",
		} {
			e.Do(commandArgs(command, e.key(name))...)
			e.checkUnchanged(name, func() {
				if _, err := c.Semaphore(name, 2, nil).Acquire(waitContext(e), 1); !errors.Is(err, holdfast.ErrKind) || strings.Contains(err.Error(), "layout") {
					e.Errorf("%s: %v, want ErrKind without a remark on layouts", name, err)
				}
			})
		}
	})
}

// The keys are the same in both layouts, and no client of the string layout can take the name.
func TestSemaphoreAcrossLayouts(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	other := *e
	other.layout = redisstore.StringLayout
	a, b := e.newPermitWaiter(e.newStore(), 1, 2, time.Hour), other.newPermitWaiter(other.newStore(), 1, 2, time.Hour)
	a.acquire()
	b.acquire()
	if reply := e.Do("SET", e.key("k"), "x", "NX", "PX", 1000); reply != nil {
		t.Errorf("SET NX = %v", reply)
	}
	e.checkPermits("k", a.Request, b.Request)
}

// A request that finds an expired hold serves the only ticket, and must then start a new queue.
func TestRequestThatEmptiesTheQueueJoinsIt(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		store := e.newStore()
		e.newPermitWaiter(store, 1, 2, time.Hour).acquire()
		holder := e.newPermitWaiter(store, 1, 2, time.Minute)
		holder.acquire()
		e.newPermitWaiter(store, 1, 2, ticketTTL).enqueue()
		e.advance(2*time.Minute, holder)
		last := e.newPermitWaiter(store, 1, 2, ticketTTL)
		if last.try(); last.busy == nil || last.busy.Position != 1 {
			e.Errorf("Try = %+v, want the first place in the queue", last.busy)
		}
	})
}

// TestRenewalThatChangesNothingOnAFullServer covers the renewals after an extension, and the
// check after a notification, whose TTL is 0.
func TestRenewalThatChangesNothingOnAFullServer(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	store := e.newStore()
	var holds []driver.Hold
	for _, kind := range []driver.Kind{driver.Mutex, driver.Read, driver.Write, driver.Permit} {
		r := driver.Request{Name: kind.String(), Kind: kind, Owner: holdfastOwner, TTL: time.Hour}
		if kind == driver.Permit {
			r.Permits, r.Capacity = 1, 2
		}
		g, err := store.Try(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		for _, g.Hold.TTL = range []time.Duration{0, time.Minute} {
			holds = append(holds, g.Hold)
		}
	}
	e.Do("CONFIG", "SET", "maxmemory", 1)
	store.Renew(t.Context(), holds, func(i int, v driver.Validity, err error) {
		if err != nil || v.TTL < time.Minute {
			t.Errorf("renewing %s for %v: %+v, %v", holds[i].Kind, holds[i].TTL, v, err)
		}
	})
}
