package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// A waiter is an owner that queues for a lock through the driver interface.
type waiter struct {
	e     *testEnv
	store *redisstore.Store
	driver.Request
	busy *driver.Busy // the result of the latest Try
}

const (
	ticketTTL = 30 * time.Second // the default TTL
	firstTerm = 5 * time.Second  // for which a release grants the lock
)

// slowClock keeps tickets and reservations from expiring during a test. They last at most five
// seconds, and nothing refreshes the ticket of a waiter that is not in Wait.
var slowClock = redistest.Spec{SlowClock: true}

// serverTime reads the server's clock.
func (e *testEnv) serverTime() time.Time {
	return time.UnixMicro(e.Do("EVAL", "local t = redis.call('TIME') return t[1] * 1000000 + t[2]", 0).(int64))
}

func (e *testEnv) newWaiter(store *redisstore.Store, ttl time.Duration) *waiter {
	owner := fmt.Sprint("00000000-0000-4000-8000-000000000000:", rand.Int64())
	return &waiter{e: e, store: store, Name: "k", Kind: driver.Mutex, Owner: owner, TTL: ttl, Queue: true}
}

func (w *waiter) try() driver.Grant {
	w.e.Helper()
	g, err := w.store.Try(w.e.Context(), w.Request)
	if w.busy, _ = err.(*driver.Busy); err != nil && w.busy == nil {
		w.e.Fatal(err)
	}
	return g
}

func (w *waiter) acquire() driver.Grant {
	w.e.Helper()
	g := w.try()
	if w.busy != nil {
		w.e.Fatalf("Try = %+v, want a grant", *w.busy)
	}
	return g
}

func (w *waiter) wait() {
	w.e.Helper()
	ctx, cancel := context.WithTimeout(w.e.Context(), waitTimeout)
	defer cancel()
	w.e.noError(nil, w.store.Wait(ctx, w.Request, w.busy))
}

// enqueue returns once the server knows that the ticket's client is subscribed.
func (w *waiter) enqueue() *waiter {
	w.e.Helper()
	if w.enqueueOrAcquire(); w.busy == nil {
		w.e.Fatal("the waiter got the lock, want a ticket")
	}
	return w
}

// enqueueOrAcquire is like enqueue for a waiter whose obstacle may have expired already.
func (w *waiter) enqueueOrAcquire() *waiter {
	w.e.Helper()
	for w.try(); w.busy != nil && w.busy.Seen == nil; w.try() {
		w.wait()
	}
	return w
}

func (e *testEnv) queueKey(name string) string { return e.slotPrefix(name) + ":hf:queue" }

// tickets returns the texts of the tickets for a lock, in order.
func (e *testEnv) tickets(name string) (texts []string) {
	for pair := range slices.Chunk(e.Do("ZRANGE", e.queueKey(name), 0, -1).([]any), 2) {
		texts = append(texts, pair[0].(string))
	}
	return texts
}

func (e *testEnv) hasSubscribedTicket(name string) bool {
	return strings.Contains(fmt.Sprint(e.tickets(name)), " sg")
}

// waitMembers waits until n clients that take tickets are subscribed to the lock "k".
func (e *testEnv) waitMembers(n int64) {
	e.Helper()
	testutil.Eventually(e, fmt.Sprint(n, " clients are subscribed"), func() bool {
		return e.Do("PUBSUB", "NUMSUB", e.queueKey("k")).([]any)[1] == n
	})
}

// A grant to a queued client costs one request and one message, and the same commands
// however many clients wait behind it.
func TestQueueCostPerGrant(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		holder := e.newWaiter(e.newStore(), ticketTTL)
		testhook.PauseRegistry(holder.store)
		g := holder.acquire()
		var waiters []*waiter
		for range 20 {
			w := e.newWaiter(e.newStore(), ticketTTL)
			testhook.PauseRefreshes(w.store)
			w.Floor = g.Last
			waiters = append(waiters, w.enqueue())
		}
		m := e.Monitor()
		for i, w := range waiters {
			g.Hold.Proof = nil // gives no turn
			e.noError(holder.store.Release(e.Context(), g.Hold))
			if e.owner("k") != w.Owner {
				e.Fatalf("ticket %d does not hold the lock", i)
			}
			var requests, messages, commands int
			for _, c := range m.Commands() {
				switch line := strings.Join(c.Args, " "); {
				case !strings.Contains(line, e.key("k")):
				case c.From == "lua" && c.Args[0] == "PUBLISH":
					messages++
				case c.From == "lua":
					commands++
				case strings.HasPrefix(line, "eval"):
					requests++
				}
			}
			if requests != 1 || messages != 1 || commands > 12 {
				e.Fatalf("grant %d took %d requests, %d messages and %d commands; want 1, 1 and at most 12", i, requests, messages, commands)
			}
			g.Hold.Owner, g.Hold.NotAfter = w.Owner, time.Now() // Without NotAfter, it would be a detached hold.
		}
		if e.pttl(e.queueKey("k")) != -2 {
			e.Error("the queue has outlived its last ticket")
		}
	})
}

// A waiter gets the lock although none of its requests reach the server any more. It counts on
// no more than the reservation, from its last request.
func TestHandoffNeedsNoRequest(t *testing.T) {
	// The test is not parallel, because the client trusts a notification only for the reservation.
	e := newFaultEnv(t, faultConfig{spec: slowClock})
	testhook.PauseRefreshes(e.store)
	l := e.lock(e.other, "k", longTTL)
	w := e.newWaiter(e.store, firstTerm).enqueue()
	queued := time.Now()
	e.link.HoldRequests()
	e.unlock(l)
	w.wait()
	w.Handoff = true
	if v := w.acquire().Validity; v.TTL != firstTerm || v.Sent.After(queued) {
		t.Errorf("Validity = %+v, want %v from before %v", v, firstTerm, queued)
	}
}

// A notification that arrives after a later request must not count from that request.
func TestLateGrantNotification(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{spec: slowClock})
	l := e.lock(e.other, "k", longTTL)
	w := e.newWaiter(e.store, firstTerm).enqueue() // With a longer TTL, it would ask the server anyway.
	e.holdMessages()
	e.unlock(l)
	e.Do("DEL", e.key("k")) // the hold expires
	e.tryLock(e.other, "k")
	w.try()
	e.link.Resume()
	w.wait()
	w.Handoff = true
	if g := w.try(); w.busy == nil {
		t.Fatalf("Try = %+v while another client holds the lock", g)
	}
}

// A waiter that was paused must not use a grant that an operator has removed meanwhile.
func TestOldGrantNotification(t *testing.T) {
	// A holder with a long TTL releases through the script's general path.
	for _, ttl := range []time.Duration{ticketTTL, time.Hour} {
		t.Run(ttl.String(), func(t *testing.T) {
			onNewServer(t, redistest.Spec{Clock: true, SlowClock: true}, func(e *testEnv) {
				other := e.open("peers=none")
				l := e.lock(other, "k", &holdfast.MutexOptions{TTL: ttl})
				// With a longer TTL, the waiter would ask the server anyway.
				w := e.newWaiter(e.newStore(), firstTerm).enqueue()
				e.Skew(-firstTerm / 3) // the notification then seems that old
				e.unlock(l)
				if w.wait(); e.owner("k") != w.Owner {
					e.Fatal("the ticket does not hold the lock")
				}
				e.Do("DEL", e.key("k"))
				e.tryLock(other, "k")
				w.Handoff = true
				if g := w.try(); w.busy == nil {
					e.Fatalf("Try = %+v while another client holds the lock", g)
				}
			})
		})
	}
}

// A short hold can expire before the next refresh, so the next live waiter must hear of it.
func TestShortHoldIsAnnounced(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		l, dead := e.lock(e.open("peers=none"), "k", nil), e.newStore()
		e.newWaiter(e.newStore(), time.Second).enqueue()
		e.newWaiter(dead, ticketTTL).enqueue()
		last := e.newWaiter(e.newStore(), ticketTTL).enqueue()
		e.noError(nil, dead.Close(e.Context()))
		e.waitMembers(2)
		m := e.Monitor()
		e.unlock(l)
		if !slices.ContainsFunc(m.Commands(), func(c redistest.Command) bool { return slices.Contains(c.Args, last.Owner+" try 0") }) {
			e.Error("the waiter behind a dead one was not notified")
		}
	})
}

// A release grants a reservation, but leaves other cases to the ticket's own request.
func TestWhichTicketsAreGranted(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, slowClock)
	for _, c := range []struct {
		params  string
		ttl     time.Duration
		granted bool
	}{
		{"peers=none", ticketTTL, true},
		{"peers=none", 4 * time.Second, true},
		{"peers=none", time.Hour, true},
		{"peers=none&replicas=1", ticketTTL, false},
		{"peers=none&token_ttl=24h", ticketTTL, false},
	} {
		e := newEnv(t, server, redisstore.HashLayout)
		holder := e.open("peers=none")
		l := e.lock(holder, "k", nil)
		_, store := openStore(t, e.url(e.Addr(), c.params), *longTimeout)
		w := e.newWaiter(store, c.ttl).enqueue()
		released := time.Now()
		e.unlock(l)
		if granted := e.owner("k") == w.Owner; granted != c.granted {
			t.Errorf("%+v: granted = %t", c, granted)
		} else if granted {
			e.checkGrantedFor(min(c.ttl, firstTerm), released)
		}
		if _, err := holder.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("%+v: TryLock: %v, want ErrHeld", c, err)
		}
	}
}

// A disconnected client's ticket is skipped at once, and returns to the front.
func TestDisconnectedTicketIsSkipped(t *testing.T) {
	// The test is not parallel, because the client reclaims a place only during its ticket's life.
	e := newFaultEnv(t, faultConfig{spec: slowClock})
	l := e.lock(e.other, "k", nil)
	first, store := e.newWaiter(e.store, ticketTTL).enqueue(), e.newStore()
	second := e.newWaiter(store, ticketTTL).enqueue()
	e.newWaiter(store, ticketTTL).enqueue()
	first.try() // Its life starts again.
	e.link.HoldRequests(subscribeCommand)
	e.link.Reset()
	e.waitMembers(1)
	e.unlock(l)
	if e.owner("k") != second.Owner {
		t.Fatal("the second ticket does not hold the lock")
	}
	testutil.Eventually(e, "the client has reconnected", func() bool { return e.store.Ping(t.Context()) == nil })
	if first.try(); first.busy.Position != 1 {
		t.Errorf("Position = %d, want 1", first.busy.Position)
	}
}

// Disconnected fair tickets keep their places, but all within the same few seconds.
func TestDisconnectedFairTickets(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		l, store := e.lock(e.open(), "k", longTTL), e.newStore()
		for range 3 {
			w := e.newWaiter(store, time.Hour)
			w.Fair = true
			w.enqueue()
		}
		e.noError(nil, store.Close(e.Context()))
		e.waitMembers(0)
		e.unlock(l)
		tickets := e.tickets("k")
		limit := fmt.Sprint(e.serverTime().Add(4 * time.Second).UnixMilli())
		if len(tickets) != 3 || slices.Max(tickets) > limit {
			e.Errorf("tickets = %q, want three that expire before %s", tickets, limit)
		}
	})
}

// A subscriber without a ticket eventually hears a release and finds the lock free.
func TestUnqueuedWaitersGetTurns(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		if e.layout == redisstore.HashLayout { // in the string layout, they may poll
			ce := clusterEnv{testEnv: e}
			defer ce.receiveUntil(ce.subscribe(e.Server, (*redis.Client).Subscribe, "k"), "0")
		}
		store := e.newStore()
		g := e.newWaiter(store, ticketTTL).acquire()
		testutil.Eventually(e, "a release leaves the lock free", func() bool {
			next := e.newWaiter(store, ticketTTL).enqueue()
			e.noError(store.Release(e.Context(), g.Hold))
			free := e.owner("k") == ""
			g = next.acquire()
			return free
		})
	})
}

// Without the sorted-set commands, only fair calls are refused.
func TestQueueDenied(t *testing.T) {
	onNewServer(t, redistest.Spec{ACL: []string{"app on >x ~* &* +@all -zadd"}}, func(e *testEnv) {
		l, c := e.lock(e.open(), "k", longTTL), e.openAt("app:x@"+e.Addr())
		_, err := c.Mutex("k", &holdfast.MutexOptions{Fair: true}).Lock(waitContext(e))
		if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "needs ZADD") {
			e.Errorf("fair Lock: %v, want ErrRefused with a remedy", err)
		}
		got := async(func() error { return c.Do(waitContext(e), "k", noop) })
		e.waitSubscribed(e.channel("k"))
		e.unlock(l)
		e.noError(nil, <-got)
	})
}

// The refresh finds a grant whose notification was lost.
func TestLostGrantNotification(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{spec: slowClock})
	l := e.lock(e.other, "k", longTTL)
	w := e.newWaiter(e.store, 5*time.Second).enqueue()
	e.holdMessages()
	e.unlock(l)
	e.link.ClearHistory()
	w.wait()
	// The silent subscription would end the wait too, but only after ten refreshes. A busy
	// machine sends fewer of them, not more.
	if n := len(e.link.Requests(w.Owner)); n > 4 {
		t.Errorf("the owner was woken only after %d refreshes", n)
	}
	if e.owner("k") != w.Owner {
		t.Error("the hold has expired before its owner was woken")
	}
	w.acquire()
}

// watchNames makes one store wait for n held locks until it is closed.
func (e *testEnv) watchNames(store *redisstore.Store, n int, ttl time.Duration) {
	for i := range n {
		w := e.newWaiter(store, ttl)
		w.Name = fmt.Sprint("k", i)
		e.putLock(w.Name, holdfastOwner, time.Hour)
		store.Watch(w.Request, w.enqueue().busy, func() {})
	}
}

// The test is not parallel, because it measures the whole process.
func TestMemoryPerAwaitedName(t *testing.T) {
	const names = 300
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	e.prefix = e.prefix[18:] // a usual length
	store := e.newStore()
	// The buffers of a request in flight are not memory that a waiter keeps.
	testhook.PauseRegistry(store)
	testhook.PauseRefreshes(store)
	e.watchNames(store, 1, ticketTTL)
	before, goroutines := liveHeap(), runtime.NumGoroutine()
	e.watchNames(store, names, ticketTTL)
	size, added := (liveHeap()-before)/names, runtime.NumGoroutine()-goroutines
	t.Logf("%d bytes per name, %d goroutines in all", size, added)
	if size > 1900 || added > 5 {
		t.Error("want at most 1900 bytes and no goroutine per name")
	}
}

// holdMessages delays the data on the pub/sub connection until the link is resumed.
func (e *faultEnv) holdMessages() {
	e.link.HoldReplies(subscribeCommand)
	testhook.Subscribe(e.store, "trigger")
	e.waitSubscribed(e.channel("trigger"))
}
