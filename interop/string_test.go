package interop

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TTLs in milliseconds: one that does not end while a test runs, and one whose end
// tests wait for. Clients have but a part of it for an answer.
const (
	long  = 30_000
	short = 3_000
)

// endless is a TTL or wait, in milliseconds, that outlasts patience: a test that
// depends on its end fails. It is below the default max_ttl of a quorum.
const endless = 240_000

// beforeIdlePoll is a third of the shortest interval at which a Holdfast waiter polls
// while it is subscribed. A waiter that takes longer has missed its wake-up.
const beforeIdlePoll = 10 * time.Second

// pair is a lock that a peer and Holdfast share.
type pair struct {
	*testing.T
	redis *redistest.Server
	peer  *Peer
	d     *Driver // the peer's
	name  string  // of the lock, to both
	key   string  // in Redis

	others []*redistest.Server // of a Redlock, beside redis, which live
}

// eachPeer runs a test with every client.
func eachPeer(t *testing.T, f func(p pair)) { with(t, peers, f) }

func with(t *testing.T, peers []*Peer, f func(p pair)) {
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
		our := p.ours()
		f(p, p.d, our)
		if p.Failed() {
			p.Fatal("that was with the peer as the holder")
		}
		f(p, our, p.d)
		if p.Failed() {
			p.Fatal("that was with Holdfast as the holder")
		}
	})
}

// ours starts Holdfast's driver.
func (p pair) ours() *Driver { return ours("redis", p.peer.parameters()).Start(p, p.redis.Addr()) }

// record keeps a result of the pair for the table.
func (p pair) record(column, value string) { record(p.T, p.d, p.peer.parameters(), column, value) }

// take has a driver take the lock, which must be free.
func (p pair) take(d *Driver, ttl int64) {
	p.Helper()
	if !d.Must(Request{Op: "trylock", Name: p.name, TTL: ttl}).Got() {
		p.Fatalf("%s was refused a free lock", d.Peer.Name)
	}
}

// refused wants the lock to be refused to a driver.
func (p pair) refused(d *Driver) {
	p.Helper()
	if d.Must(Request{Op: "trylock", Name: p.name, TTL: long}).Got() {
		p.Fatalf("%s got a lock that is held", d.Peer.Name)
	}
}

// wait has a driver wait for the lock, on another thread than those of take.
func (p pair) wait(d *Driver) <-chan Reply {
	return d.Send(Request{Op: "lock", Thread: "waiter", Name: p.name, TTL: long, Wait: endless})
}

// outlive has a driver wait for the end of the holder's TTL. Waiters who sleep
// through it ask instead.
func (p pair) outlive(d *Driver) <-chan Reply {
	if !d.Peer.Sleeps {
		return p.wait(d)
	}
	c := make(chan Reply, 1)
	go func() {
		for {
			r := d.Call(Request{Op: "trylock", Thread: "waiter", Name: p.name, TTL: long})
			if r.Got() || !r.OK {
				c <- r
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	return c
}

// got wants a waiter to have the lock and tells when it got it.
func (p pair) got(d *Driver, c <-chan Reply) time.Time {
	p.Helper()
	r := d.Await(c)
	if err := r.Err(); err != nil || !r.Got() {
		p.Fatalf("%s waited in vain: %s %v", d.Peer.Name, r.Value, err)
	}
	return time.UnixMilli(r.At)
}

func (p pair) unlock(d *Driver, thread string) {
	p.Helper()
	d.Must(Request{Op: "unlock", Thread: thread, Name: p.name})
}

// asked waits for a command that names the lock, in a script if it is to be one.
func (p pair) asked(script bool, ms ...*redistest.Monitor) {
	p.Helper()
	testutil.Eventually(p, "a request arrives", func() bool {
		return slices.ContainsFunc(ms, func(m *redistest.Monitor) bool { return p.requests(script, m) > 0 })
	})
}

// requests is how many commands have named the lock since m was asked last.
func (p pair) requests(script bool, m *redistest.Monitor) (n int) {
	for _, c := range m.Seen() {
		if c.From != "lua" && slices.Contains(c.Args, p.key) &&
			(!script || strings.HasPrefix(strings.ToLower(c.Args[0]), "eval")) {
			n++
		}
	}
	return n
}

// silence waits until a waiter has asked for nothing for several seconds, which is
// longer than any client sleeps between two looks, and returns for how long. It is 0
// if the waiter goes on asking. The lock is held meanwhile.
func (p pair) silence(waiter *Driver, m *redistest.Monitor) time.Duration {
	p.Helper()
	const (
		breath = 300 * time.Millisecond
		enough = 10 // breaths in a row without a request
		many   = 8  // requests; some are made around a subscription
	)
	since, quiet := time.Now(), 0
	for asked := 0; quiet < enough; quiet++ {
		time.Sleep(breath)
		waiter.Must(Request{Op: "hello"}) // its process runs, and could have asked
		if n := p.requests(false, m); n > 0 {
			asked += n
			since, quiet = time.Now(), -1
		}
		if asked > many {
			return 0
		}
	}
	return time.Since(since)
}

// TestPeerHolds: while a peer holds the lock we are refused, and see a holder of
// whom nothing is known.
func TestPeerHolds(t *testing.T) {
	eachPeer(t, func(p pair) {
		c, err := redisstore.Open(context.Background(), "redis://"+p.redis.Addr()+"/"+p.peer.parameters(), nil)
		if err != nil {
			p.Fatal(err)
		}
		defer func() { _ = c.Close(context.Background()) }()
		p.take(p.d, long)
		if _, err := c.Mutex(p.name, nil).TryLock(context.Background()); !errors.Is(err, holdfast.ErrHeld) {
			p.Errorf("TryLock beside the peer: %v, want ErrHeld", err)
		}
		h, err := c.Holder(context.Background(), p.name)
		if err != nil || h.Host != "" || h.Token != 0 || h.Until.IsZero() || h.Owner == "" {
			p.Errorf("Holder: %+v, %v: want an owner and an end, and nothing else", h, err)
		}
		p.unlock(p.d, "")
		if _, err := c.Holder(context.Background(), p.name); !errors.Is(err, holdfast.ErrNotHeld) {
			p.Errorf("Holder after the peer's release: %v, want ErrNotHeld", err)
		}
	})
}

// TestB185PeersExclude: clients of other libraries and languages and Holdfast
// exclude each other.
func TestB185PeersExclude(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		p.take(holder, long)
		p.refused(other)
		p.unlock(holder, "")
		p.take(other, long)
		p.refused(holder)
		p.unlock(other, "")
		p.record("excludes", "yes")
	})
}

// TestExpiry: a holder that is stopped past its TTL is followed by the other side;
// when it goes on, its late extension and release change nothing.
func TestExpiry(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		holder = holder.Peer.Start(p, p.redis.Addr()) // the one to be stopped
		p.take(holder, short)
		c := p.outlive(other)
		holder.Freeze()
		p.got(other, c)
		value, left := p.look()
		p.late(holder)
		if v, l := p.look(); v != value || l > left || l < left-long/2 {
			p.Errorf("after a late extend and release the value is %q with %d ms left; it was %q with %d", v, l, value, left)
		}
		p.refused(holder)
		p.unlock(other, "waiter")
		p.record("late calls", "harmless")
	})
}

// late lets a stopped holder go on, who extends and releases what another has now.
func (p pair) late(holder *Driver) {
	p.Helper()
	ms := []*redistest.Monitor{p.redis.Monitor()}
	for _, s := range p.others { // most of them were the holder's, and hear of it
		ms = append(ms, s.Monitor())
	}
	holder.Thaw()
	extends := holder.Supports("extend")
	if extends {
		if holder.Call(Request{Op: "extend", Name: p.name, TTL: 10 * long}).OK {
			p.Errorf("%s believes to have extended a lock that another holds", holder.Peer.Name)
		}
	} else if holder.Peer.Renews {
		p.asked(true, ms...)
	}
	if r := holder.Call(Request{Op: "unlock", Name: p.name}); r.OK && holder.Peer.Name == "Holdfast" { // some of the others say nothing
		p.Error("Holdfast believes to have unlocked a lock that another holds")
	}
	if extends { // Holdfast gives back in the background what it has lost
		p.asked(true, ms...)
	}
}

// TestExtension: a holder that extends its lock, or whose client renews it, keeps
// the other side out for longer.
func TestExtension(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		switch {
		case holder.Supports("extend"):
			p.take(holder, long/3)
			holder.Must(Request{Op: "extend", Name: p.name, TTL: long})
			if _, left := p.look(); left <= long/3 {
				p.Errorf("after an extension by %s to %d ms the lock has %d left", holder.Peer.Name, long, left)
			}
		case holder.Peer.Renews:
			p.take(holder, 2*short)
			_, least := p.look()
			testutil.Eventually(p, "the lock is renewed", func() bool {
				_, left := p.look()
				longer := left > least
				least = min(least, left)
				return longer
			})
		default: // it ends when it was to end from the beginning
			return
		}
		p.refused(other)
		p.unlock(holder, "")
	})
}

// look returns the value of the lock and its TTL in ms.
func (p pair) look() (string, int64) {
	get := "GET"
	if p.peer.Hash {
		get = "HGETALL"
	}
	return fmt.Sprint(p.redis.Do(get, p.key)), p.redis.Do("PTTL", p.key).(int64)
}

// TestWaiter: a waiter gets the lock after the holder's release, long before the
// holder's TTL would have ended. One who asks for nothing until then was told.
func TestWaiter(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		p.take(holder, endless)
		woken := looks
		p.follow(holder, other, func(m *redistest.Monitor) {
			if other == p.d && p.silence(other, m) > 0 {
				woken = told
			}
		})
		p.unlock(other, "waiter")
		if other == p.d {
			p.record("woken", woken)
		}
	})
}

// follow has a driver wait for the lock until its holder releases it, after what is
// done meanwhile. The lock's TTL must be endless, so that only the release frees it.
func (p pair) follow(holder, other *Driver, meanwhile func(*redistest.Monitor)) {
	p.Helper()
	m := p.redis.Monitor()
	c := p.wait(other)
	p.asked(false, m)
	meanwhile(m)
	p.unlock(holder, "")
	released := time.Now()
	p.wasWoken(released, p.got(other, c))
}

// wasWoken fails the test if only an idle poll can have found the lock free.
func (p pair) wasWoken(freed, acquired time.Time) {
	p.Helper()
	if late := acquired.Sub(freed); late > beforeIdlePoll {
		p.Errorf("the waiter missed its wake-up: it got the lock %v after it was free", late)
	}
}

// TestKilled: when the holder's process is killed, the other side gets the lock at
// the end of its TTL.
func TestKilled(t *testing.T) {
	bothWays(t, func(p pair, side, other *Driver) {
		holder := side.Peer.Start(p, p.redis.Addr()) // the one to be killed
		const ttl = short * time.Millisecond
		began := time.Now()
		p.take(holder, short)
		if left := p.left(); left > ttl {
			p.Errorf("the lock has %v left, want at most %v", left, ttl)
		}
		c := p.outlive(other)
		holder.Kill()
		p.inherits(other, c, began.Add(ttl))
		p.unlock(other, "waiter")
		p.record("killed", "at the TTL")
	})
}

// inherits checks that a waiter gets the lock of a killed holder, although nobody
// announces a release, and not before the lock expires.
func (p pair) inherits(waiter *Driver, c <-chan Reply, expiry time.Time) {
	p.Helper()
	const rounding = 5 * time.Millisecond
	acquired := p.got(waiter, c)
	p.wasWoken(expiry, acquired)
	if early := expiry.Sub(acquired); early > rounding {
		p.Errorf("%s got the lock %v before the killed holder's TTL ended", waiter.Peer.Name, early)
	}
}
