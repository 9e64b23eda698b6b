package integration

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestTokensAfterFailback demotes a master and promotes it again, without the latest
// grant and with a clock that is behind. A client that was idle in the meantime must not
// reuse its cached state of that server.
func TestTokensAfterFailback(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Clock: true, Args: strings.Fields("--repl-diskless-sync-delay 0")}
	a, b := redistest.Start(t, spec), redistest.Start(t, spec)
	replicaOf := func(s, master *redistest.Server) {
		host, port := "no", "one"
		if master != nil {
			host, port, _ = strings.Cut(master.Addr(), ":")
		}
		s.Do("REPLICAOF", host, port)
		if master != nil {
			testutil.Eventually(t, "the replica is in sync", func() bool {
				info, _ := s.TryDo("ROLE")
				role, _ := info.([]any)
				return len(role) > 3 && role[3] == "connected"
			})
		}
	}
	a.Skew(-time.Minute)
	replicaOf(b, a)
	idle, store := openStore(t, a.URL(), *longTimeout)
	e := newEnv(t, a, "")
	e.nextToken(idle, "k")

	replicaOf(b, nil)
	replicaOf(a, b)
	other := openURL(t, b.URL())
	e.nextToken(other, "k")
	b.Do("WAIT", 1, 0)
	a.Freeze() // a misses the next grant
	b.Do("CLIENT", "KILL", "TYPE", "replica")
	interim := e.nextToken(other, "k")
	b.Kill()
	a.Thaw()
	replicaOf(a, nil)
	testhook.AgeLastReply(store, 3*time.Second)
	if token := e.nextToken(idle, "k"); token <= interim {
		t.Errorf("token after the failback = %d, want more than the interim master's %d", token, interim)
	}
}

// TestClusterEpochBump raises a node's epoch, as importing a slot does, and deletes a
// token counter. A client that stayed connected must pick up the new epoch.
func TestClusterEpochBump(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	ce := &clusterEnv{newEnv(t, c.Master("k"), redisstore.HashLayout), c}
	ce.clustered = true
	k := ce.nameOnNode("k", ce.Server)
	other, store := ce.otherMaster("k"), ce.newStore()
	connected, err := holdfast.New(store, longTimeout)
	if err != nil {
		t.Fatal(err)
	}
	ce.nextToken(connected, k)
	for _, node := range []*redistest.Server{other, ce.Server} {
		testutil.Eventually(ce, "the epoch is bumped", func() bool { return strings.HasPrefix(node.Do("CLUSTER", "BUMPEPOCH").(string), "BUMPED") })
	}
	token := ce.nextToken(ce.open(), k)
	ce.Do("DEL", ce.counterKey(k))
	testhook.AgeMasterState(store, time.Minute)
	if next := ce.nextToken(connected, k); next <= token {
		t.Errorf("the client that connected before the epoch bump got token %d after %d", next, token)
	}
}

// TestRenewDuringMasterCheck checks that held locks can be renewed and released while
// the check that the server is still the master hangs.
func TestRenewDuringMasterCheck(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.SharedGroup(t).Master(), redisstore.HashLayout)
	link := redistest.NewLink(t, e.Addr())
	c := mustOpen(t, e.url(link.Addr()), longTimeout)
	defer c.Close(canceledContext())
	l := e.lock(c, "k", longTTL)
	_ = c.Ping(canceledContext()) // a failed request makes the client check the master again
	link.ClearHistory()
	link.HoldReplies("replication")
	other := async(func() error { _, err := c.Mutex("other", longTTL).TryLock(t.Context()); return err })
	link.WaitRequest(t, "replication")
	if err := errors.Join(l.Extend(t.Context(), time.Hour), l.Unlock()); err != nil {
		t.Error(err)
	}
	select {
	case err := <-other:
		t.Fatalf("TryLock returned %v, want it blocked on the master check", err)
	default:
	}
	link.Resume()
	if err := <-other; err != nil {
		t.Error(err)
	}
}
