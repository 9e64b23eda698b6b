//go:build soak && unix

package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
)

const (
	ttl       = 3 * time.Second
	longTTL   = 20 * time.Second      // of longLocks
	workTime  = 5 * time.Millisecond  // between a holder's read and write
	thinkTime = 20 * time.Millisecond // between Unlock and the next Lock
	checkTime = 20 * time.Millisecond // between two checks of a lease

	// validTime is the TTL without the default margin and drift allowance.
	validTime = ttl - ttl/10 - ttl/100 - 2*time.Millisecond

	hotCallers  = 4 // goroutines of each client that take hotLock
	readers     = 2 // goroutines of each client that read a read-write lock
	poolCallers = 2 // goroutines of each client that take permits

	// emptyTurns is how many callers of hotLock unlock at once in every other round. On a busy
	// machine, a turn with requests is too long for a local hand-off. The first empty turn makes the
	// client reserve tokens, and the second passes the hold to a caller that uses the counters.
	emptyTurns = 2

	// permitTime is longer than most acquires, so that the semaphore fills up.
	permitTime = 20 * time.Millisecond

	// termTime lets observers see most leaders, and keeps the load of their reads low.
	termTime = 40 * time.Millisecond

	// slowTime is added to holds where each step of each waiter is a contended write.
	slowTime = 150 * time.Millisecond

	// These are the mean times of a paced worker.
	pacedHoldTime  = 400 * time.Millisecond
	pacedCheckTime = 200 * time.Millisecond
)

// workerEnv makes the test binary run as a client. Its value is a worker in JSON.
const workerEnv = "HOLDFAST_CHAOS_WORKER"

func TestMain(m *testing.M) {
	if url := os.Getenv(pausedEnv); url != "" {
		fmt.Println(contendBriefly(url))
		os.Exit(1)
	}
	config := os.Getenv(workerEnv)
	if config == "" {
		os.Exit(m.Run())
	}
	var w worker
	exitOn(json.Unmarshal([]byte(config), &w))
	w.run()
}

// A worker is the program of a client process.
type worker struct {
	ID       int
	Store    string // URL
	Resource string // URL
	Locks    []string
	Once     bool          // exit after one update of each counter
	Paced    bool          // hold each lock for longer, which needs less CPU time
	Extra    time.Duration // lengthens the holds of a worker that is not paced
	Buggy    bool          // use a buggyStore
}

// paced returns d, or in a paced worker a random time with the given mean.
func (w worker) paced(d, mean time.Duration) time.Duration {
	if w.Paced {
		return mean/2 + rand.N(mean)
	}
	return d
}

func ttlOf(lock string) time.Duration {
	if slices.Contains(longLocks, lock) {
		return longTTL
	}
	return ttl
}

// open retries, because a client can start during a fault.
func (w worker) open(ctx context.Context) *holdfast.Client {
	options := &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) {
		if e.Err != nil {
			log.Println(e.Name, e.Kind, e.Err)
		}
	}}
	open := holdfast.Open
	if w.Buggy {
		open = w.openBuggy
	}
	for ; ; time.Sleep(thinkTime) {
		locks, err := open(ctx, w.Store, options)
		if err == nil || errors.Is(err, holdfast.ErrInvalid) {
			exitOn(err)
			return locks
		}
		log.Println(err)
	}
}

func (w worker) run() {
	ctx := context.Background()
	log.SetFlags(log.Lmicroseconds)
	if w.Once {
		time.AfterFunc(recoveryLimit, func() { log.Fatalf("not finished after %v", recoveryLimit) })
	}
	http.DefaultTransport.(*http.Transport).MaxIdleConnsPerHost = 100
	locks := w.open(ctx)
	var wg sync.WaitGroup
	for _, name := range w.Locks {
		ttl := ttlOf(name)
		// With unlimited patience, no fault of the run may make Lock fail.
		m := locks.Mutex(name, &holdfast.MutexOptions{TTL: ttl, Patience: -1, Fair: name == fairLock})
		rw := locks.RWMutex(name, &holdfast.RWMutexOptions{TTL: ttl, Patience: -1})
		s := locks.Semaphore(name, permitLimit, &holdfast.SemaphoreOptions{TTL: ttl, Patience: -1})
		one := func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, 1) }
		two := func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, 2) }
		switch name {
		case hotLock:
			wg.Go(func() { w.contend(name, "m", hotCallers, m.Lock) })
		case readLock, sharedLock:
			wg.Go(func() { w.contend(name, "r", readers, rw.RLock) })
			wg.Go(func() { w.contend(name, "w", 1, rw.Lock, rw.Lock, m.Lock) })
		case poolLock:
			wg.Go(func() { w.contend(name, "p", poolCallers, one, two, one) })
		case longShared:
			wg.Go(func() { w.contend(name, "w", 1, rw.Lock, rw.Lock, rw.RLock) })
		case longPool:
			wg.Go(func() { w.contend(name, "p", 1, two) })
		case firstLock:
			multi := locks.Multi([]string{firstLock, secondLock}, &holdfast.MultiOptions{TTL: ttl, Patience: -1})
			wg.Go(func() { w.lockTogether(multi) })
		case onceLock:
			wg.Go(func() { w.runOnce(locks.Once(name, period, &holdfast.OnceOptions{TTL: ttl, Patience: -1})) })
		case handedLock:
			wg.Go(func() { w.detach(m) })
			wg.Go(func() { w.claim(locks) })
		case latches:
			wg.Go(func() { w.setLatches(locks) })
			wg.Go(func() { w.countDown(locks) })
		case leaderLock:
			e := locks.Election(name, &holdfast.ElectionOptions{TTL: ttl})
			wg.Go(func() { w.campaign(e) })
			wg.Go(func() { w.observe(e) })
		default:
			wg.Go(func() { w.contend(name, "m", 1, m.Lock) })
		}
	}
	wg.Wait()
	exitOn(locks.Close(ctx))
}

// contend takes a lock in rounds, with each of the methods in turn. Every other write
// lease ends as a reader.
func (w worker) contend(name, role string, callers int, methods ...func(context.Context) (*holdfast.Lease, error)) {
	for round := 0; round == 0 || !w.Once; round++ {
		var wg sync.WaitGroup
		var turns atomic.Int32
		beginsEmpty := name == hotLock && !w.Paced && round%2 == 1
		for i := range callers {
			wg.Go(func() {
				g := w.announce(w.newCall(name, fmt.Sprint(role, i), round))
				lease, err := methods[round%len(methods)](context.Background())
				exitOn(err)
				if g = g.granted(lease); beginsEmpty && turns.Add(1) <= emptyTurns {
					w.unlockAtOnce(lease, g)
				} else {
					w.hold(lease, g, lease.Kind() == "write" && round%2 == 0)
				}
			})
		}
		wg.Wait()
		switch name {
		case hotLock:
			time.Sleep(w.paced(4*w.Extra, 2*time.Second))
		case secondLock: // leave most turns to the Multi
			time.Sleep(w.paced(0, 4*time.Second))
		}
		time.Sleep(thinkTime)
	}
}

// newCall returns the record of a call that is about to begin.
func (w worker) newCall(lock, role string, round int) grant {
	return grant{ID: fmt.Sprintf("%d.%s.%d", w.ID, role, round), Lock: lock, Client: w.ID, TTL: ttlOf(lock), Requested: now()}
}

// announce reports a call before it begins, because the process may be killed while it waits.
func (w worker) announce(g grant) grant {
	w.report(g)
	g.Requested = now()
	return g
}

func (w worker) report(g grant) { w.send(http.DefaultClient, "/grant", g, nil) }

// reportFailure reports a call that returned no lease.
func (w worker) reportFailure(g grant, err error) {
	logFault(err)
	g.Ended = now()
	w.report(g)
}

// granted returns g with the details of a lease that has just been returned.
func (g grant) granted(lease *holdfast.Lease) grant {
	g.Token, g.Returned, g.Hold = lease.Token(), now(), lease.Fingerprint()
	g.Sent = time.Until(lease.Deadline()) + now() - validTime
	g.Read, g.Permits = lease.Kind() == "read", lease.Permits()
	return g
}

// hold uses the counters and unlocks.
func (w worker) hold(lease *holdfast.Lease, g grant, downgrade bool) {
	w.unlock(lease, w.use(lease, g, downgrade))
}

// unlockAtOnce reports the grant only afterwards.
func (w worker) unlockAtOnce(lease *holdfast.Lease, g grant) {
	if at := now(); lease.Check() == nil {
		g.Until, g.Checked = at, at
	}
	w.unlock(lease, g)
}

func (w worker) unlock(lease *holdfast.Lease, g grant) {
	g.Freed = lease.Unlock() == nil // the observer logs a failure
	g.Ended = now()
	w.report(g)
}

// use uses the counters. It keeps reporting the state of the lease, because the process may be
// killed at any time.
func (w worker) use(lease *holdfast.Lease, g grant, downgrade bool) grant {
	var deadline time.Duration
	observe := func() {
		switch at, left := now(), time.Until(lease.Deadline()); {
		case g.Lost:
		case lease.Check() == nil:
			g.Until, g.Checked, deadline = at, at, at+left
		case at >= deadline: // the lease was valid until then, even if the process was paused
			g.Until, g.Lost = deadline, true
		default:
			g.Lost = true
		}
	}
	report := func() { w.report(g) }
	observe()
	report()
	done := make(chan struct{})
	go func(g grant) {
		defer close(done)
		switch {
		case g.Permits > 0:
			w.work(lease, g)
			time.Sleep(permitTime + w.Extra)
		case g.Lock == leaderLock:
			w.increment(lease, g)
			time.Sleep(termTime)
		case g.Read:
			w.readTwice(lease, g)
		default:
			w.increment(lease, g)
		}
	}(g)
	for {
		select {
		case <-time.After(w.paced(checkTime, pacedCheckTime)):
			observe()
			report()
		case <-done:
			if downgrade {
				observe()
				g.Downgraded = now()
				report()
				_ = lease.Downgrade(context.Background()) // a failure leaves it more exclusive, or lost
				w.readTwice(lease, g)
			}
			observe()
			return g
		}
	}
}

// work takes the time between a holder's two accesses.
func (w worker) work(lease *holdfast.Lease, g grant) {
	w.post(lease, "/work", g, nil)
	time.Sleep(w.paced(w.Extra, pacedHoldTime))
	if w.Paced && rand.N(25) == 0 { // some leases must be renewed
		time.Sleep(rand.N(ttl + time.Second))
	}
}

// increment reads both counters of a lock and writes each back, plus one. It ignores
// the end of the lease, as a holder must that is paused just before its write.
func (w worker) increment(lease *holdfast.Lease, g grant) {
	a := access{Grant: g.ID, Client: w.ID, Token: g.Token}
	var fencedValue, controlValue int
	admitted := w.post(lease, counterPath(fenced, g.Lock), a, &fencedValue)
	w.post(lease, counterPath(control, g.Lock), a, &controlValue)
	if g.Lock != hotLock {
		w.work(lease, g)
	}
	a.Write, a.Value = true, fencedValue+1
	if admitted {
		w.post(lease, counterPath(fenced, g.Lock), a, nil)
	}
	a.Value = controlValue + 1
	w.post(lease, counterPath(control, g.Lock), a, nil)
}

// readTwice reads both counters before and after its work, even if the lease has ended.
func (w worker) readTwice(lease *holdfast.Lease, g grant) {
	read := func() {
		for _, counter := range []string{fenced, control} {
			w.post(lease, counterPath(counter, g.Lock)+readerRoute, access{Grant: g.ID, Client: w.ID, Token: g.Token}, nil)
		}
	}
	read()
	w.work(lease, g)
	read()
}

// post sends a request to the resource. It returns false if the fence rejects it.
func (w worker) post(lease *holdfast.Lease, path string, in, out any) bool {
	// The client sends nothing for a lease that has ended, but a paused holder is already past that check.
	return w.send(fence.Client(nil, struct{ fence.Lease }{lease}), path, in, out)
}

func (w worker) send(client *http.Client, path string, in, out any) bool {
	body, err := json.Marshal(in)
	exitOn(err)
	resp, err := client.Post(w.Resource+path, "application/json", bytes.NewReader(body))
	if errors.Is(err, fence.ErrStale) {
		return false
	}
	exitOn(err)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		log.Fatal(path, ": ", resp.Status)
	}
	if out != nil {
		exitOn(json.NewDecoder(resp.Body).Decode(out))
	}
	return true
}

// now reads the clock that all processes of the machine share.
func now() time.Duration {
	var ts unix.Timespec
	exitOn(unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts))
	return time.Duration(ts.Nano())
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
