package integration

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// In these tests, a waiter that does not call Wait stands for a frozen one: its client stays
// subscribed, and does not refresh its ticket.

// checkGrantedFor checks that the lock "k" was granted for exactly life, after the given time.
func (e *testEnv) checkGrantedFor(life time.Duration, after time.Time) {
	e.Helper()
	left := time.Duration(e.pttl(e.key("k"))) * time.Millisecond
	if left > life || left < life-time.Since(after)-2*time.Millisecond {
		e.Errorf("the hold has %v left, want %v from the release", left, life)
	}
}

// setTicket gives ticket i of "k" a life, and the time that it has left.
func (e *testEnv) setTicket(i int, life, left time.Duration) {
	old := e.Do("ZRANGE", e.queueKey("k"), 2*i, 2*i, "WITHSCORES").([]any)
	rest := strings.SplitN(old[0].(string), " ", 3)[2]
	e.Do("ZADD", e.queueKey("k"), old[1], fmt.Sprint(e.serverTime().Add(left).UnixMilli(), " ", life.Milliseconds(), " ", rest))
	e.Do("ZREM", e.queueKey("k"), old[0])
}

// soleWaiter returns a waiter that needs the lock "k" to itself.
func (e *testEnv) soleWaiter(kind driver.Kind, store *redisstore.Store, ttl time.Duration) *waiter {
	if kind == driver.Permit {
		return e.newPermitWaiter(store, 1, 1, ttl)
	}
	return e.newWaiterAs(kind, store, ttl)
}

func TestTicketLastsSecondsWhateverTheTTL(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		e.lock(e.open(), "k", longTTL)
		store := e.newStore()
		for i, ttl := range []time.Duration{time.Hour, time.Second, ticketTTL} {
			before := e.serverTime().Truncate(time.Millisecond)
			e.newWaiter(store, ttl).enqueue()
			ms, _ := strconv.ParseInt(strings.Fields(e.tickets("k")[i])[0], 10, 64)
			if expiry := time.UnixMilli(ms); expiry.Sub(before) < 3*time.Second || expiry.Sub(e.serverTime()) > firstTerm {
				e.Errorf("TTL %v: the ticket lasts for %v, want 3 to 5 s", ttl, expiry.Sub(e.serverTime()))
			}
		}
	})
}

// A waiter of v0.2.0 states its whole TTL, and counts on it even if it is cut off.
func TestReleaseGrantsTheStatedLife(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		for _, kind := range []driver.Kind{driver.Mutex, driver.Permit} {
			// The holder's TTL selects the script's usual or general path.
			for _, holderTTL := range []time.Duration{ticketTTL, time.Hour} {
				for _, life := range []time.Duration{firstTerm, ticketTTL} {
					store := e.newStore()
					g := e.soleWaiter(kind, store, holderTTL).acquire()
					w := e.soleWaiter(kind, store, ticketTTL).enqueue()
					e.setTicket(0, life, life/2+2*time.Second)
					released := time.Now()
					e.noError(store.Release(e.Context(), g.Hold))
					e.checkGrantedFor(life, released)
					e.release(w)
				}
			}
		}
	})
}

// If an expiry granted the next ticket a reservation, the delays of failed waiters would add up.
func TestExpiryOnlyReservesPermits(t *testing.T) {
	onNewServer(t, slowClock, func(e *testEnv) {
		store := e.newStore()
		holder := e.newPermitWaiter(store, 1, 1, time.Minute)
		holder.acquire()
		frozen := e.newPermitWaiter(store, 1, 1, ticketTTL).enqueue()
		e.setTicket(0, ticketTTL, 10*time.Second)
		e.advance(2*time.Minute, holder)
		e.newPermitWaiter(store, 1, 1, ticketTTL).try()
		if left := e.pttl(e.permitRecord(frozen)); left <= 0 || left > 10_000 {
			e.Errorf("the permit is kept for %d ms, want no longer than its ticket", left)
		}
	})
}

// No message tells a waiter that the one before it has failed. Its refresh must.
func TestRefreshFindsFailedWaiter(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testEnv, *redisstore.Store) (live *waiter){
		"reader behind a writer": func(e *testEnv, store *redisstore.Store) *waiter {
			e.newWaiterAs(driver.Read, store, time.Hour).acquire()
			e.newWaiterAs(driver.Write, store, time.Hour).enqueue()
			return e.newWaiterAs(driver.Read, store, time.Hour).enqueueOrAcquire()
		},
		"one permit behind two": func(e *testEnv, store *redisstore.Store) *waiter {
			e.newPermitWaiter(store, 1, 2, time.Hour).acquire()
			e.newPermitWaiter(store, 2, 2, time.Hour).enqueue()
			return e.newPermitWaiter(store, 1, 2, time.Hour).enqueueOrAcquire()
		},
		"permit granted beside a long hold": func(e *testEnv, store *redisstore.Store) *waiter {
			e.newPermitWaiter(store, 1, 2, time.Hour).acquire()
			holder := e.newPermitWaiter(store, 1, 2, time.Hour)
			holder.acquire()
			e.newPermitWaiter(store, 1, 2, time.Hour).enqueue()
			live := e.newPermitWaiter(store, 1, 2, time.Hour).enqueue()
			e.release(holder)
			return live
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
			live := start(e, e.newStore())
			for tries := 1; live.busy != nil; tries++ {
				if tries > 3 {
					t.Fatal("the waiter polls")
				}
				live.wait()
				live.try()
			}
		})
	}
}

// A client's refreshes cost one request per second, whatever it waits for.
func TestOneRefreshPerSecond(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	m, store := e.Monitor(), e.newStore()
	start := time.Now() // Any later moment may have a batch in flight.
	var waiters []*waiter
	for i := range 8 {
		kind := []driver.Kind{driver.Mutex, driver.Read, driver.Write, driver.Permit}[i%4]
		holder, w := e.soleWaiter(kind, store, time.Hour), e.soleWaiter(kind, store, []time.Duration{time.Second, time.Hour}[i/4])
		if kind == driver.Read {
			holder.Kind = driver.Write
		}
		holder.Name, w.Name = fmt.Sprint(i), fmt.Sprint(i)
		holder.acquire()
		waiters = append(waiters, w.enqueue())
	}
	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for _, w := range waiters {
		w.try()
		waiting.Go(func() {
			for store.Wait(ctx, w.Request, w.busy) == nil {
				if time.Since(start) < task.Timeout { // Later, a refresh may have timed out.
					t.Errorf("the waiter for a %v was woken", w.Kind)
				}
				_, _ = store.Try(ctx, w.Request) // The ticket is refreshed again only after a request.
			}
		})
	}
	batches, complete := 0, 0
	testutil.Eventually(t, "two requests have refreshed all tickets", func() bool {
		for _, c := range m.Commands() {
			if strings.HasPrefix(c.Args[0], "eval") && strings.HasSuffix(c.Args[min(4, len(c.Args)-1)], ":hf:queue") {
				if c.Args[0] == "evalsha" { // eval repeats one for which the server had no script
					batches++
				}
				if c.Args[0] == "evalsha" && c.Args[2] == "16" {
					complete++
				}
			}
		}
		return complete >= 2
	})
	if took := time.Since(start); batches > int(took/time.Second) {
		t.Errorf("%d requests in %v", batches, took)
	}
}

// A waiter that gives up must not leave a ticket for the next release to grant.
func TestTicketIsWithdrawnOnAFullServer(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		store := e.newStore()
		for _, kind := range []driver.Kind{driver.Mutex, driver.Permit} {
			holder := e.soleWaiter(kind, store, time.Hour)
			holder.acquire()
			w := e.soleWaiter(kind, store, time.Hour).enqueue()
			e.Do("CONFIG", "SET", "maxmemory", 1)
			if e.release(w); len(e.tickets("k")) > 0 {
				e.Errorf("the ticket for a %v is still there", kind)
			}
			e.Do("CONFIG", "SET", "maxmemory", 0)
			e.release(holder)
		}
	})
}
