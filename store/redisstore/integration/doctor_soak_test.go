//go:build soak

package integration

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestDoctorCluster checks that Diagnose examines each master and reports a dead one
// separately. It must also report a store that connects to a cluster node as if it were
// a single server.
func TestDoctorCluster(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true})
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	nodesReporting := func(check, text string) (nodes []string) {
		found, err := store.Diagnose(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			if f.Check == check && strings.Contains(f.Found, text) {
				nodes = append(nodes, f.Node)
			}
		}
		return nodes
	}
	master := c.Master("k")
	if got := nodesReporting("cluster", "all slots are served"); len(got) != 3 || !slices.Contains(got, master.Addr()) {
		t.Errorf("examined %v, want three masters including %s", got, master.Addr())
	}
	for check, detail := range map[string]string{"server": "up for", "memory": "used"} {
		if got := nodesReporting(check, detail); len(got) > 0 {
			t.Errorf("%v: the %s finding has the per-node detail %q, which prevents merging", got, check, detail)
		}
	}
	if got := nodesReporting("failover-time", "a failover can take 20m0s"); len(got) != 1 {
		t.Errorf("%d findings have twice the node timeout, want one", len(got))
	}
	e := newEnv(t, c.Nodes[0], redisstore.HashLayout)
	if f := e.finding(e.newStore(), "cluster"); f.Severity != driver.Critical || f.Settings[0].Line != "redis+cluster://"+e.Addr() {
		t.Errorf("finding for a single-server URL = %+v, want Critical with a cluster URL", f)
	}
	c.EnableFailover()
	c.Replica(master).Kill() // prevent a failover
	master.Kill()
	if got := nodesReporting("server", "the server does not respond"); !slices.Contains(got, master.Addr()) {
		t.Errorf("unreachable nodes = %v, want %s", got, master.Addr())
	}
	testutil.Eventually(e, "the cluster is reported as down", func() bool { return len(nodesReporting("cluster", "state is fail")) > 0 })
}

// TestDoctorSentinels checks that Diagnose reports dead or too few sentinels while the
// master is healthy.
func TestDoctorSentinels(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c, err := redisstore.Open(t.Context(), g.URL(), longTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.Background())
	find := func() map[string]string {
		found, err := c.Diagnose(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		byNode := map[string]string{}
		for _, f := range found {
			if f.Check == "sentinels" {
				byNode[f.Node] = f.Severity.String() + ": " + f.Found
			}
		}
		return byNode
	}
	testutil.Eventually(t, "all sentinels are reported as healthy", func() bool {
		got := find()
		return len(got) == 1 && got[""] == "fine: all respond, and there are enough for a failover"
	})
	g.EnableFailover()
	g.Sentinels[0].Kill()
	if got := find()[g.Sentinels[0].Addr()]; !strings.HasPrefix(got, "warning: the sentinel does not respond") {
		t.Errorf("finding for the dead sentinel = %q, want a warning", got)
	}
	testutil.Eventually(t, "two sentinels are reported", func() bool {
		return strings.HasPrefix(find()[g.Sentinels[1].Addr()], "warning: the sentinel sees only 2 sentinels")
	})
	g.Sentinels[2].Kill()
	testutil.Eventually(t, "too few sentinels are reported", func() bool {
		return strings.HasPrefix(find()[g.Sentinels[1].Addr()], "warning: the sentinel sees too few other sentinels")
	})
	g.Sentinels[1].Do("SENTINEL", "SET", redistest.GroupName, "quorum", 1)
	g.Sentinels[1].Do("SENTINEL", "RESET", redistest.GroupName) // clears its list of other sentinels
	if got := find()[g.Sentinels[1].Addr()]; got != "warning: the sentinel sees only 1 sentinel, including itself" {
		t.Errorf("finding for the last sentinel = %q, want a warning", got)
	}
}
