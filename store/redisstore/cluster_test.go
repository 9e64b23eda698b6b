package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A field is a cluster, and names of one layout all over it.
type field struct {
	*site
	c *redistest.Cluster
}

// onCluster runs f on a cluster for each layout.
func onCluster(t *testing.T, c *redistest.Cluster, f func(*field)) {
	eachLayout(t, func(*testing.T) *redistest.Server { return c.Nodes[0] }, func(s *site) {
		s.cluster = true
		f(&field{s, c})
	})
}

// named returns a name on a node, unlike others.
func (f *field) named(what string, node *redistest.Server) string {
	f.Helper()
	for i := range 10_000 {
		if name := fmt.Sprint(what, i); f.c.Master("{"+f.prefix+name+"}").Addr() == node.Addr() {
			return name
		}
	}
	f.Fatal("no name is on ", node.Addr())
	return ""
}

// other is a master that has not got a key.
func (f *field) other(key string) *redistest.Server {
	f.Helper()
	has := f.c.Master(key)
	for _, s := range f.c.Nodes {
		if s.Addr() != has.Addr() && s.Do("ROLE").([]any)[0] == "master" {
			return s
		}
	}
	f.Fatal("there is one master")
	return nil
}

// handsOn wants one client to wait for another on each master, and to get the lock at
// its release. hears reports whether a client hears of that.
func (f *field) handsOn(a, b *holdfast.Client, hears func(node *redistest.Server, name string) bool) {
	f.Helper()
	for _, node := range f.c.Nodes[:3] {
		name := f.named("k", node)
		l := f.lock(a, name, long)
		got := begin(func() error { return b.Do(within(f), name, nothingToDo) })
		testutil.Eventually(f, "waiting", func() bool { return hears(node, name) })
		f.unlock(l)
		if err := <-got; err != nil {
			f.Error(err)
		}
	}
}

// listeners counts those who hear of the release of a lock, where all clients are
// Holdfast's.
func (f *field) listeners(name string) int {
	f.Helper()
	n, _ := f.c.Master(f.key(name)).Do("PUBSUB", "SHARDNUMSUB", f.free(name)).([]any)[1].(int64)
	return int(n)
}

func nothingToDo(context.Context, *holdfast.Lease) error { return nil }

// A lock is handed over on each master of a cluster.
func TestClusterSmoke(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		f.handsOn(f.open("peers=none"), f.open("peers=none"), func(_ *redistest.Server, name string) bool {
			return f.listeners(name) == 1
		})
	})
}

// TestOpenBesideDeadNode: a client needs no more nodes than its locks do.
func TestOpenBesideDeadNode(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	c.Master("{hf:clients}").Kill()
	openURL(t, "redis+cluster://"+strings.Join(c.Addrs(), ","))
}

// Requests follow ASK and MOVED, and a lock stays exclusive at its new node.
func TestClusterRedirects(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
	f.cluster, f.prefix = true, "{app}:"
	a, b := f.open(), f.open("replicas=1", "replicas_timeout=15s")
	ask, moved := f.lock(a, "ask", long), f.lock(a, "moved", long)
	handOver := func(name string, l *holdfast.Lease) {
		t.Helper()
		if err := l.Extend(t.Context(), time.Hour); err != nil {
			t.Errorf("%s: Extend: %v", name, err)
		}
		if _, err := b.Mutex(name, nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Fatalf("%s: TryLock: %v, want ErrHeld", name, err)
		}
		f.unlock(l)
		f.grows(l.Token(), f.token(b, name))
	}
	m := c.StartMove(f.prefix, f.other(f.prefix))
	m.Keys()
	handOver("ask", ask)
	f.token(a, "new")
	m.Keys()
	m.Finish()
	handOver("moved", moved)
}
