package zkconn

import (
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestWaitersShareOneWatchUntilTheNodeIsDeleted(t *testing.T) {
	d := newDialer(t, zktest.Shared(t).Addr())
	c := connect(t, d, nil)
	node, err := c.Create(d.Root, nil, zk.FlagEphemeralSequential, zk.WorldACL(zk.PermAll))
	check(t, err)
	first, second := c.Watch(Target{Path: node}), c.Watch(Target{Path: node})
	if first != second {
		t.Error("the second waiter has its own watch")
	}
	check(t, first.Err())
	check(t, c.Delete(node, -1))
	testutil.Receive(t, "the deletion", first.Done())
}
