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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// alone returns a site whose server nobody else uses, and what is sent to it.
func alone(t *testing.T, layout redisstore.Layout) (*site, *redistest.Monitor) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), layout)
	return s, s.Monitor()
}

// sent returns the commands that clients have sent since the monitor's last
// look. Writing a client's record is "record".
func sent(m *redistest.Monitor) (commands []string) {
	for _, c := range m.Seen() {
		name := strings.ToLower(c.Args[0])
		switch {
		case c.From == "lua":
			continue
		case strings.HasPrefix(name, "eval") && strings.Contains(strings.Join(c.Args, " "), "{hf:clients}"):
			name = "record"
		}
		commands = append(commands, name)
	}
	return commands
}

// TestCommandsPerLock: a cycle is two commands, one to lock and one to unlock.
// The first one of a client also connects, looks at the server, leaves the
// client's record, and sends the scripts to a server that does not know them.
func TestCommandsPerLock(t *testing.T) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			look := []string{"time", "info", "info", "eval", "eval"}
			first := slices.Concat([]string{"hello"}, look, look, []string{"record", "evalsha", "evalsha", "eval"})
			for done := false; !done; {
				s, m := alone(t, layout)
				done = s.cycle(m, s.open(), first)
			}
			s, m := alone(t, layout)
			locks := s.open()
			s.unlock(s.lock(locks, "name", nil))
			sent(m)
			for n := 0; n < 100; {
				if s.cycle(m, locks, []string{"evalsha", "evalsha"}) {
					n++
				}
			}
		})
	}
}

// cycle locks and unlocks, and wants just that to be sent. It returns false if that took
// so long that the client may have had a reason to send more.
func (s *site) cycle(m *redistest.Monitor, locks *holdfast.Client, want []string) bool {
	s.Helper()
	start := time.Now()
	s.unlock(s.lock(locks, "name", nil))
	got := sent(m)
	if time.Since(start) > 300*time.Millisecond {
		return false
	}
	if !slices.Equal(got, want) {
		s.Fatalf("a cycle sent %q, want %q", got, want)
	}
	return true
}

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
	c.until("two attempts for each name, before and after listening", func() bool {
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
	c.until("quiet", func() bool {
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
			c.until("unsubscribed", func() bool { return c.listeners() == 0 })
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
