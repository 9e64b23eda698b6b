//go:build soak

package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestManyHolds: ten thousand locks are kept with a round trip for five hundred
// each time, and by a handful of goroutines and connections.
func TestManyHolds(t *testing.T) { // not parallel: it counts goroutines
	const holds, batch, sample = 10_000, 500, 500
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := s.open("timeout=30s") // a slow machine is no reason for more connections
	s.unlock(s.lock(locks, "warm up", nil))
	goroutines, connections := runtime.NumGoroutine(), s.Clients()
	begin := time.Now()
	s.lockMany(locks, "sample:", sample, time.Hour)
	// A slow machine has longer for all than it needs to lock them.
	ttl := max(15*time.Second, 2*holds/sample*time.Since(begin))
	leases := s.lockMany(locks, "job:", holds, ttl)

	s.ResetCommands()
	begin = time.Now()
	mostG, mostC, trips, renewed := 0, 0, 0, 0
	for renewed < 2*holds && leases[0].Check() == nil {
		time.Sleep(50 * time.Millisecond)
		mostG, mostC = max(mostG, runtime.NumGoroutine()-goroutines), max(mostC, s.Clients()-connections)
		trips, renewed = s.renewals()
	}
	t.Logf("%d renewals in %d round trips; %d goroutines and %d connections more than with none", renewed, trips, mostG, mostC)
	// Some are renewed apart, more so on a busy machine: each of their groups has a rest.
	rounds := int(time.Since(begin)/(ttl/3)) + 1
	if most := renewed/batch + 3*rounds; trips > most {
		t.Errorf("%d renewals took %d round trips, want at most %d", renewed, trips, most)
	}
	if mostG > 20 || mostC > 4 {
		t.Errorf("%d goroutines and %d connections more than with none, want at most 20 and 4", mostG, mostC)
	}
	for _, l := range leases {
		if err := l.Check(); err != nil {
			t.Fatal(err)
		}
	}
	if err := locks.Close(ended()); !errors.Is(err, context.Canceled) { // their TTL frees them
		t.Error(err)
	}
}

// renewals counts the requests that renew, and what they renew, since ResetCommands:
// besides them only records are written, each of which may raise the life of their index.
func (s *site) renewals() (requests, holds int) {
	s.Helper()
	n := s.Commands()
	return n["evalsha"] - n["zadd"], n["pexpire"] - n["zadd"]
}

// lockMany takes many locks, two at a time.
func (s *site) lockMany(locks *holdfast.Client, name string, n int, ttl time.Duration) []*holdfast.Lease {
	s.Helper()
	const lines = 2
	leases := make([]*holdfast.Lease, n)
	var all sync.WaitGroup
	for line := range lines {
		all.Go(func() {
			for i := line; i < n && !s.Failed(); i += lines {
				var err error
				leases[i], err = locks.Mutex(fmt.Sprint(name, i), &holdfast.MutexOptions{TTL: ttl}).Lock(s.Context())
				if err != nil {
					s.Error(err)
				}
			}
		})
	}
	all.Wait()
	if s.Failed() {
		s.FailNow()
	}
	return leases
}

// A crowd is goroutines of one client that wait for names which another holds.
type crowd struct {
	*site
	m       *redistest.Monitor
	holders []*holdfast.Lease
	home    context.CancelFunc // ends the waiting
	all     sync.WaitGroup
	sent    []string      // until all were waiting
	asked   time.Duration // within which they asked for the names
	took    time.Duration // until there was quiet
	conns   int           // connections more than before
}

// gather makes n goroutines wait for some names.
func gather(t *testing.T, n, names int) *crowd {
	s, m := alone(t, redisstore.HashLayout)
	c := &crowd{site: s, m: m}
	holder, locks := s.open(), s.open()
	name := func(i int) string { return fmt.Sprint("name:", i%names) }
	for i := range names {
		c.holders = append(c.holders, s.lock(holder, name(i), &holdfast.MutexOptions{TTL: 5 * time.Minute, NoRenew: true}))
	}
	s.unlock(s.lock(locks, "warm up", nil))
	c.settle()
	before := s.Clients()
	begin := time.Now()
	ctx, home := context.WithCancel(t.Context())
	c.home = func() { home(); c.all.Wait() }
	t.Cleanup(c.home)
	for i := range n {
		c.all.Go(func() {
			_, err := locks.Mutex(name(i), nil).Lock(ctx)
			if !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("a waiter was told %v, want that it is held, and the context has ended", err)
			}
		})
	}
	testutil.Eventually(c, "two attempts for each name, before and after listening", func() bool {
		c.sent = append(c.sent, sent(m)...)
		return count(c.sent)["evalsha"] >= 2*names
	})
	c.asked = time.Since(begin)
	c.sent = append(c.sent, c.settle()...)
	c.took = time.Since(begin)
	c.conns = s.Clients() - before
	return c
}

// settle waits until nothing has been sent for longer than a client's record
// takes to be written, and returns what was.
func (c *crowd) settle() (commands []string) {
	testutil.Eventually(c, "quiet", func() bool {
		time.Sleep(1500 * time.Millisecond)
		some := sent(c.m)
		commands = append(commands, some...)
		return len(some) == 0
	})
	return commands
}

// count tells how often each command is among some.
func count(commands []string) map[string]int {
	counts := map[string]int{}
	for _, name := range commands {
		counts[name]++
	}
	return counts
}

// listeners counts the connections that have subscribed to something.
func (c *crowd) listeners() int {
	return len(regexp.MustCompile(` sub=[1-9]`).FindAllString(c.Do("CLIENT", "LIST").(string), -1))
}

// watch watches for a while, in which nothing may be sent but what each client
// sends every ten seconds: its record, and a ping over its quiet subscription.
func (c *crowd) watch(d time.Duration, clients int) {
	c.Helper()
	begin := time.Now()
	time.Sleep(d)
	got := sent(c.m)
	most, counts := regular(time.Since(begin))*clients, count(got)
	if counts["record"] > most || counts["ping"] > most || counts["record"]+counts["ping"] < len(got) {
		c.Errorf("within %v %d clients sent %q, want a record and a ping every ten seconds", d, clients, got)
	}
}

// regular is how often a client may do within d what it does every ten seconds.
func regular(d time.Duration) int { return int(d/(10*time.Second)) + 1 }

// TestWaitersCost: a thousand goroutines that wait for one name send what one
// sends, and while nothing changes next to nothing; a hundred names are listened
// to over one connection; and who neither holds nor waits sends nothing at all.
func TestWaitersCost(t *testing.T) {
	t.Parallel()
	concurrently(t, map[string]func(*testing.T){
		"one": func(t *testing.T) {
			c := gather(t, 1, 1)
			c.traffic(1)
			c.home()
			for _, l := range c.holders {
				c.unlock(l)
			}
			testutil.Eventually(c, "unsubscribed", func() bool { return c.listeners() == 0 })
			c.settle()
			c.watch(11*time.Second, 0)
		},
		"a thousand": func(t *testing.T) {
			c := gather(t, 1000, 1)
			c.traffic(1)
			if c.conns > 4 {
				t.Errorf("they have %d connections more, want at most 4", c.conns)
			}
			c.watch(4*time.Second, 2)
		},
		"a hundred names": func(t *testing.T) {
			c := gather(t, 1000, 100)
			c.traffic(100)
			if n := c.listeners(); n != 2 {
				t.Errorf("%d connections listen, want one of those who wait and one of the holder", n)
			}
			c.watch(4*time.Second, 2)
		},
	})
}

// traffic checks what a crowd has sent while it gathered: for each name two
// attempts, before and after the subscription, which a busy machine may delay: then
// clients look again, no more often than four times a second. Both clients may have had
// their record to write, and the holder, who has listened for longer, to ping.
func (c *crowd) traffic(names int) {
	c.Helper()
	counts := count(c.sent)
	c.Logf("sent: %v; %d connections more; after %v they had asked, after %v there was quiet", counts, c.conns, c.asked, c.took)
	looks := 2 + int(c.asked/(250*time.Millisecond))
	most := map[string]int{
		"evalsha": looks * names, "subscribe": names, "hello": c.conns,
		"record": 2 * regular(c.took), "ping": regular(c.took),
	}
	if slices.ContainsFunc(c.sent, func(command string) bool { return counts[command] > most[command] }) {
		c.Errorf("waiting for %d names took %v, want two attempts and a subscription each", names, counts)
	}
}

// After its connection broke, a waiter is woken by messages again.
func TestSubscriptionRestored(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		a, b := s.open("peers=none"), s.open("peers=none")
		l := s.lock(a, "k", long)
		channel := s.free("k")
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(s.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		for range 3 {
			s.subscribed(channel)
			before := s.listeners()
			s.Do("CLIENT", "KILL", "TYPE", "pubsub")
			testutil.Eventually(s, "connected again", func() bool { now := s.listeners(); return now != "" && now != before })
		}
		s.subscribed(channel)
		s.quiet()
		s.unlock(l)
		select {
		case err := <-granted:
			if err != nil {
				s.Error(err)
			}
		case <-time.After(limit):
			s.Errorf("no message within %v", limit)
		}
	})
}

// listeners names the connections that listen.
func (s *site) listeners() (ids string) {
	s.Helper()
	for line := range strings.Lines(s.Do("CLIENT", "LIST", "TYPE", "pubsub").(string)) {
		id, _, _ := strings.Cut(line, " ")
		ids += id
	}
	return ids
}

// quiet waits until nobody polls.
func (s *site) quiet() {
	s.Helper()
	testutil.Eventually(s, "quiet", func() bool {
		s.ResetCommands()
		time.Sleep(time.Second)
		return s.Commands()["evalsha"] == 0
	})
}

// TestFaultChannelRefused: a user who may not hear of forced releases is woken all the
// same, and need not poll.
func TestFaultChannelRefused(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{ACL: []string{
		"app on nopass ~* &redisson_lock__channel:* +@all",
		"deaf on nopass ~* resetchannels +@all",
	}}
	s := newSite(t, redistest.Start(t, spec), redisstore.HashLayout)
	down := make(chan error, 10)
	c := reach(t, s.url("app:x@"+s.Addr()), &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) {
		if e.Kind == holdfast.SubscriptionDown {
			down <- e.Err
		}
	}})
	defer c.Close(t.Context())
	l := s.lock(s.open(), "k", long)
	next := begin(func() error {
		return c.Do(t.Context(), "k", func(context.Context, *holdfast.Lease) error { return nil })
	})
	s.subscribed(s.channel("k"))
	other := s.lock(c, "other", long) // of which the client wants to hear if it is taken away
	if err := <-down; !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("the subscription failed: %v", err)
	}
	s.Do("CLIENT", "KILL", "TYPE", "pubsub") // after which it asks for both channels at once
	s.subscribed(s.channel("k"))
	deaf := s.openAt("deaf:x@" + s.Addr())
	ctx, leave := context.WithCancel(t.Context())
	left := begin(func() error {
		_, err := deaf.Mutex("k", long).Lock(ctx)
		return err
	})
	asked := s.Monitor()
	looks := map[string]int{}
	testutil.Eventually(s, "who hears nothing has looked again and again", func() bool {
		for _, command := range asked.Seen() {
			for _, x := range []*holdfast.Client{c, deaf} {
				if command.From != "lua" && slices.ContainsFunc(command.Args, func(arg string) bool { return strings.HasPrefix(arg, x.ID()+":") }) {
					looks[x.ID()]++
				}
			}
		}
		return looks[deaf.ID()] >= 6
	})
	if n := looks[c.ID()]; n > 2 { // one may have been under way
		t.Errorf("the waiter who hears of releases polls, too: %d times", n)
	}
	leave()
	<-left
	s.unlock(other)
	s.unlock(l)
	if err := <-next; err != nil {
		t.Error(err)
	}
}
