package console_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func orderName(i int) string { return fmt.Sprint("order-", i) }

func (e *env) holdOrders(c *holdfast.Client, n int) {
	for i := range n {
		e.keep(c.Mutex(orderName(i), &holdfast.MutexOptions{TTL: time.Hour}).TryLock(e.Context()))
	}
}

// The gate searches for a sample of the locks, and the soak for each one.
func TestSearchAmong10000(t *testing.T) {
	const n = 10000
	inBubble(t, func(e *env) {
		e.holdOrders(e.client(""), n)
		e.start(console.Options{})
		searches := min(testutil.Rounds(t, 10, n), n)
		for i := range searches {
			name := orderName(i * (n - 1) / (searches - 1))
			e.get("/?q=" + name).shows("Waiters " + name + " mutex") // the first row
			e.get("/api/v1/locks?limit=1&q=" + name).lists(name)
		}
		first := e.get("/?q=order-1").shows("1–50 of 1,111 locks")
		e.get(first.link("?page=")).shows("51–100 of 1,111 locks")
		e.get("/?page=200").shows("9,951–10,000 of 10,000 locks", "order-9999").omits(`rel="next"`)
	})
}

// requests returns the number of requests to the store, by method, while the given number of
// visitors keep a page open.
func requests(t *testing.T, locks, visitors int, page func(visitor int) string) map[drivertest.Method]int {
	counts := make(map[drivertest.Method]int)
	inBubble(t, func(e *env) {
		e.holdOrders(e.client(""), locks)
		e.queue(orderName(0), "")
		e.network.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: time.Millisecond} })
		e.start(console.Options{})
		e.pass(100 * time.Millisecond)
		var wg sync.WaitGroup
		for i := range visitors {
			wg.Go(func() {
				time.Sleep(time.Duration(i/2) * refresh / 50) // in pairs, over half an interval
				for range 2 {
					if got := e.get(page(i)); got.Code != 200 {
						e.Errorf("%s has status %d", got.what, got.Code)
					}
					time.Sleep(refresh)
				}
			})
		}
		e.pass(2*refresh - 200*time.Millisecond)
		for _, call := range e.network.Calls() {
			counts[call.Method]++
		}
		wg.Wait()
	})
	return counts
}

func TestFiftyPagesCostWhatOneDoes(t *testing.T) {
	locks := testutil.Rounds(t, 51, 10000)
	same := func(target string) func(int) string { return func(int) string { return target } }
	for name, page := range map[string]func(int) string{
		"list":             func(i int) string { return fmt.Sprintf("/?page=%d&sort=-age", i) },
		"different locks":  func(i int) string { return "/lock?name=" + orderName(i+1) },
		"different names":  func(i int) string { return "/?q=" + orderName(i) },
		"search":           same("/?q=unlisted"),
		"lock with queue":  same("/lock?name=" + orderName(0)),
		"lock that's free": same("/lock?name=free"),
		"doctor":           same("/doctor"),
		"metrics":          same("/metrics"),
	} {
		one, fifty := requests(t, locks, 1, page), requests(t, locks, 50, page)
		refreshed := one[drivertest.Inspect] >= 2 || name == "metrics" // a scrape is not a visit
		if !refreshed || !maps.Equal(one, fifty) {
			t.Errorf("%s: one page cost %v, and fifty cost %v", name, one, fifty)
		}
	}
}

func TestLookupsAreLimited(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		for i := range 100 {
			e.get("/api/v1/locks?q=" + orderName(i))
		}
		if n := len(e.network.Calls(drivertest.Inspect)); n != 1+64 {
			e.Errorf("the list and 100 searches sent %d requests, want 65", n)
		}
		e.get("/lock?name=job").shows("too many different locks").omits("Nobody")
		e.get("/?q=job").shows("The exact name could not be looked up")
		e.pass(refresh)
		e.get("/lock?name=job").shows("Nobody holds this lock")

		e.get("/doctor")
		probes := len(e.network.Calls(drivertest.Try))
		e.pass(29 * time.Second)
		e.get("/api/v1/doctor").shows(`"check":"probe"`)
		during := len(e.network.Calls(drivertest.Try))
		e.pass(time.Second)
		e.get("/doctor")
		if after := len(e.network.Calls(drivertest.Try)); probes == 0 || during != probes || after != 2*probes {
			e.Errorf("test locks after 0, 29 and 30 s: %d, %d and %d", probes, during, after)
		}
	})
}

func TestSharedLookupOutlastsItsFirstVisitor(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		e.pass(0) // the list lacks the lock, so its page reads the queue
		e.hold("job", "")
		e.queue("job", "patient")
		e.network.Next(drivertest.Tickets, drivertest.Fault{After: time.Second})
		ctx, cancel := context.WithTimeout(e.Context(), time.Millisecond)
		defer cancel()
		e.do(authorized(request("GET", "/lock?name=job", nil)).WithContext(ctx)).shows("The queue could not be read")
		e.get("/lock?name=job").shows("1 patient")
		if n := len(e.network.Calls(drivertest.Tickets)); n != 1 {
			e.Errorf("the queue was read %d times", n)
		}
	})
}

func TestCloseStopsReading(t *testing.T) {
	inBubble(t, func(e *env) {
		locks := e.open(e.network, "")
		e.network.Partition(nil)
		e.startOn(locks, console.Options{})
		go e.get("/doctor")
		e.pass(time.Millisecond)
		e.network.Heal()
		began := time.Now()
		e.console.Close()
		if took := time.Since(began); took > 0 {
			e.Errorf("Close waited %v for the store", took)
		}
		e.pass(time.Minute)
		if n := len(e.network.Calls(drivertest.Inspect)); n != 1 {
			e.Errorf("the store was read %d times", n)
		}
		e.keep(locks.Mutex("job", nil).TryLock(e.Context()))
	})
}

func TestIdleConsoleReadsALargeStoreRarely(t *testing.T) {
	inBubble(t, func(e *env) {
		e.holdOrders(e.client(""), 3000)
		e.start(console.Options{})
		e.pass(time.Second)
		reads := func(target string) int {
			e.network.Forget()
			for range 8 {
				e.get(target).status(200).omits("store_up 0", `"stale":true`)
				e.pass(5 * time.Second)
			}
			return len(slices.DeleteFunc(e.network.Calls(drivertest.Inspect), func(c drivertest.Call) bool { return c.Name != "" }))
		}
		if n := reads("/metrics"); n != 1 {
			t.Errorf("read %d times in 40 s without a visitor, want 1", n)
		}
		e.hold("new", "")
		e.get("/api/v1/locks?q=ne").lists("new")
		if n := reads("/api/v1/locks?limit=1"); n != 20 {
			t.Errorf("read %d times in 40 s with a visitor, want 20", n)
		}
	})
}
