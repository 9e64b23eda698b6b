package redistest_test

import (
	"runtime"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestCluster(t *testing.T) {
	t.Parallel()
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
}

func TestSharedCluster(t *testing.T) {
	t.Parallel()
	a, b := redistest.SharedCluster(t), redistest.SharedCluster(t)
	if runtime.GOOS == "linux" && a.Nodes[0].Pid() != b.Nodes[0].Pid() {
		t.Error("there are two clusters")
	}
}
