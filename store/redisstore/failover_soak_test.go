//go:build soak

package redisstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A master is replaced while it lives on, as at an upgrade. Who waits hears of a
// release at the new one, though the old one still takes itself for the master.
func TestB119ReplacedAlive(t *testing.T) {
	const soon = 6 * time.Second // later it writes its record, and sees where that goes
	for name, client := range map[string]struct {
		open   func(*testing.T, *redistest.Group) *holdfast.Client
		within time.Duration
	}{
		"url":               {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openURL(t, g.URL()+"?timeout=3s") }, soon},
		"own client":        {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openFailover(t, g) }, soon},
		"own client in use": {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openFailover(t, g, use) }, soon},
		"copy of a client": {func(t *testing.T, g *redistest.Group) *holdfast.Client {
			return bring(t, redis.NewFailoverClient(throughSentinels(g)).WithTimeout(3*time.Second))
		}, limit},
		"as a cluster": {func(t *testing.T, g *redistest.Group) *holdfast.Client {
			return bring(t, redis.NewFailoverClusterClient(throughSentinels(g)))
		}, limit},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			open := client.open
			g := redistest.StartGroup(t, redistest.Spec{})
			s := newSite(t, g.Master(), redisstore.HashLayout)
			s.prefix = ""
			holder, waiter := open(t, g), open(t, g)
			o := &holdfast.MutexOptions{TTL: 5 * time.Minute}
			held := s.lock(holder, "k", o)
			entered := make(chan error, 1)
			go func() {
				l, err := waiter.Mutex("k", o).Lock(t.Context())
				if err == nil {
					err = l.Unlock()
				}
				entered <- err
			}()
			s.subscribed(s.channel("k"))
			s.Do("WAIT", 2, 0)
			heir := g.Failover()
			g.Part(s.Server) // or it would be made a replica, and break the waiter's connection
			testutil.Eventually(s, "the holder's requests reach the new master", func() bool {
				l, err := holder.Mutex("other", o).TryLock(t.Context())
				if err != nil {
					return false
				}
				defer l.Unlock()
				return heir.Do("EXISTS", "other") == int64(1)
			})
			s.unlock(held)
			released := time.Now()
			select {
			case err := <-entered:
				if err != nil {
					t.Error(err)
				}
			case <-time.After(limit):
				t.Error("it sleeps on")
			}
			if d := time.Since(released); d > client.within {
				t.Errorf("it entered after %v, want at most %v", d, client.within)
			}
		})
	}
}

// use leaves idle connections of both kinds that go-redis has.
func use(rdb *redis.Client) {
	ctx := context.Background()
	rdb.Ping(ctx)
	_, _ = rdb.Pipelined(ctx, func(p redis.Pipeliner) error { return p.Ping(ctx).Err() })
}

// Whose password was changed goes on holding for a while, and listening. The server
// is not stormed meanwhile with connections that it refuses.
func TestRefusedListener(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	for name, connect := range map[string]func(*redis.Options) *redis.Client{
		"server": redis.NewClient,
		"sentinel": func(o *redis.Options) *redis.Client {
			f := throughSentinels(g)
			f.Username, f.Password, f.Dialer, f.MaxRetries = o.Username, o.Password, o.Dialer, o.MaxRetries
			return redis.NewFailoverClient(f)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, g.Master(), redisstore.HashLayout)
			user := rand.Text()
			s.Do("ACL", "SETUSER", user, "on", ">old", "~*", "&*", "+@all")
			var dials atomic.Int32
			rdb := connect(&redis.Options{
				Addr: s.Addr(), Username: user, Password: "old", MaxRetries: -1,
				Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
					if addr == s.Addr() {
						dials.Add(1)
					}
					return new(net.Dialer).DialContext(ctx, network, addr)
				},
			})
			defer rdb.Close()
			c, err := redisstore.New(rdb, &redisstore.Options{Prefix: s.prefix})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(ended())
			s.lock(c, "k", &holdfast.MutexOptions{TTL: 5 * time.Minute})
			testutil.Eventually(s, "it listens", func() bool {
				return regexp.MustCompile("cmd=subscribe user=" + user).MatchString(s.Do("CLIENT", "LIST").(string))
			})
			s.Do("ACL", "SETUSER", user, "resetpass", ">new")
			s.Do("CLIENT", "KILL", "USER", user)
			before, began := dials.Load(), time.Now()
			testutil.Eventually(s, "it has tried two dozen times", func() bool { return dials.Load() >= before+24 })
			if took := time.Since(began); took < 1600*time.Millisecond { // a busy machine takes longer
				t.Errorf("two dozen connections within %v", took)
			}
		})
	}
}

// openFailover brings a client of go-redis with its defaults.
func openFailover(t *testing.T, g *redistest.Group, before ...func(*redis.Client)) *holdfast.Client {
	rdb := redis.NewFailoverClient(throughSentinels(g))
	for _, f := range before {
		f(rdb)
	}
	return bring(t, rdb)
}

// bring returns a client of ours over one of go-redis.
func bring(t *testing.T, rdb redis.UniversalClient) *holdfast.Client {
	t.Helper()
	t.Cleanup(func() { rdb.Close() })
	c, err := redisstore.New(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(ended()) })
	return c
}

// TestSentinels: a URL of sentinels leads to the master, with TLS and passwords
// too, and to its successor.
func TestSentinels(t *testing.T) {
	for name, spec := range map[string]redistest.Spec{"plain": {}, "secret": {TLS: true, Password: "p/w"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := redistest.StartGroup(t, spec)
			first := g.Master()
			address := g.URL()
			if spec.TLS {
				password := filepath.Join(t.TempDir(), "password")
				if err := os.WriteFile(password, []byte(spec.Password), 0o600); err != nil {
					t.Fatal(err)
				}
				address += "?" + url.Values{
					"tls_ca": {first.CAFile()}, "tls_cert": {first.CertFile()}, "tls_key": {first.KeyFile()},
					"sentinel_password_file": {password},
				}.Encode()
			}
			c := reach(t, address, nil)
			defer func() {
				if err := c.Close(context.Background()); err != nil {
					t.Error(err)
				}
			}()
			use := func(name string) error {
				l, err := c.Mutex(name, nil).Lock(t.Context())
				if err != nil {
					return err
				}
				return l.Unlock()
			}
			if err := use("before"); err != nil {
				t.Fatal(err)
			}
			first.Kill()
			g.Successor(first)
			if err := use("after"); err != nil {
				t.Error(err)
			}
		})
	}
}

// A master hangs, is replaced, and goes on as if nothing had been: it takes writes
// until a sentinel tells it. No client that follows the sentinels asks it again,
// though it was connected.
func TestThawedMaster(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	old := g.Master()
	c := openURL(t, g.URL()+"?timeout=3s")
	const locks = 40
	each := func(name string) (leases []*holdfast.Lease) {
		t.Helper()
		got := make(chan *holdfast.Lease)
		for i := range locks { // so many at once use all connections
			go func() {
				l, err := c.Mutex(fmt.Sprint(name, i), nil).Lock(t.Context())
				if err != nil {
					t.Error(err)
				}
				got <- l
			}()
		}
		for range locks {
			leases = append(leases, <-got)
		}
		return leases
	}
	before := each("before")
	old.Do("WAIT", 2, 0)
	old.Stop()
	heir := g.Successor(old)
	if err := before[0].Unlock(); err != nil { // it notices
		t.Log(err)
	}
	old.Cont()
	each("after")
	for i := range locks {
		if heir.Do("EXISTS", fmt.Sprint("after", i)) != int64(1) {
			t.Errorf("lock %d is not on the new master", i)
		}
	}
}

// A sentinel hangs. The others are asked, whichever it is.
func TestFrozenSentinel(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c := openURL(t, g.URL()+"?timeout=2s")
	for _, s := range g.Sentinels {
		s.Stop()
		g.Servers[0].Do("CLIENT", "KILL", "TYPE", "normal") // the next request asks for the master
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if err := c.Do(ctx, "k", func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
			t.Error(err)
		}
		cancel()
		s.Cont()
	}
}

// A replica in a cluster takes its master's place, without the latest grants and
// with a clock that is behind.
func TestTokensAfterClusterFailover(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, clocked)
	master := c.Master("k")
	heir := c.Replica(master)
	heir.Skew(-30 * time.Minute)
	locks := openURL(t, "redis+cluster://"+master.Addr())
	s := newSite(t, master, "")
	s.token(locks, "k")
	heir.Stop()
	master.Do("CLIENT", "KILL", "TYPE", "replica")
	lost := s.token(locks, "k")
	master.Kill()
	heir.Cont()
	c.Promote(heir)
	if token := s.token(openURL(t, "redis+cluster://"+heir.Addr()), "k"); token <= lost {
		t.Errorf("the new master gave %d, the old one %d", token, lost)
	}
}

// A new master has no room for its epoch: no lock can be taken, as on any server
// that is full, but one that is held is renewed and released.
func TestFullHeir(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c := openURL(t, g.URL()+"?timeout=3s")
	l, err := c.Mutex("k", long).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.Servers[0].Do("WAIT", 2, 0)
	for _, s := range g.Servers[1:] {
		s.Do("CONFIG", "SET", "maxmemory", 1)
	}
	g.Failover()
	testutil.Eventually(t, "refused", func() bool { // by the old master for another reason, if at all
		_, err := c.Mutex("other", nil).TryLock(t.Context())
		return errors.Is(err, holdfast.ErrRefused) && strings.Contains(err.Error(), "maxmemory")
	})
	if err := l.Extend(t.Context(), time.Hour); err != nil {
		t.Errorf("Extend: %v", err)
	}
	if err := l.Unlock(); err != nil {
		t.Error(err)
	}
}

// With replicas=1 a lock counts only when a replica has it: without one it is given
// back, and a lease ends that cannot be renewed there.
func TestReplicas(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	master := g.Master()
	c := openURL(t, g.URL()+"?replicas=1&replicas_timeout=1s")
	held, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 4 * time.Second}).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.Cut(master)
	refused(t, c, "0 of 1 replicas")
	free := func() bool { return master.Do("EXISTS", "k") == int64(0) }
	testutil.Eventually(t, "given back", free)
	<-held.Context().Done()
	if cause := context.Cause(held.Context()); !errors.Is(cause, holdfast.ErrLost) {
		t.Errorf("the lease ended with %v", cause)
	}

	g.Heal(master)
	g.Servers[2].Kill() // so that the other one confirms, and takes over
	g.Settle()
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	master.Kill() // and its heir has the lock
	other := openURL(t, "redis://"+g.Successor(master).Addr())
	if _, err := other.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("after the failover: %v", err)
	}
	if err := unlock(l); err != nil {
		t.Error(err)
	}
}

// TestDoctorSentinels: sentinels that are gone, or too few, are found while the
// master is well.
func TestDoctorSentinels(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c, err := redisstore.Open(t.Context(), g.URL(), unhurried)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.Background())
	find := func() map[string]string {
		found, err := c.Diagnose(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		said := map[string]string{}
		for _, f := range found {
			if f.Check == "sentinels" {
				said[f.Node] = f.Severity.String() + ": " + f.Found
			}
		}
		return said
	}
	testutil.Eventually(t, "known to be three", func() bool {
		got := find()
		return len(got) == 1 && got[""] == "fine: all answer, and are enough to replace the master"
	})
	g.Watch()
	g.Sentinels[0].Kill()
	if got := find()[g.Sentinels[0].Addr()]; !strings.HasPrefix(got, "warning: a sentinel gives no answer") {
		t.Errorf("of one that is gone: %q", got)
	}
	testutil.Eventually(t, "known to be two", func() bool {
		return strings.HasPrefix(find()[g.Sentinels[1].Addr()], "warning: it knows of 2 sentinels")
	})
	g.Sentinels[2].Kill()
	testutil.Eventually(t, "known to be too few", func() bool {
		return strings.HasPrefix(find()[g.Sentinels[1].Addr()], "warning: it sees too few other sentinels")
	})
	g.Sentinels[1].Do("SENTINEL", "SET", redistest.GroupName, "quorum", 1)
	g.Sentinels[1].Do("SENTINEL", "RESET", redistest.GroupName) // which forgets the others
	if got := find()[g.Sentinels[1].Addr()]; got != "warning: it knows of 1 sentinel, itself included" {
		t.Errorf("of the last one: %q", got)
	}
}
