package redisstore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

func newClient(t *testing.T, s *redistest.Server) *redis.Client {
	rdb := dial.NewClient(&redis.Options{Addr: s.Addr()}, time.Minute)
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// New rejects nil clients, including typed nil pointers, and a Ring.
func TestNewRejectsUnusableClient(t *testing.T) {
	ring := redis.NewRing(&redis.RingOptions{Addrs: map[string]string{"a": redistest.Shared(t).Addr()}})
	defer ring.Close()
	for _, rdb := range []redis.UniversalClient{nil, (*redis.Client)(nil), (*redis.ClusterClient)(nil), ring} {
		if _, err := New(rdb, nil); !errors.Is(err, holdfast.ErrInvalid) {
			t.Errorf("New(%T): %v, want %v", rdb, err, holdfast.ErrInvalid)
		}
	}
}

// A client that authenticates in OnConnect works.
func TestOnConnect(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "right"})
	rdb := redis.NewClient(&redis.Options{
		Addr:        s.Addr(),
		ReadTimeout: testutil.Timeout,
		OnConnect:   func(ctx context.Context, conn *redis.Conn) error { return conn.Auth(ctx, "right").Err() },
	})
	defer rdb.Close()
	c, err := New(rdb, &Options{Client: holdfast.Options{Timeout: testutil.Timeout}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if err := c.Ping(t.Context()); err != nil {
		t.Error(err)
	}
}

// Grants and renewals report how far a replica's clock is ahead.
func TestValidityIncludesReplicaSkew(t *testing.T) {
	t.Parallel()
	group := redistest.StartGroup(t, redistest.Spec{Clock: true})
	group.Servers[1].Skew(time.Minute)
	group.Servers[2].Skew(-time.Hour)
	store, err := NewStore(newClient(t, group.Servers[0]), &Options{NoRestartPause: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(t.Context())
	testutil.Eventually(t, "the skew is reported", func() bool {
		g, err := store.Try(t.Context(), driver.Request{
			Name: "n", Kind: driver.Mutex, Owner: "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:1",
			TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
		})
		if err != nil {
			t.Fatal(err)
		}
		renewed := time.Duration(0)
		store.Renew(t.Context(), []driver.Hold{g.Hold}, func(_ int, v driver.Validity, _ error) { renewed = v.Early })
		return min(g.Validity.Early, renewed) >= time.Minute
	})
}

// Errors use URL terms after Open and Go terms after New.
func TestErrorsMatchInterface(t *testing.T) {
	t.Parallel()
	check := func(err error, want string, unwanted ...string) {
		t.Helper()
		has := func(text string) bool { return strings.Contains(err.Error(), text) }
		if err == nil || !has(want) || slices.ContainsFunc(unwanted, has) {
			t.Errorf("got %v, want %q and none of %q", err, want, unwanted)
		}
	}
	cluster := redistest.SharedCluster(t)
	node, name := cluster.Master("a"), "b"
	for cluster.Master(name).Addr() == node.Addr() {
		name += "b"
	}
	tryLock := func(c *holdfast.Client, err error) error {
		if err != nil {
			return err
		}
		defer c.Close(t.Context())
		_, err = c.Mutex(name, nil).TryLock(t.Context())
		return err
	}
	url, rdb := node.URL()+"?timeout=20s", newClient(t, node)
	check(tryLock(Open(t.Context(), url, nil)), "redis+cluster://", "New", "ClusterClient")
	check(tryLock(New(rdb, &Options{Client: holdfast.Options{Timeout: 20 * time.Second}})), "ClusterClient", "://")
	check(tryLock(Open(t.Context(), url+"&token_ttl=1s", nil)), "token_ttl", "Options", "-1")
	check(tryLock(New(rdb, &Options{TokenTTL: time.Second})), "Options.TokenTTL", "token_ttl")
}
