//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestB119FailoverWithLiveMaster replaces a master that keeps running, as in an upgrade.
// A waiter must be notified of a release on the new master, although the old one still
// acts as a master.
func TestB119FailoverWithLiveMaster(t *testing.T) {
	t.Parallel()
	const soon = 6 * time.Second // after that, a periodic registry write would reveal the new master
	for name, client := range map[string]struct {
		open   func(*testing.T, *redistest.Group) *holdfast.Client
		within time.Duration
	}{
		"url":                {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openURL(t, g.URL()+"?timeout=3s") }, soon},
		"user client":        {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openFailover(t, g) }, soon},
		"user client in use": {func(t *testing.T, g *redistest.Group) *holdfast.Client { return openFailover(t, g, warmPools) }, soon},
		"copy of a client": {func(t *testing.T, g *redistest.Group) *holdfast.Client {
			return newFromClient(t, redis.NewFailoverClient(failoverOptions(g)).WithTimeout(3*time.Second))
		}, waitTimeout},
		"as a cluster": {func(t *testing.T, g *redistest.Group) *holdfast.Client {
			return newFromClient(t, redis.NewFailoverClusterClient(failoverOptions(g)))
		}, waitTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			open := client.open
			g := redistest.StartGroup(t, redistest.Spec{})
			e := newEnv(t, g.Master(), redisstore.HashLayout)
			e.prefix = ""
			holder, waiter := open(t, g), open(t, g)
			o := &holdfast.MutexOptions{TTL: 5 * time.Minute}
			held := e.lock(holder, "k", o)
			acquired := make(chan error, 1)
			go func() {
				l, err := waiter.Mutex("k", o).Lock(t.Context())
				if err == nil {
					err = l.Unlock()
				}
				acquired <- err
			}()
			e.waitSubscribed(e.channel("k"))
			e.Do("WAIT", 2, 0)
			promoted := g.Failover()
			g.Partition(e.Server) // a demotion by the sentinels would close the waiter's connection
			testutil.Eventually(e, "the holder's requests reach the new master", func() bool {
				l, err := holder.Mutex("other", o).TryLock(t.Context())
				if err != nil {
					return false
				}
				defer l.Unlock()
				return promoted.Do("EXISTS", "other") == int64(1)
			})
			e.unlock(held)
			released := time.Now()
			select {
			case err := <-acquired:
				if err != nil {
					t.Error(err)
				}
			case <-time.After(waitTimeout):
				t.Error("the waiter was not woken")
			}
			if d := time.Since(released); d > client.within {
				t.Errorf("the waiter acquired the lock after %v, want at most %v", d, client.within)
			}
		})
	}
}

// warmPools leaves an idle connection in go-redis's command pool and in its pipeline
// pool.
func warmPools(rdb *redis.Client) {
	ctx := context.Background()
	rdb.Ping(ctx)
	_, _ = rdb.Pipelined(ctx, func(p redis.Pipeliner) error { return p.Ping(ctx).Err() })
}

// openFailover opens a client over a go-redis failover client with default options.
func openFailover(t *testing.T, g *redistest.Group, before ...func(*redis.Client)) *holdfast.Client {
	rdb := redis.NewFailoverClient(failoverOptions(g))
	for _, f := range before {
		f(rdb)
	}
	return newFromClient(t, rdb)
}

// newFromClient opens a client over rdb. Both are closed when the test ends.
func newFromClient(t *testing.T, rdb redis.UniversalClient) *holdfast.Client {
	t.Helper()
	t.Cleanup(func() { rdb.Close() })
	c, err := redisstore.New(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(canceledContext()) })
	return c
}

// TestSentinelFailover checks that a Sentinel URL reaches the master before and after a
// failover, also with TLS and passwords.
func TestSentinelFailover(t *testing.T) {
	t.Parallel()
	for name, spec := range map[string]redistest.Spec{"plain": {}, "tls": {TLS: true, Password: "p/w"}} {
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
			c := mustOpen(t, address, nil)
			defer func() {
				if err := c.Close(context.Background()); err != nil {
					t.Error(err)
				}
			}()
			cycle := func(name string) error {
				l, err := c.Mutex(name, nil).Lock(t.Context())
				if err != nil {
					return err
				}
				return l.Unlock()
			}
			if err := cycle("before"); err != nil {
				t.Fatal(err)
			}
			first.Kill()
			g.WaitFailover(first)
			if err := cycle("after"); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestOldMasterResumes freezes a master until it is replaced. When it resumes, it
// accepts writes until a sentinel demotes it. A Sentinel client must not use its
// existing connections to that server.
func TestOldMasterResumes(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	old := g.Master()
	c := openURL(t, g.URL()+"?timeout=3s")
	const locks = 40
	lockAll := func(name string) (leases []*holdfast.Lease) {
		t.Helper()
		got := make(chan *holdfast.Lease)
		for i := range locks { // enough concurrent calls to use every connection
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
	before := lockAll("before")
	old.Do("WAIT", 2, 0)
	old.Freeze()
	promoted := g.WaitFailover(old)
	if err := before[0].Unlock(); err != nil { // the client detects the failover here
		t.Log(err)
	}
	old.Thaw()
	lockAll("after")
	for i := range locks {
		if promoted.Do("EXISTS", fmt.Sprint("after", i)) != int64(1) {
			t.Errorf("lock %d is not on the new master", i)
		}
	}
}

// TestFrozenSentinel checks that a client finds the master while any one sentinel is
// frozen.
func TestFrozenSentinel(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c := openURL(t, g.URL()+"?timeout=2s")
	for _, s := range g.Sentinels {
		s.Freeze()
		g.Servers[0].Do("CLIENT", "KILL", "TYPE", "normal") // forces a new master lookup
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		if err := c.Do(ctx, "k", noop); err != nil {
			t.Error(err)
		}
		cancel()
		s.Thaw()
	}
}

// TestNewMasterOutOfMemory promotes a replica that has no memory to store its epoch.
// Acquires fail, as on any full server, but a held lock can be renewed and released.
func TestNewMasterOutOfMemory(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c := openURL(t, g.URL()+"?timeout=3s")
	l, err := c.Mutex("k", longTTL).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.Servers[0].Do("WAIT", 2, 0)
	for _, s := range g.Servers[1:] {
		s.Do("CONFIG", "SET", "maxmemory", 1)
	}
	g.Failover()
	testutil.Eventually(t, "the new master refuses an acquire", func() bool { // the old master may reply first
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
