//go:build soak

package redistest_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestGroup(t *testing.T) {
	for name, spec := range map[string]redistest.Spec{
		"plain":            {},
		"TLS and password": {TLS: true, Password: "p/w"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := redistest.StartGroup(t, spec)
			first := g.Servers[0]
			if got := g.Master(); got != first {
				t.Fatalf("the master is %s, want %s", got.Addr(), first.Addr())
			}
			first.Do("SET", "k", 1)
			first.Do("WAIT", 2, 0)
			first.Kill()
			second := g.WaitFailover(first)
			if got := second.Do("GET", "k"); got != "1" {
				t.Errorf("GET k after the master was killed = %v, want 1", got)
			}
			g.Rejoin(first)
			third := g.Failover()
			if got := third.Do("GET", "k"); got != "1" {
				t.Errorf("GET k after a forced failover = %v, want 1", got)
			}
		})
	}
}

func TestGroupFailsOverToReplicasThatWereLongDisconnected(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	old := g.Master()
	g.DisconnectReplicas(old)
	time.Sleep(22 * time.Second) // over ten times the sentinels' usual patience
	old.Kill()
	if g.WaitFailover(old) == old {
		t.Error("the master was not replaced")
	}
}

// A partitioned master keeps accepting writes, which are lost in the failover.
func TestGroupPartition(t *testing.T) {
	g := redistest.StartGroup(t, redistest.Spec{})
	old := g.Master()
	g.DisconnectReplicas(old)
	old.Do("SET", "k", "lost")
	g.Partition(old)
	promoted := g.WaitFailover(old)
	old.Do("SET", "k", "lost too")
	if got := promoted.Do("GET", "k"); got != nil {
		t.Errorf("GET k on the new master = %v, want nil", got)
	}
	g.Heal(old)
	testutil.Eventually(t, "the old master is a replica", func() bool {
		_, err := old.TryDo("SET", "k", "refused")
		return err != nil
	})
}

func TestClusterFailover(t *testing.T) {
	c := redistest.StartCluster(t, redistest.Spec{})
	const key = "k"
	first := c.Master(key)
	first.Do("SET", key, "v")
	second := c.Replica(first)
	first.Do("WAIT", 1, 0)
	first.Kill()
	c.Promote(second)
	if c.Master(key).Addr() != second.Addr() || second.Do("GET", key) != "v" {
		t.Error("the replica was not promoted with its data")
	}
	first.Restart()
	c.WaitReady()
	if c.Replica(second).Addr() != first.Addr() {
		t.Error("the old master has not become a replica")
	}
	c.EnableFailover()
	second.Kill() // first takes over automatically
	if c.Master(key).Addr() != first.Addr() {
		t.Error("the killed master was not replaced")
	}
}

func TestDelayBothWays(t *testing.T) {
	_, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	l.Delay(50 * time.Millisecond)
	began := time.Now()
	roundTrip(t, c, "PING")
	if took := time.Since(began); took < 100*time.Millisecond {
		t.Errorf("a round trip took %v, want at least 100ms", took)
	}
}
