package interop

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TTLs in milliseconds. longTTL does not expire during a test. Tests wait for shortTTL
// to expire; it cannot be much shorter, because clients use a fraction of the TTL as
// their request timeout.
const (
	longTTL  = 30_000
	shortTTL = 3_000
)

// endless is a TTL or wait in milliseconds that exceeds replyTimeout, so a test that
// depends on its expiry fails. It is below a quorum's default max_ttl.
const endless = 240_000

// beforeIdlePoll is a third of the shortest interval at which a Holdfast waiter polls
// while it is subscribed. A waiter that takes longer has missed its wake-up.
const beforeIdlePoll = 10 * time.Second

// pair is a test fixture for one lock that a peer and Holdfast share.
type pair struct {
	*testing.T
	redis *redistest.Server
	peer  *Peer
	d     *Driver // the peer's driver
	name  string  // the lock name on both sides
	key   string  // the Redis key

	others []*redistest.Server // the other running servers of a Redlock
}

// eachPeer runs f as a subtest for every peer.
func eachPeer(t *testing.T, f func(p pair)) { withPeers(t, peers, f) }

func withPeers(t *testing.T, peers []*Peer, f func(p pair)) {
	for _, peer := range peers {
		t.Run(peer.testName(), func(t *testing.T) {
			t.Parallel()
			name := "n" + rand.Text()
			server := redistest.Shared(t)
			f(pair{t, server, peer, peer.Share(t, server.Addr()), name, peer.Prefix + name, nil})
		})
	}
}

func (p *Peer) testName() string { return strings.NewReplacer("/", "-", " ", "-").Replace(p.Name) }

// bothWays runs a test with the peer as the holder and then with Holdfast.
func bothWays(t *testing.T, f func(p pair, holder, other *Driver)) {
	eachPeer(t, func(p pair) {
		our := p.startHoldfast()
		f(p, p.d, our)
		if p.Failed() {
			p.Fatal("failed with the peer as the holder")
		}
		f(p, our, p.d)
		if p.Failed() {
			p.Fatal("failed with Holdfast as the holder")
		}
	})
}

// startHoldfast starts Holdfast's driver.
func (p pair) startHoldfast() *Driver {
	return holdfastPeer("redis", p.peer.parameters()).Start(p, p.redis.Addr())
}

// record records a result for the results tables.
func (p pair) record(column, value string) { record(p.T, p.d, p.peer.parameters(), column, value) }

// mustAcquire acquires the lock with d. The lock must be free.
func (p pair) mustAcquire(d *Driver, ttl int64) {
	p.Helper()
	if !d.Must(Request{Op: "trylock", Name: p.name, TTL: ttl}).Acquired() {
		p.Fatalf("%s was refused a free lock", d.Peer.Name)
	}
}

// mustBeBusy checks that d cannot acquire the lock.
func (p pair) mustBeBusy(d *Driver) {
	p.Helper()
	if d.Must(Request{Op: "trylock", Name: p.name, TTL: longTTL}).Acquired() {
		p.Fatalf("%s got a lock that is held", d.Peer.Name)
	}
}

// startWaiter makes d wait for the lock on its thread "waiter".
func (p pair) startWaiter(d *Driver) <-chan Reply {
	return d.Send(Request{Op: "lock", Thread: "waiter", Name: p.name, TTL: longTTL, Wait: endless})
}

// startExpiryWaiter is like startWaiter, but polls if d's library would not notice an
// expiry.
func (p pair) startExpiryWaiter(d *Driver) <-chan Reply {
	if !d.Peer.MissesExpiry {
		return p.startWaiter(d)
	}
	c := make(chan Reply, 1)
	go func() {
		for {
			r := d.Call(Request{Op: "trylock", Thread: "waiter", Name: p.name, TTL: longTTL})
			if r.Acquired() || !r.OK {
				c <- r
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	return c
}

// awaitAcquired waits until a waiter acquires the lock and returns the time at which
// it did.
func (p pair) awaitAcquired(d *Driver, c <-chan Reply) time.Time {
	p.Helper()
	r := d.Await(c)
	if err := r.Err(); err != nil || !r.Acquired() {
		p.Fatalf("%s did not acquire the lock: %s %v", d.Peer.Name, r.Value, err)
	}
	return time.UnixMilli(r.At)
}

func (p pair) unlock(d *Driver, thread string) {
	p.Helper()
	d.Must(Request{Op: "unlock", Thread: thread, Name: p.name})
}

// awaitRequest waits for a command on the lock's key. If script is set, only script
// calls count.
func (p pair) awaitRequest(script bool, ms ...*redistest.Monitor) {
	p.Helper()
	testutil.Eventually(p, "a request arrives", func() bool {
		return slices.ContainsFunc(ms, func(m *redistest.Monitor) bool { return p.countRequests(script, m) > 0 })
	})
}

// countRequests counts the commands on the lock's key since m was last read. It omits the
// refreshes of a ticket, which cannot acquire the lock.
func (p pair) countRequests(script bool, m *redistest.Monitor) (n int) {
	for _, c := range m.Commands() {
		if c.From != "lua" && slices.Contains(c.Args, p.key) && !isRefresh(c) &&
			(!script || strings.HasPrefix(strings.ToLower(c.Args[0]), "eval")) {
			n++
		}
	}
	return n
}

// isRefresh reports whether c is a script whose second key is a queue.
func isRefresh(c redistest.Command) bool {
	return len(c.Args) > 4 && strings.HasSuffix(c.Args[4], ":hf:queue")
}

// awaitQuiet waits until waiter has sent no request for longer than any peer's poll
// interval, and returns that duration. It returns 0 if waiter keeps polling. The lock
// must be held throughout.
func (p pair) awaitQuiet(waiter *Driver, m *redistest.Monitor) time.Duration {
	p.Helper()
	const (
		tick        = 300 * time.Millisecond
		quietTicks  = 10 // consecutive ticks without a request
		maxRequests = 8  // allows for retries around subscribing
	)
	since, quiet := time.Now(), 0
	for total := 0; quiet < quietTicks; quiet++ {
		time.Sleep(tick)
		waiter.Must(Request{Op: "hello"}) // proves that the process is running and could have polled
		if n := p.countRequests(false, m); n > 0 {
			total += n
			since, quiet = time.Now(), -1
		}
		if total > maxRequests {
			return 0
		}
	}
	return time.Since(since)
}

// resumeStaleHolder resumes a stopped holder and has it extend and release the lock,
// which now has another owner.
func (p pair) resumeStaleHolder(holder *Driver) {
	p.Helper()
	ms := []*redistest.Monitor{p.redis.Monitor()}
	for _, s := range p.others { // the holder may contact only the majority that it had
		ms = append(ms, s.Monitor())
	}
	holder.Thaw()
	extends := holder.Supports("extend")
	if extends {
		if holder.Call(Request{Op: "extend", Name: p.name, TTL: 10 * longTTL}).OK {
			p.Errorf("%s reported extending another owner's lock", holder.Peer.Name)
		}
	} else if holder.Peer.Renews {
		p.awaitRequest(true, ms...)
	}
	if r := holder.Call(Request{Op: "unlock", Name: p.name}); r.OK && holder.Peer.Name == "Holdfast" { // some peers report no error
		p.Error("Holdfast reported releasing another owner's lock")
	}
	if extends { // Holdfast releases a lost hold in the background
		p.awaitRequest(true, ms...)
	}
}

// readKey returns the key's value and its TTL in milliseconds.
func (p pair) readKey() (string, int64) {
	get := "GET"
	if p.peer.Hash {
		get = "HGETALL"
	}
	return fmt.Sprint(p.redis.Do(get, p.key)), p.redis.Do("PTTL", p.key).(int64)
}

// handOver makes other wait, calls meanwhile, and then has holder release the lock.
// The TTL must be endless, so that only the release frees the lock.
func (p pair) handOver(holder, other *Driver, meanwhile func(*redistest.Monitor)) {
	p.Helper()
	m := p.redis.Monitor()
	c := p.startWaiter(other)
	p.awaitRequest(false, m)
	meanwhile(m)
	p.unlock(holder, "")
	released := time.Now()
	p.checkWoken(released, p.awaitAcquired(other, c))
}

// checkWoken fails the test if the waiter took so long that it must have polled.
func (p pair) checkWoken(freed, acquired time.Time) {
	p.Helper()
	if late := acquired.Sub(freed); late > beforeIdlePoll {
		p.Errorf("the waiter missed its wake-up: it got the lock %v after it was free", late)
	}
}

// checkAcquiredAtExpiry checks that waiter acquires a killed holder's lock without a
// release message, and not before it expires.
func (p pair) checkAcquiredAtExpiry(waiter *Driver, c <-chan Reply, expiry time.Time) {
	p.Helper()
	const rounding = 5 * time.Millisecond
	acquired := p.awaitAcquired(waiter, c)
	p.checkWoken(expiry, acquired)
	if early := expiry.Sub(acquired); early > rounding {
		p.Errorf("%s got the lock %v before the killed holder's TTL ended", waiter.Peer.Name, early)
	}
}
