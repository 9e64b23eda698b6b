//go:build soak

package redisstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// brought opens a client over one of go-redis that a user brings, with its
// defaults but for some.
func (f *field) brought(o holdfast.Options, set func(*redis.ClusterOptions)) *holdfast.Client {
	f.Helper()
	at := &redis.ClusterOptions{Addrs: f.c.Addrs()}
	if set != nil {
		set(at)
	}
	rdb := redis.NewClusterClient(at)
	locks, err := redisstore.New(rdb, &redisstore.Options{Layout: f.layout, Prefix: f.prefix, Peers: redisstore.NoPeers, Client: o})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, _ = locks.Close(ctx), rdb.Close()
	})
	return locks
}

// While a slot moves, locks in it are kept, shown and freed, and new ones taken,
// whatever of them is in which place.
func TestSlotMoves(t *testing.T) {
	for name, parameters := range map[string][]string{"plain": nil, "with replicas": {"replicas=1", "replicas_timeout=15s"}} {
		t.Run(name, func(t *testing.T) { slotMoves(t, parameters...) })
	}
}

func slotMoves(t *testing.T, parameters ...string) {
	parameters = append(parameters, "timeout=3s") // TryLock of a split name takes that long
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		f.prefix = "{" + f.prefix + "}:"
		a, b := f.open(parameters...), f.open(parameters...)
		held := map[string]*holdfast.Lease{}
		for _, name := range words("kept begun parted moved over") {
			held[name] = f.lock(a, name, long)
			held["rests "+name] = f.lock(a, "rests "+name, &holdfast.MutexOptions{TTL: long.TTL, AtLeast: time.Hour})
			held["revoked "+name] = f.lock(a, "revoked "+name, long)
		}
		idle := f.lock(a, "idle", nil)
		f.unlock(idle)
		at := func(state string) {
			f.Helper()
			if err := held["kept"].Extend(f.Context(), time.Hour); err != nil {
				f.Errorf("%s: Extend: %v", state, err)
			}
			if h := f.holder(b, "kept"); h.Owner != a.ID()[:8] {
				f.Errorf("%s: %+v holds it, want %s", state, h, a.ID())
			}
			f.unlock(held[state])
			f.unlock(held["rests "+state])
			if h := f.holder(b, "rests "+state); !h.Resting {
				f.Errorf("%s: with AtLeast it is %+v after its release", state, h)
			}
			if err := b.Revoke(f.Context(), f.holder(b, "revoked "+state), nil); err != nil {
				f.Errorf("%s: Revoke: %v", state, err)
			}
			f.ends(held["revoked "+state], holdfast.ErrRevoked)
			f.unlock(held["revoked "+state])
			f.unlock(f.lock(b, "new "+state, nil))
		}
		m := f.c.StartMove(f.prefix, f.other(f.prefix))
		at("begun")
		if _, err := b.Mutex("idle", nil).TryLock(f.Context()); !errors.Is(err, holdfast.ErrRefused) || errors.Is(err, holdfast.ErrHeld) {
			f.Errorf("TryLock of a free name whose counter has yet to move: %v, want ErrRefused", err)
		}
		m.Keys(f.key("kept"), f.key("parted"))
		at("parted")
		m.Keys()
		f.unlock(f.lock(b, "idle", nil))
		if _, err := b.Mutex("kept", nil).TryLock(f.Context()); !errors.Is(err, holdfast.ErrHeld) {
			f.Errorf("TryLock of what is held: %v, want ErrHeld", err)
		}
		at("moved")
		m.Finish()
		at("over")
		f.unlock(held["kept"])
	})
}

// So is a name that Redisson would count, and has not yet.
func TestSlotMovesWithRedissonTokens(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
	f.cluster, f.prefix = true, "{"+f.prefix+"}:"
	locks := f.open("tokens=redisson")
	m := f.c.StartMove(f.prefix, f.other(f.prefix))
	f.unlock(f.lock(locks, "new", nil))
	f.unlock(f.lock(locks, "new", nil))
	m.Keys()
	m.Finish()
}

// With TLS and a password locks all over a cluster are taken, waited for and handed on.
func TestSecretCluster(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{TLS: true, Password: "p/w"})
	s := newSite(t, c.Nodes[0], redisstore.HashLayout)
	f := &field{s, c}
	address := "rediss+cluster://:p%2Fw@" + s.Addr() + "?" + url.Values{
		"prefix": {s.prefix}, "tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()},
	}.Encode()
	f.handsOn(openURL(t, address), openURL(t, address), func(node *redistest.Server, name string) bool {
		return node.Do("PUBSUB", "SHARDNUMSUB", f.channel(name)).([]any)[1] == int64(1)
	})
}

// A slot has moved, and those whom go-redis asks do not know: the store goes where
// the old node sends it.
func TestOldMap(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		f.prefix = "{" + f.prefix + "}:"
		from, to, slot := f.c.Master(f.prefix), f.other(f.prefix), int(f.c.Slot(f.prefix))
		part := func(first, last int, of *redistest.Server) redis.ClusterSlot {
			return redis.ClusterSlot{Start: first, End: last, Nodes: []redis.ClusterNode{{Addr: of.Addr()}}}
		}
		old := []redis.ClusterSlot{part(0, slot-1, to), part(slot, slot, from), part(slot+1, 16383, to)}
		locks := f.brought(holdfast.Options{}, func(o *redis.ClusterOptions) {
			o.ClusterSlots = func(context.Context) ([]redis.ClusterSlot, error) { return old, nil }
		})
		l := f.lock(locks, "kept", long)
		f.c.Move(f.prefix, to)
		for i := range 100 {
			next, err := locks.Mutex(fmt.Sprint(i), nil).TryLock(f.Context())
			if err != nil {
				f.Fatal(err)
			}
			f.unlock(next)
		}
		f.unlock(l)
	})
}

// A slot moves to and fro while many wait: all are served, though nothing but a
// message could wake them.
func TestSlotMovesUnderWaiters(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		f.prefix = "{" + f.prefix + "}:"
		const clients, each = 10, 5
		first := f.lock(f.open(), "k", long)
		var served sync.WaitGroup
		last := first.Token() // guarded by the lock
		for range clients {
			locks := f.open("peers=none") // else they poll in the string layout
			for range each {
				served.Go(func() {
					l := f.lock(locks, "k", long)
					if l.Token() <= last {
						f.Errorf("token %d after %d", l.Token(), last)
					}
					last = l.Token()
					f.unlock(l)
				})
			}
		}
		testutil.Eventually(f, "all wait", func() bool { return f.listeners("k") == clients })
		done := make(chan struct{})
		go func() {
			served.Wait()
			close(done)
		}()
		f.c.Move(f.prefix, f.other(f.prefix))
		f.unlock(first)
		for moves := 1; ; moves++ {
			select {
			case <-done:
				f.Logf("the slot has moved %d times", moves)
				return
			case <-time.After(20 * time.Millisecond):
				f.c.Move(f.prefix, f.other(f.prefix))
			}
		}
	})
}

// A lock is freed where its slot is moving to, while those who wait for it listen
// where that comes from.
func TestReleasedAhead(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		f.prefix = "{" + f.prefix + "}:"
		l, next := f.lock(f.open("peers=none"), "k", long), f.open("peers=none")
		got := begin(func() error { return next.Do(within(f), "k", nothingToDo) })
		testutil.Eventually(f, "waiting", func() bool { return f.listeners("k") == 1 })
		m := f.c.StartMove(f.prefix, f.other(f.prefix))
		m.Keys()
		f.unlock(l)
		if err := <-got; err != nil {
			f.Error(err)
		}
		m.Keys()
		m.Finish()
	})
}

// A master dies, and its replica takes its place after a while. Then holds are
// renewed, those who wait are served, and locks are taken again, by clients with
// the defaults of go-redis too, which would ask for the new master after a minute.
func TestMasterDies(t *testing.T) {
	for how, end := range map[string]func(*redistest.Server){"killed": (*redistest.Server).Kill, "stopped": (*redistest.Server).Stop} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			masterEnds(t, end)
		})
	}
}

func masterEnds(t *testing.T, end func(*redistest.Server)) {
	c := redistest.StartCluster(t, redistest.Spec{})
	dying := c.Nodes[0]
	var after []func()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		s := newSite(t, c.Nodes[1], layout)
		s.cluster = true
		f := &field{s, c}
		for who, locks := range map[string]*holdfast.Client{"Open": f.open("peers=none", "timeout=3s"), "New": f.brought(holdfast.Options{}, nil)} {
			after = append(after, f.outlives(locks, f.named(who+"held", dying), f.named(who+"waited", dying), f.named(who+"free", dying)))
		}
	}
	dying.Do("WAIT", 1, 0)
	c.Watch()
	end(dying)
	var all sync.WaitGroup
	for _, check := range after {
		all.Go(check)
	}
	all.Wait()
}

// outlives makes a client hold a lock and wait for another, and returns what must
// come true when their master has died.
func (f *field) outlives(locks *holdfast.Client, held, waited, free string) func() {
	f.Helper()
	other := f.open("peers=none", "timeout=3s")
	kept, taken := f.lock(locks, held, &holdfast.MutexOptions{TTL: 20 * time.Second}), f.lock(other, waited, long)
	got := begin(func() error { return locks.Do(f.Context(), waited, nothingToDo) })
	testutil.Eventually(f, "waiting", func() bool { return f.listeners(waited) == 1 })
	return func() {
		begun := time.Now()
		f.unlock(f.lock(locks, free, nil))
		f.Logf("%s: locks work again after %v", f.layout, time.Since(begun).Round(time.Millisecond))
		due := kept.Deadline()
		testutil.Eventually(f, "renewed", func() bool { return kept.Deadline().After(due) })
		if err := errors.Join(unlock(taken), unlock(kept)); err != nil {
			f.Error(err)
		}
		select {
		case err := <-got:
			if err != nil {
				f.Error(err)
			}
		case <-time.After(limit):
			f.Error("who waited was not served")
		}
	}
}

// A node hangs: nobody waits for it whose lock is elsewhere, and nobody longer than
// they want to.
func TestNodeHangs(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	s := newSite(t, c.Nodes[1], redisstore.HashLayout)
	s.cluster = true
	f := &field{s, c}
	hangs, lives := f.named("a", c.Nodes[0]), f.named("b", c.Nodes[1])
	clients := []*holdfast.Client{
		f.open("timeout=30s"),
		f.brought(holdfast.Options{Timeout: limit}, func(o *redis.ClusterOptions) { o.ReadTimeout = time.Hour }),
	}
	rdb, o, err := redisstore.Connect(f.url(c.Nodes[1].Addr()))
	if err != nil {
		t.Fatal(err)
	}
	store := stores(t, rdb, o)()
	var holds []driver.Hold
	for i, name := range []string{hangs + "x", lives} {
		for _, locks := range clients { // which then know the nodes
			f.unlock(f.lock(locks, name, nil))
		}
		g, err := store.Try(t.Context(), driver.Request{
			Name: f.named(fmt.Sprint("held", i), c.Nodes[i]), Kind: driver.Mutex, Owner: ours, TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
		})
		if err != nil {
			t.Fatal(err)
		}
		holds = append(holds, g.Hold)
	}

	c.Nodes[0].Stop()
	renewed := make(chan int, 2)
	go store.Renew(t.Context(), holds, func(i int, _ driver.Validity, _ error) { renewed <- i })
	if i := <-renewed; i != 1 {
		t.Errorf("the hold of the node that hangs had an answer first")
	}
	for _, locks := range clients {
		var stuck sync.WaitGroup
		var back atomic.Int32
		for range 3 * redisstore.LaneCount {
			stuck.Go(func() {
				_, _ = locks.Mutex(hangs, long).TryLock(t.Context())
				back.Add(1)
			})
		}
		f.unlock(f.lock(locks, lives, nil))
		if n := back.Load(); n > 0 {
			t.Errorf("%d calls to a node that hangs have returned before one to another", n)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		if _, err := locks.Mutex(hangs, long).TryLock(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("TryLock: %v, want %v", err, context.DeadlineExceeded)
		}
		cancel()
		defer stuck.Wait()
	}
	c.Nodes[0].Cont()
}

// Many holds all over a cluster cost each node a round trip for five hundred, though
// each slot needs a script of its own.
func TestManyHoldsInCluster(t *testing.T) { // not parallel: a moving slot would add round trips
	c := redistest.SharedCluster(t)
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs()})
	var trips trips
	rdb.OnNewNode(func(node *redis.Client) { node.AddHook(&trips) })
	store := stores(t, rdb, &redisstore.Options{Prefix: rand.Text() + ":"})()
	const holds = 3000
	hs := make([]driver.Hold, holds)
	for i := range hs {
		hs[i] = driver.Hold{Name: fmt.Sprint(i), Kind: driver.Mutex, Owner: ours, TTL: time.Minute}
	}
	g, err := store.Try(t.Context(), driver.Request{Name: "7", Kind: driver.Mutex, Owner: ours, TTL: limit / 2, NotAfter: time.Now().Add(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	renew := func() (kept int) {
		store.Renew(t.Context(), hs, func(i int, v driver.Validity, err error) {
			switch {
			case err == nil && hs[i].Name == g.Hold.Name && v.TTL > limit:
				kept++
			case !errors.Is(err, driver.ErrGone):
				t.Errorf("hold %s: %v, %v", hs[i].Name, v, err)
			}
		})
		return kept
	}
	renew() // each node gets to know the script
	trips.n.Store(0)
	if n := renew(); n != 1 {
		t.Errorf("%d holds were kept, want 1", n)
	}
	if n, most := trips.n.Load(), int32(holds/500+2*3); n > most { // none is full to the brim
		t.Errorf("%d round trips for %d holds, want at most %d", n, holds, most)
	}
}

// TestDoctorCluster: each master is looked at, and one that is gone is a finding of
// its own. A store that knows a single node is told so.
func TestDoctorCluster(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true})
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	count := func(check, says string) (nodes []string) {
		found, err := store.Diagnose(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			if f.Check == check && strings.Contains(f.Found, says) {
				nodes = append(nodes, f.Node)
			}
		}
		return nodes
	}
	dies := c.Master("k")
	if got := count("cluster", "all slots are served"); len(got) != 3 || !slices.Contains(got, dies.Addr()) {
		t.Errorf("looked at %v, want three masters, of which one is %s", got, dies.Addr())
	}
	for check, differs := range map[string]string{"server": "up for", "memory": "used"} {
		if got := count(check, differs); len(got) > 0 {
			t.Errorf("%v say of their %s what differs, so that each needs a line: %s", got, check, differs)
		}
	}
	s := newSite(t, c.Nodes[0], redisstore.HashLayout)
	if f := s.finds(s.store(), "cluster"); f.Severity != driver.Critical || f.Settings[0].Line != "redis+cluster://"+s.Addr() {
		t.Errorf("of a store that knows one node: %+v", f)
	}
	c.Watch()
	c.Replica(dies).Kill() // nobody takes its place
	dies.Kill()
	if got := count("server", "it gives no answer"); !slices.Contains(got, dies.Addr()) {
		t.Errorf("%v give no answer, want %s", got, dies.Addr())
	}
	testutil.Eventually(s, "known to be down", func() bool { return len(count("cluster", "state is fail")) > 0 })
}

// Replicas that do not exist are missed, also those of a node to which a lock moves.
func TestTooManyReplicas(t *testing.T) {
	t.Parallel()
	g, c := redistest.SharedGroup(t), redistest.SharedCluster(t)
	refused(t, openURL(t, g.URL()+"?replicas=3&replicas_timeout=2s&prefix="+rand.Text()), "2 of 3 replicas")

	f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
	open := func(prefix string) *holdfast.Client {
		return openURL(t, "redis+cluster://"+f.Addr()+"?replicas=2&replicas_timeout=1s&prefix="+prefix)
	}
	refused(t, open(f.prefix), "1 of 2 replicas")
	moving := "{" + f.prefix + "}"
	m := c.StartMove(moving, f.other(moving))
	refused(t, open(moving), "1 of 2 replicas")
	m.Keys()
	m.Finish()
}

// TestLeaveRedirected: nor does a caller wait for the node of a cluster to which the
// request was sent on.
func TestLeaveRedirected(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	s := newSite(t, c.Nodes[0], redisstore.HashLayout)
	s.cluster = true
	f := &field{s, c}
	f.prefix = "{" + f.prefix + "}:"
	locks := f.open("timeout=1h")
	for range 20 {
		f.unlock(f.lock(locks, "k", long))
	}
	to := f.other(f.prefix)
	c.StartMove(f.prefix, to)
	to.Do("CLIENT", "PAUSE", time.Hour.Milliseconds(), "WRITE")
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	lock := begin(func() error { _, err := locks.Mutex("new", long).Lock(ctx); return err })
	if err := testutil.Receive(t, "Lock", lock); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Lock: %v, want %v", err, context.DeadlineExceeded)
	}
	to.Do("CLIENT", "UNPAUSE")
}
