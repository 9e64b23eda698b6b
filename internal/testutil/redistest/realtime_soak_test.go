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
		"plain":  {},
		"secret": {TLS: true, Password: "p/w"},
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
			second := g.Successor(first)
			if got := second.Do("GET", "k"); got != "1" {
				t.Errorf("after the death of its master k is %v", got)
			}
			g.Rejoin(first)
			third := g.Failover()
			if got := third.Do("GET", "k"); got != "1" {
				t.Errorf("after a failover k is %v", got)
			}
		})
	}
}

// A server that is parted from the others goes on alone, and its writes are lost.
func TestPart(t *testing.T) {
	g := redistest.StartGroup(t, redistest.Spec{})
	old := g.Master()
	g.Cut(old)
	old.Do("SET", "k", "lost")
	g.Part(old)
	heir := g.Successor(old)
	old.Do("SET", "k", "lost too")
	if got := heir.Do("GET", "k"); got != nil {
		t.Errorf("the heir has %v", got)
	}
	g.Heal(old)
	testutil.Eventually(t, "the old master repeats the new one", func() bool {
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
		t.Error("the replica has not taken its master's place")
	}
	first.Restart()
	c.Settle()
	if c.Replica(second).Addr() != first.Addr() {
		t.Error("the old master has not become a replica")
	}
	c.Watch()
	second.Kill() // and first takes its place by itself
	if c.Master(key).Addr() != first.Addr() {
		t.Error("nobody has taken the place of a dead master")
	}
}

func TestDelayBothWays(t *testing.T) {
	_, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	l.Delay(50 * time.Millisecond)
	began := time.Now()
	say(t, c, "PING")
	if took := time.Since(began); took < 100*time.Millisecond {
		t.Errorf("twice 50 ms took %v", took)
	}
}
