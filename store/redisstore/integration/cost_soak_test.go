//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestRenewalCost checks that 10,000 holds are renewed in batches of 500, with few
// goroutines and connections.
func TestRenewalCost(t *testing.T) { // not parallel: it counts goroutines
	const holds, batch, sample = 10_000, 500, 500
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := e.open("timeout=30s") // timeouts would cause extra connections
	e.unlock(e.lock(locks, "warm up", nil))
	goroutines, connections := runtime.NumGoroutine(), e.Clients()
	start := time.Now()
	e.lockMany(locks, "sample:", sample, time.Hour)
	// On a slow machine, the TTL must still exceed the time to acquire all locks.
	ttl := max(15*time.Second, 2*holds/sample*time.Since(start))
	e.waitSubscribed(e.clientChannel("sample:0")) // The client then checks its holds once.
	leases := e.lockMany(locks, "job:", holds, ttl)

	e.ResetCommands()
	start = time.Now()
	maxGoroutines, maxConns, trips, renewed := 0, 0, 0, 0
	for renewed < 2*holds && leases[0].Check() == nil {
		time.Sleep(50 * time.Millisecond)
		maxGoroutines, maxConns = max(maxGoroutines, runtime.NumGoroutine()-goroutines), max(maxConns, e.Clients()-connections)
		trips, renewed = e.renewals()
	}
	t.Logf("%d renewals in %d round trips; %d extra goroutines and %d extra connections", renewed, trips, maxGoroutines, maxConns)
	// A round may be split into groups, more often on a busy machine, and each group
	// ends with a partial batch.
	rounds := int(time.Since(start)/(ttl/3)) + 1
	if limit := renewed/batch + 3*rounds; trips > limit {
		t.Errorf("%d renewals took %d round trips, want at most %d", renewed, trips, limit)
	}
	if maxGoroutines > 20 || maxConns > 4 {
		t.Errorf("%d extra goroutines and %d extra connections, want at most 20 and 4", maxGoroutines, maxConns)
	}
	for _, l := range leases {
		if err := l.Check(); err != nil {
			t.Fatal(err)
		}
	}
	if err := locks.Close(canceledContext()); !errors.Is(err, context.Canceled) { // leave the locks to expire
		t.Error(err)
	}
}

// renewals counts the renewal requests and the renewed holds since ResetCommands. It
// subtracts the registry writes, each of which runs one ZADD and may extend the TTL of
// the registry's index.
func (e *testEnv) renewals() (requests, holds int) {
	e.Helper()
	n := e.Commands()
	return n["evalsha"] - n["zadd"] - n["get"], n["pexpire"] - n["zadd"]
}

// lockMany acquires n locks, two at a time.
func (e *testEnv) lockMany(locks *holdfast.Client, name string, n int, ttl time.Duration) []*holdfast.Lease {
	e.Helper()
	const workers = 2
	leases := make([]*holdfast.Lease, n)
	var wg sync.WaitGroup
	for first := range workers {
		wg.Go(func() {
			for i := first; i < n && !e.Failed(); i += workers {
				var err error
				leases[i], err = locks.Mutex(fmt.Sprint(name, i), &holdfast.MutexOptions{TTL: ttl}).Lock(e.Context())
				if err != nil {
					e.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if e.Failed() {
		e.FailNow()
	}
	return leases
}

// A waiterGroup is a set of goroutines of one client that wait for locks held by another
// client.
type waiterGroup struct {
	*testEnv
	m           *redistest.Monitor
	holders     []*holdfast.Lease
	stop        context.CancelFunc // cancels the waiters and waits for them
	wg          sync.WaitGroup
	sent        []string      // commands sent until all goroutines were waiting
	attemptTime time.Duration // time until each lock had two attempts
	settleTime  time.Duration // time until the traffic stopped
	conns       int           // connections opened by the waiters
}

// startWaiters starts n waiters, spread over the given number of lock names.
func startWaiters(t *testing.T, n, names int) *waiterGroup {
	e, m := newMonitoredEnv(t, redisstore.HashLayout)
	g := &waiterGroup{testEnv: e, m: m}
	holder, locks := e.open(), e.open()
	name := func(i int) string { return fmt.Sprint("name:", i%names) }
	for i := range names {
		g.holders = append(g.holders, e.lock(holder, name(i), &holdfast.MutexOptions{TTL: 5 * time.Minute, NoRenew: true}))
	}
	e.unlock(e.lock(locks, "warm up", nil))
	g.settle()
	before := e.Clients()
	start := time.Now()
	ctx, cancel := context.WithCancel(t.Context())
	g.stop = func() { cancel(); g.wg.Wait() }
	t.Cleanup(g.stop)
	for i := range n {
		g.wg.Go(func() {
			_, err := locks.Mutex(name(i), nil).Lock(ctx)
			if !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("Lock: %v, want context.Canceled and ErrHeld", err)
			}
		})
	}
	testutil.Eventually(g, "each lock is tried before and after subscribing", func() bool {
		for i := range names {
			if !e.hasSubscribedTicket(name(i)) {
				return false
			}
		}
		return true
	})
	g.attemptTime = time.Since(start)
	g.sent = slices.DeleteFunc(g.settle(), func(c string) bool { return c == "zrange" }) // sent by the test
	g.settleTime = time.Since(start)
	g.conns = e.Clients() - before
	return g
}

// settle waits until only refreshes and watches have been sent for longer than the delay of a registry
// write. It returns the other commands sent in the meantime.
func (g *waiterGroup) settle() (commands []string) {
	testutil.Eventually(g, "the clients are idle", func() bool {
		time.Sleep(1500 * time.Millisecond)
		recent := slices.DeleteFunc(sentCommands(g.m), func(c string) bool { return c == "refresh" || c == "watch" })
		commands = append(commands, recent...)
		return len(recent) == 0
	})
	return commands
}

func countByName(commands []string) map[string]int {
	counts := map[string]int{}
	for _, name := range commands {
		counts[name]++
	}
	return counts
}

// subscribers counts the connections that have a subscription.
func (g *waiterGroup) subscribers() int {
	return len(regexp.MustCompile(` sub=[1-9]`).FindAllString(g.Do("CLIENT", "LIST").(string), -1))
}

// checkIdle checks that for d each client sends only its periodic commands: a registry
// write and a pub/sub ping every ten seconds. The one that waits also refreshes its tickets
// each second, and the one that holds watches the server.
func (g *waiterGroup) checkIdle(d time.Duration, clients int) {
	g.Helper()
	start := time.Now()
	time.Sleep(d)
	got := sentCommands(g.m)
	limit, counts := maxPeriodic(time.Since(start))*clients, countByName(got)
	eachSecond := min(clients, 1) * int(time.Since(start)/time.Second+1)
	tooOften := max(counts["record"], counts["ping"]) > limit || max(counts["refresh"], counts["watch"]) > eachSecond
	if tooOften || counts["record"]+counts["ping"]+counts["refresh"]+counts["watch"] < len(got) {
		g.Errorf("within %v, %d clients sent %q; want a refresh and a watch each second, and a registry write and a ping every ten", d, clients, got)
	}
}

// maxPeriodic returns how often a command with a ten-second period can occur within d.
func maxPeriodic(d time.Duration) int { return int(d/(10*time.Second)) + 1 }

// TestWaitersCost checks that 1,000 waiters for one lock send as many commands as one
// waiter, and only periodic ones while the lock stays held. Waiters for 100 locks share
// one pub/sub connection. A client that neither holds nor waits sends nothing.
func TestWaitersCost(t *testing.T) {
	t.Parallel()
	concurrently(t, map[string]func(*testing.T){
		"one": func(t *testing.T) {
			g := startWaiters(t, 1, 1)
			g.checkStartupTraffic(1)
			g.stop()
			for _, l := range g.holders {
				g.unlock(l)
			}
			testutil.Eventually(g, "all clients have unsubscribed", func() bool { return g.subscribers() == 0 })
			g.settle()
			g.checkIdle(11*time.Second, 0)
		},
		"a thousand": func(t *testing.T) {
			g := startWaiters(t, 1000, 1)
			g.checkStartupTraffic(1)
			if g.conns > 4 {
				t.Errorf("the waiters opened %d connections, want at most 4", g.conns)
			}
			g.checkIdle(4*time.Second, 2)
		},
		"a hundred names": func(t *testing.T) {
			g := startWaiters(t, 1000, 100)
			g.checkStartupTraffic(100)
			if n := g.subscribers(); n != 2 {
				t.Errorf("%d pub/sub connections, want one for the waiters and one for the holder", n)
			}
			g.checkIdle(4*time.Second, 2)
		},
	})
}

// checkStartupTraffic checks the commands sent while the waiters started. Each lock is
// tried before and after subscribing. If a busy machine delays the subscription, the
// client polls at most four times a second. Both clients may write to the registry, and
// the holder, which subscribed earlier, may ping.
func (g *waiterGroup) checkStartupTraffic(names int) {
	g.Helper()
	counts := countByName(g.sent)
	g.Logf("sent %v; %d extra connections; attempts done after %v, idle after %v", counts, g.conns, g.attemptTime, g.settleTime)
	attempts := 2 + int(g.attemptTime/(250*time.Millisecond))
	// A client writes its record every 400 ms for as long as further names get their first waiter.
	changes := min(names-1, 1+int(g.attemptTime/(400*time.Millisecond)))
	limit := map[string]int{
		"evalsha": attempts * names, "subscribe": names, "hello": g.conns,
		"record": 2*maxPeriodic(g.settleTime) + changes, "ping": maxPeriodic(g.settleTime),
	}
	if slices.ContainsFunc(g.sent, func(command string) bool { return counts[command] > limit[command] }) {
		g.Errorf("waiters for %d locks sent %v, want two attempts and one subscription per lock", names, counts)
	}
}
