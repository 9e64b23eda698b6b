package redisstore_test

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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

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
	c := openURL(t, g.URL()+"?timeout=1s")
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

// Trouble with sentinels has errors of its own.
func TestSentinelErrors(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Password: "right"})
	address, _, _ := strings.Cut(g.URL(), "/"+redistest.GroupName)
	fails := func(url string, kind error, says string) {
		t.Helper()
		_, err := redisstore.Open(t.Context(), url, unhurried)
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), says) {
			t.Errorf("said %v: want %v with %q", err, kind, says)
		}
	}
	fails(g.URL(), holdfast.ErrRefused, "HOLDFAST_SENTINEL_PASSWORD")
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("right"), 0o600); err != nil {
		t.Fatal(err)
	}
	fails(address+"/nobody?sentinel_password_file="+password, holdfast.ErrRefused, "no master of that name")
	fails("redis+sentinel://"+g.Servers[0].Addr()+"/any?sentinel_password_file="+password, holdfast.ErrUnavailable, "name the sentinels")
	for _, s := range g.Sentinels {
		s.Kill()
	}
	fails(g.URL(), holdfast.ErrUnavailable, "start the sentinels")
}

// Whatever client of go-redis finds the master, all count tokens alike.
func TestBroughtFailoverClients(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	var addrs []string
	for _, s := range g.Sentinels {
		addrs = append(addrs, s.Addr())
	}
	failover := func() *redis.FailoverOptions {
		return &redis.FailoverOptions{MasterName: redistest.GroupName, SentinelAddrs: addrs}
	}
	s := newSite(t, g.Servers[0], redisstore.HashLayout)
	tokens := []int64{s.token(openURL(t, g.URL()+"?prefix="+s.prefix), "k")}
	for _, rdb := range []redis.UniversalClient{
		redis.NewFailoverClient(failover()),
		redis.NewFailoverClusterClient(failover()),
		redis.NewUniversalClient(&redis.UniversalOptions{MasterName: redistest.GroupName, Addrs: addrs}),
		redis.NewClient(&redis.Options{Addr: s.Addr()}),
	} {
		defer rdb.Close()
		c, err := redisstore.New(rdb, &redisstore.Options{Prefix: s.prefix, Replicas: 1, ReplicasTimeout: 2 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(ended())
		s.Do("DEL", s.counter("k")) // so that the epoch alone counts
		tokens = append(tokens, s.token(c, "k"))
	}
	s.grows(tokens...)
	if ahead := tokens[len(tokens)-1] - tokens[0]; ahead > time.Minute.Microseconds() {
		t.Errorf("the tokens are %d: some have another epoch", tokens)
	}
}
