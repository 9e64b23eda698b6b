package redistest_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestCluster(t *testing.T) {
	c := redistest.StartCluster(t, redistest.Spec{})
	const key, beside = "k", "{k}:2"
	old := c.Master(key)
	c.Do("SET", key, "v")
	c.Do("SET", beside, "v")

	to := c.Nodes[0]
	if to.Addr() == old.Addr() {
		to = c.Nodes[1]
	}
	m := c.StartMove(key, to)
	m.Keys(key)
	if _, err := old.TryDo("GET", key); err == nil {
		t.Error("a key that has moved is still there")
	}
	if got := old.Do("GET", beside); got != "v" {
		t.Errorf("a key that has not moved is %v", got)
	}
	m.Keys()
	m.Finish()
	for _, k := range []string{key, beside} {
		if got := to.Do("GET", k); got != "v" {
			t.Errorf("after the move %s is %v", k, got)
		}
	}

	heir := c.Replica(to)
	to.Do("WAIT", 1, 0)
	to.Kill()
	c.Promote(heir)
	if c.Master(key).Addr() != heir.Addr() || heir.Do("GET", key) != "v" {
		t.Error("the replica has not taken its master's place")
	}
	to.Restart()
	c.Settle()
	if c.Replica(heir).Addr() != to.Addr() {
		t.Error("the old master has not become a replica")
	}
	c.Watch()
	heir.Kill() // and to takes its place by itself
	if c.Master(key).Addr() != to.Addr() {
		t.Error("nobody has taken the place of a dead master")
	}
}

func TestSharedCluster(t *testing.T) {
	a, b := redistest.SharedCluster(t), redistest.SharedCluster(t)
	if a.Nodes[0].Pid() != b.Nodes[0].Pid() {
		t.Error("there are two clusters")
	}
}
