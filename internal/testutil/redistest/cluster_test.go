package redistest_test

import (
	"runtime"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestCluster(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	const key, sameSlotKey = "k", "{k}:2"
	old := c.Master(key)
	c.Do("SET", key, "v")
	c.Do("SET", sameSlotKey, "v")

	to := c.Nodes[0]
	if to.Addr() == old.Addr() {
		to = c.Nodes[1]
	}
	m := c.StartMove(key, to)
	m.MigrateKeys(key)
	if _, err := old.TryDo("GET", key); err == nil {
		t.Error("the old master still serves a migrated key")
	}
	if got := old.Do("GET", sameSlotKey); got != "v" {
		t.Errorf("GET of a key that was not migrated = %v, want v", got)
	}
	m.MigrateKeys()
	m.Finish()
	for _, k := range []string{key, sameSlotKey} {
		if got := to.Do("GET", k); got != "v" {
			t.Errorf("GET %s after the migration = %v, want v", k, got)
		}
	}
}

func TestSharedCluster(t *testing.T) {
	t.Parallel()
	a, b := redistest.SharedCluster(t), redistest.SharedCluster(t)
	if runtime.GOOS == "linux" && a.Nodes[0].Pid() != b.Nodes[0].Pid() {
		t.Error("SharedCluster returned two different clusters")
	}
}
