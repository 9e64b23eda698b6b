package redisstore_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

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

// Clients that find the master through sentinels hand a replicated lock over, and
// diagnose the sentinels.
func TestSentinelSmoke(t *testing.T) {
	eachLayout(t, func(t *testing.T) *redistest.Server { return redistest.SharedGroup(t).Master() }, func(s *site) {
		g := redistest.SharedGroup(s)
		address := g.URL() + "?replicas=2&replicas_timeout=15s&layout=" + string(s.layout) + "&prefix=" + s.prefix
		a, b := openURL(s.T, address), openURL(s.T, address)
		l := s.lock(a, "k", long)
		for _, server := range g.Servers {
			if server.Do("EXISTS", s.key("k")) != int64(1) {
				s.Errorf("the lock is not on %s", server.Addr())
			}
		}
		next := begin(func() error { return b.Do(within(s), "k", nothingToDo) })
		s.subscribed(s.channel("k"))
		s.unlock(l)
		if err := <-next; err != nil {
			s.Error(err)
		}
		found, err := a.Diagnose(s.Context())
		if err != nil || !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == "sentinels" }) {
			s.Errorf("Diagnose = %+v, %v; want a finding about the sentinels", found, err)
		}
	})
}

// A client of go-redis outlives those who keep locks by it, and does not keep them in
// memory.
func TestForgottenByFailoverClient(t *testing.T) {
	t.Parallel()
	rdb := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "nobody", SentinelAddrs: throughSentinels(redistest.SharedGroup(t)).SentinelAddrs})
	defer rdb.Close()
	store := func() weak.Pointer[redisstore.Store] {
		s, err := redisstore.NewStore(rdb, nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = s.Close(ended())
		return weak.Make(s)
	}()
	testutil.Eventually(t, "the store is collected", func() bool {
		runtime.GC()
		return store.Value() == nil
	})
}

func throughSentinels(g *redistest.Group) *redis.FailoverOptions {
	o := &redis.FailoverOptions{MasterName: redistest.GroupName}
	for _, s := range g.Sentinels {
		o.SentinelAddrs = append(o.SentinelAddrs, s.Addr())
	}
	return o
}
