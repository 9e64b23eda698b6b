//go:build soak

package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// The soak area "servers" runs the tests named TestVersion… on each version of Redis and
// Valkey that it installs.

func TestVersionConformance(t *testing.T) {
	t.Parallel()
	durable := redistest.Start(t, redistest.Spec{AOF: true})
	concurrently(t, map[string]func(*testing.T){
		"hash":     conformanceWithRestart(durable, urlStores(durable.URL(), "")),
		"string":   conformance(urlStores(redistest.Shared(t).URL(), "layout=string")),
		"sentinel": conformance(ownStores(redistest.SharedGroup(t).URL(), "replicas=1&replicas_timeout=15s")),
		"cluster":  conformance(userClusterStores),
	})
}

// openFailoverCluster returns a client that reaches g through a redis.ClusterClient.
func openFailoverCluster(e *testEnv, g *redistest.Group) *holdfast.Client {
	e.Helper()
	rdb := redis.NewFailoverClusterClient(failoverOptions(g))
	e.Cleanup(func() { _ = rdb.Close() })
	c, err := redisstore.New(rdb, &redisstore.Options{Prefix: e.prefix, Client: *longTimeout})
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = c.Close(canceledContext()) })
	return c
}

func TestVersionX4FailoverClusterClientWakesWaiters(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	e := newEnv(t, g.Master(), redisstore.HashLayout)
	own, byURL := openFailoverCluster(e, g), openURL(t, g.URL()+"?prefix="+e.prefix)
	handOff := func(name string, from, to *holdfast.Client) {
		l := e.lock(from, name, longTTL)
		got := async(func() error { return to.Do(waitContext(t), name, noop) })
		e.waitSubscribed(e.channel(name))
		e.unlock(l)
		if err := <-got; err != nil {
			t.Fatal(err)
		}
	}
	handOff("a", own, byURL)
	handOff("b", byURL, own)
}

func TestVersionX4FailoverClusterClientTokensGrow(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	e := newEnv(t, g.Failover(), redisstore.HashLayout)
	// A sentinel never completes a failover whose new master it cannot reach.
	testutil.Eventually(t, "the first failover is complete", func() bool {
		return !strings.Contains(fmt.Sprint(g.Sentinels[0].Do("SENTINEL", "MASTER", redistest.GroupName)), "failover_in_progress")
	})
	g.Rejoin(g.Servers[0])
	byURL := e.open("replicas=2", "replicas_timeout=15s")
	e.nextToken(byURL, "other") // replicates the second master's epoch
	g.Partition(e.Server)
	unreplicated := e.nextToken(e.open(), "k")
	g.WaitFailover(e.Server)
	e.checkIncreasing(unreplicated, e.nextToken(openFailoverCluster(e, g), "k"))
}

func TestVersionX5TwentyLocks(t *testing.T) {
	t.Parallel()
	holdTwentyLocks(t, redistest.Start(t, redistest.Spec{}).URL())
}

func TestVersionX10DocumentedACL(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	_, hashURL := newUser(t, s, hashProfile.permissions(t))
	_, stringURL := newUser(t, s, stringProfile.permissions(t))
	_, clusterURL := newClusterUser(t, redistest.SharedCluster(t), slices.Concat(hashProfile.permissions(t), clusterPermissions(t)))
	for url, p := range map[string]aclProfile{hashURL: hashProfile, stringURL: stringProfile, clusterURL: hashProfile} {
		useTwentyLocks(t, url+"?prefix=app:"+p.name+":&"+p.parameters, longTTL.TTL, func() {})
		if got := diagnosisText(t, p, url); strings.Contains(got, "lacks") {
			t.Errorf("%s: %s", url, got)
		}
	}
}

// TestVersionX10MinReplicasToWrite checks that the finding agrees with what the server
// does.
func TestVersionX10MinReplicasToWrite(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	c := e.open()
	e.Do("CONFIG", "SET", "min-replicas-to-write", 1)
	if _, err := c.Mutex("k", nil).TryLock(t.Context()); err == nil {
		checkFinding(t, worstFindings(t, e.URL()), "replicas", driver.Warning, "ignore min-replicas-to-write")
	} else {
		checkFinding(t, worstFindings(t, e.URL()), "replicas", driver.Critical, "no healthy replica")
	}
}

func TestVersionX10NewNameInMovingSlot(t *testing.T) {
	t.Parallel()
	ce := newClusterEnv(t, redistest.StartCluster(t, redistest.Spec{}))
	key := ce.key("new")
	move := ce.cluster.StartMove(key, ce.otherMaster(key))
	l := ce.tryLock(ce.open(), "new")
	move.MigrateKeys()
	move.Finish()
	ce.unlock(l)
	ce.checkIncreasing(l.Token(), ce.nextToken(ce.open(), "new"))
}
