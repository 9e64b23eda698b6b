package integration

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
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestSentinelErrors checks the error for each Sentinel misconfiguration or outage.
func TestSentinelErrors(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Password: "right"})
	address, _, _ := strings.Cut(g.URL(), "/"+redistest.GroupName)
	checkError := func(url string, kind error, text string) {
		t.Helper()
		_, err := redisstore.Open(t.Context(), url, longTimeout)
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
			t.Errorf("Open: %v, want %v containing %q", err, kind, text)
		}
	}
	checkError(g.URL(), holdfast.ErrRefused, "HOLDFAST_SENTINEL_PASSWORD")
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("right"), 0o600); err != nil {
		t.Fatal(err)
	}
	checkError(address+"/nobody?sentinel_password_file="+password, holdfast.ErrRefused, "no master of that name")
	checkError("redis+sentinel://"+g.Servers[0].Addr()+"/any?sentinel_password_file="+password, holdfast.ErrUnavailable, "list the sentinels")
	g.Sentinels[0].Do("ACL", "SETUSER", "app", "on", ">right")
	checkError("redis+sentinel://"+g.Sentinels[0].Addr()+"/any?sentinel_user=app&sentinel_password_file="+password, holdfast.ErrUnavailable, "grant the sentinels' user")
	for _, s := range g.Sentinels {
		s.Kill()
	}
	checkError(g.URL(), holdfast.ErrUnavailable, "all sentinels are listed and running")
}

// TestFailoverClientsShareEpoch checks that tokens have the same epoch with every type
// of go-redis client that can reach the master.
func TestFailoverClientsShareEpoch(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	var addrs []string
	for _, s := range g.Sentinels {
		addrs = append(addrs, s.Addr())
	}
	failover := func() *redis.FailoverOptions {
		return &redis.FailoverOptions{MasterName: redistest.GroupName, SentinelAddrs: addrs, ReadTimeout: waitTimeout}
	}
	e := newEnv(t, g.Servers[0], redisstore.HashLayout)
	tokens := []int64{e.nextToken(openURL(t, g.URL()+"?prefix="+e.prefix), "k")}
	for _, rdb := range []redis.UniversalClient{
		redis.NewFailoverClient(failover()),
		redis.NewFailoverClusterClient(failover()),
		redis.NewUniversalClient(&redis.UniversalOptions{MasterName: redistest.GroupName, Addrs: addrs, ReadTimeout: waitTimeout}),
		redis.NewClient(&redis.Options{Addr: e.Addr(), ReadTimeout: waitTimeout}),
	} {
		defer rdb.Close()
		c, err := redisstore.New(rdb, &redisstore.Options{Prefix: e.prefix, NoRestartPause: true, Replicas: 1, ReplicasTimeout: 15 * time.Second, Client: *longTimeout})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(canceledContext())
		e.Do("DEL", e.counterKey("k")) // the next token then depends only on the epoch and the clock
		tokens = append(tokens, e.nextToken(c, "k"))
	}
	e.checkIncreasing(tokens...)
	if ahead := tokens[len(tokens)-1] - tokens[0]; ahead > time.Minute.Microseconds() {
		t.Errorf("tokens = %d, want all from one epoch", tokens)
	}
}

// TestSentinelSmoke checks the handoff of a replicated lock between Sentinel clients,
// and that Diagnose examines the sentinels.
func TestSentinelSmoke(t *testing.T) {
	forEachLayout(t, func(t *testing.T) *redistest.Server { return redistest.SharedGroup(t).Master() }, func(e *testEnv) {
		g := redistest.SharedGroup(e)
		address := g.URL() + "?replicas=2&replicas_timeout=15s&layout=" + string(e.layout) + "&prefix=" + e.prefix
		a, b := openURL(e.T, address), openURL(e.T, address)
		l := e.lock(a, "k", longTTL)
		for _, server := range g.Servers {
			if server.Do("EXISTS", e.key("k")) != int64(1) {
				e.Errorf("the lock is not on %s", server.Addr())
			}
		}
		next := async(func() error { return b.Do(waitContext(e), "k", noop) })
		e.waitSubscribed(e.channel("k"))
		e.unlock(l)
		if err := <-next; err != nil {
			e.Error(err)
		}
		found, err := a.Diagnose(e.Context())
		if err != nil || !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == "sentinels" }) {
			e.Errorf("Diagnose = %+v, %v; want a finding about the sentinels", found, err)
		}
	})
}

// TestFailoverClientDoesNotRetainStore checks that a closed store is garbage collected
// while its go-redis client is still in use.
func TestFailoverClientDoesNotRetainStore(t *testing.T) {
	t.Parallel()
	rdb := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "nobody", SentinelAddrs: failoverOptions(redistest.SharedGroup(t)).SentinelAddrs})
	defer rdb.Close()
	store := func() weak.Pointer[redisstore.Store] {
		s, err := redisstore.NewStore(rdb, &redisstore.Options{NoRestartPause: true})
		if err != nil {
			t.Fatal(err)
		}
		_ = s.Close(canceledContext())
		return weak.Make(s)
	}()
	testutil.Eventually(t, "the store is collected", func() bool {
		runtime.GC()
		return store.Value() == nil
	})
}

func failoverOptions(g *redistest.Group) *redis.FailoverOptions {
	o := &redis.FailoverOptions{MasterName: redistest.GroupName}
	for _, s := range g.Sentinels {
		o.SentinelAddrs = append(o.SentinelAddrs, s.Addr())
	}
	return o
}

func TestClientHasOneSubscriptionForEachSentinel(t *testing.T) {
	t.Parallel()
	if !redistest.AtLeast(7) {
		t.Skip("not applicable: before Redis 6.2, a sentinel does not say who it is")
	}
	g := redistest.StartGroup(t, redistest.Spec{})
	connections := func(kind string) (counts [3]int) {
		for i, s := range g.Sentinels {
			for line := range strings.Lines(s.Do("CLIENT", "LIST", "TYPE", kind).(string)) {
				if strings.Contains(line, " user=default ") && !strings.Contains(line, " name=sentinel-") {
					counts[i]++
				}
			}
		}
		return counts
	}
	// The URL omits a sentinel, and calls the others by names that their peers do not use.
	hosts := "localhost:" + servertest.Port(g.Sentinels[0].Addr()) + ",localhost:" + servertest.Port(g.Sentinels[1].Addr())
	c := openURL(t, "redis+sentinel://"+hosts+"/"+redistest.GroupName)
	servertest.Check(t, c.Do(t.Context(), "k", noop))
	testutil.Eventually(t, "the client has three subscriptions and at most one other connection", func() bool {
		other := connections("normal")
		return connections("pubsub") == [3]int{1, 1, 1} && other[0]+other[1]+other[2] <= 1
	})
	servertest.Check(t, c.Close(t.Context()))
	testutil.Eventually(t, "Close has ended them", func() bool {
		return connections("pubsub") == [3]int{} && connections("normal") == [3]int{}
	})
}
