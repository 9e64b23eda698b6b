package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// waitListed waits until c lists n locks.
func (e *testEnv) waitListed(c *holdfast.Client, n int) {
	e.Helper()
	testutil.Eventually(e, "all locks are listed", func() bool {
		hs, err := c.Holders(e.Context())
		if err != nil {
			e.Fatal(err)
		}
		return len(hs) == n
	})
}

func TestListsManyLocks(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	holder, n := openURL(t, e.url(e.Addr())), 1200
	if testutil.Soak {
		n = 10_000
	}
	for i := range n {
		e.lock(holder, fmt.Sprintf("order:%08d", i), longTTL)
	}
	e.waitListed(e.open(), n)
}

// Like a short hold, that of another library is in no client's record.
func TestWaiterListsALockThatItsHolderDoesNot(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	waiter := openURL(t, e.url(e.Addr()))
	for i, name := range []string{"first", "later"} {
		e.Do("HSET", e.key(name), "0b0e8f52-7c1d-4c7e-9d55-3a6f1c2e4b90:1", 1)
		e.Do("PEXPIRE", e.key(name), 3600000)
		go waiter.Mutex(name, nil).Lock(e.Context())
		e.waitListed(e.open(), i+1)
	}
}

func TestListWithNodeDown(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	ce := newClusterEnv(t, c)
	for _, node := range c.Nodes {
		node.Do("CONFIG", "SET", "cluster-require-full-coverage", "no")
	}
	holder, observer := openURL(t, ce.url(ce.Addr())), ce.open()
	for _, node := range c.Nodes[:3] {
		ce.lock(holder, ce.nameOnNode("k", node), longTTL)
	}
	ce.waitListed(observer, 3)
	down := ce.otherMaster("{hf:clients}")
	registry := c.Master("{hf:clients}")
	down.Kill()

	list, err := admin.Of(observer).List(t.Context())
	if err != nil || len(list.Holders) != 2 || len(list.Failures) != 1 {
		t.Fatalf("List = %+v, %v; want two holders and one failure", list, err)
	}
	if err := list.Failures[0]; !strings.Contains(err.Error(), "locks on "+down.Addr()) {
		t.Errorf("failure = %v, want the address %s", err, down.Addr())
	}
	if _, err := observer.Holders(t.Context()); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Errorf("Holders: %v, want ErrUnavailable", err)
	}

	registry.Kill()
	if _, err := admin.Of(observer).List(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot read the client registry") {
		t.Errorf("List without the registry: %v", err)
	}
}

func TestListBehindShardingProxy(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"first-key", "crossslot"} {
		t.Run(mode, func(t *testing.T) {
			p := redistest.StartProxy(t, redistest.ProxyModes()[mode], 3)
			e, holder := newEnv(t, p.Shards[0], redisstore.HashLayout), openURL(t, p.URL())
			for i := range 20 {
				e.lock(holder, fmt.Sprint("k", i), longTTL)
			}
			e.waitListed(openURL(t, p.URL()), 20)
		})
	}
}
