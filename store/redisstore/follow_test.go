package redisstore_test

import (
	"context"
	"crypto/rand"
	"net"
	"regexp"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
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
		"url":               {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openURL(t, g.URL()) }, soon},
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
			s.until("the holder's requests reach the new master", func() bool {
				l, err := holder.Mutex("other", o).TryLock(t.Context())
				if err != nil {
					return false
				}
				defer l.Unlock()
				return heir.Do("EXISTS", "other") == int64(1)
			})
			s.unlock(held)
			released, stalls := time.Now(), stopwatch(t)
			select {
			case err := <-entered:
				if err != nil {
					t.Error(err)
				}
			case <-time.After(limit):
				t.Error("it sleeps on")
			}
			if d := time.Since(released); d > client.within+stalls() {
				t.Errorf("it entered after %v, while this machine stalled for %v", d, stalls())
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
			s.until("it listens", func() bool {
				return regexp.MustCompile("cmd=subscribe user=" + user).MatchString(s.Do("CLIENT", "LIST").(string))
			})
			s.Do("ACL", "SETUSER", user, "resetpass", ">new")
			s.Do("CLIENT", "KILL", "USER", user)
			before, began := dials.Load(), time.Now()
			s.until("it has tried two dozen times", func() bool { return dials.Load() >= before+24 })
			if took := time.Since(began); took < 1600*time.Millisecond { // a busy machine takes longer
				t.Errorf("two dozen connections within %v", took)
			}
		})
	}
}

// A client of go-redis outlives those who keep locks by it, and does not keep them in
// memory.
func TestForgottenByFailoverClient(t *testing.T) {
	t.Parallel()
	rdb := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "nobody", SentinelAddrs: []string{"127.0.0.1:1"}})
	defer rdb.Close()
	store := func() weak.Pointer[redisstore.Store] {
		s, err := redisstore.NewStore(rdb, nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = s.Close(ended())
		return weak.Make(s)
	}()
	for late := time.Now().Add(limit); store.Value() != nil; runtime.GC() {
		if time.Now().After(late) {
			t.Fatal("the store is still there")
		}
	}
}

func throughSentinels(g *redistest.Group) *redis.FailoverOptions {
	o := &redis.FailoverOptions{MasterName: redistest.GroupName}
	for _, s := range g.Sentinels {
		o.SentinelAddrs = append(o.SentinelAddrs, s.Addr())
	}
	return o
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
