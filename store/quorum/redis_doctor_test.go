package quorum_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// wantFinding fails the test unless Diagnose reports a finding with this check and
// severity that contains text. Diagnose waits only briefly for servers beyond a
// majority.
func (q *redisQuorum) wantFinding(c *holdfast.Client, check string, s holdfast.Severity, text string) {
	q.Helper()
	found, err := c.Diagnose(q.Context())
	q.must(err)
	if !slices.ContainsFunc(found, func(x holdfast.Finding) bool {
		return x.Check == check && x.Severity == s && strings.Contains(x.Found, text)
	}) {
		q.Errorf("no %v finding %q with %q in %+v", s, check, text, found)
	}
}

// A server that may evict locks does not vote. Errors and findings give the reason.
func TestRedisEvictingNodeCannotVote(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	q.servers[2].Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	c := q.client(clientConfig{})
	const reason = `maxmemory-policy is "allkeys-lru", which evicts locks`
	q.unlock(q.lock(c, "n", nil))

	q.servers[1].Kill()
	q.wantFinding(c, "vote", holdfast.Warning, "the node cannot vote: "+reason)
	if found, _ := c.Diagnose(t.Context()); !strings.Contains(fmt.Sprint(found), "evicts keys does not vote") {
		t.Errorf("no finding has the risk of eviction for a quorum: %+v", found)
	}
	if _, err := c.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), reason) {
		t.Errorf("TryLock with one server that may vote: %v, want %v and the reason", err, holdfast.ErrNoQuorum)
	}
}

// Diagnose reports the skew between the servers' clocks.
func TestRedisClockSkewFinding(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{Clock: true})
	c := q.client(clientConfig{})
	q.servers[1].Kill() // so that Diagnose waits for both others
	q.wantFinding(c, "clocks", holdfast.Fine, "the nodes' clocks agree; relative to node 1: node 3 ")
	q.servers[2].Skew(-time.Hour + 30*time.Second) // mid-minute, so that measuring errors do not show
	q.wantFinding(c, "clocks", holdfast.Warning, ": node 3 -3")
	q.wantFinding(c, "clocks", holdfast.Warning, "node 3 are 59m")
}

// The persistence finding rules out a second holder only if the quarantine is on.
func TestRedisPersistenceFinding(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	for _, noQuarantine := range []bool{false, true} {
		c := q.client(clientConfig{noQuarantine: noQuarantine})
		found, err := c.Diagnose(q.Context())
		q.must(err)
		i := slices.IndexFunc(found, func(x holdfast.Finding) bool { return x.Check == "persistence" })
		if i < 0 {
			t.Fatalf("no finding about persistence in %+v", found)
		}
		if strings.Contains(found[i].Risk, "No second holder") == noQuarantine {
			t.Errorf("NoQuarantine=%v: wrong risk: %s", noQuarantine, found[i].Risk)
		}
	}
}

// The doctor does not advise the parameter replicas, which a quorum refuses.
func TestRedisReplicasNeedNotConfirm(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	c := q.client(clientConfig{})
	q.servers[1].Kill() // so that Diagnose waits for both others
	host, port, _ := net.SplitHostPort(q.servers[0].Addr())
	redistest.Start(t, redistest.Spec{}).Do("REPLICAOF", host, port)
	testutil.Eventually(t, "the replica has connected", func() bool {
		return strings.Contains(q.servers[0].Do("INFO", "replication").(string), "slave0:")
	})
	found, err := c.Diagnose(q.Context())
	q.must(err)
	if i := slices.IndexFunc(found, func(x holdfast.Finding) bool { return x.Check == "confirmation" }); i >= 0 {
		t.Errorf("Diagnose reports %+v", found[i])
	}
}
