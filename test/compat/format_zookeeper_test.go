//go:build linux || darwin || freebsd

package compat

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// zooKeeperFormat is a server that nothing else uses. Its fixture lists the nodes.
type zooKeeperFormat struct{ *zk.Conn }

// A znode has the counters that clients rely on. A container cannot be told from a
// persistent node, and is restored as one.
type znode struct {
	Path      string
	Data      string `json:",omitempty"`
	Ephemeral bool   `json:",omitempty"`
	Czxid     int64
	Version   int32 `json:",omitempty"`
	Cversion  int32 `json:",omitempty"`
}

func startZooKeeper(t *testing.T) store {
	server := zktest.Start(t, zktest.Options{})
	url := "zookeeper://" + server.Addr() + "/app?timeout=1m&session_timeout=10m"
	return store{format: zooKeeperFormat{server.Client(t)}, url: url, base: revisionBase}
}

// step uses one zxid and returns it.
func (c zooKeeperFormat) step(t *testing.T) int64 {
	stat, err := c.Set("/", nil, -1)
	must(t, err)
	return stat.Mzxid
}

func (c zooKeeperFormat) raiseFloor(t *testing.T) {
	for c.step(t) < revisionBase {
	}
}

func (c zooKeeperFormat) raiseCounter(t *testing.T, _ string, _ int64) { c.raiseFloor(t) }

func (c zooKeeperFormat) dump(t *testing.T, f *fixture) {
	for paths := []string{"/app"}; len(paths) > 0; paths = paths[1:] {
		data, stat, err := c.Get(paths[0])
		must(t, err)
		f.Znodes = append(f.Znodes, znode{paths[0], string(data), stat.EphemeralOwner != 0, stat.Czxid, stat.Version, stat.Cversion})
		children, _, err := c.Children(paths[0])
		must(t, err)
		for _, child := range slices.Sorted(slices.Values(children)) {
			paths = append(paths, paths[0]+"/"+child)
		}
	}
	slices.SortStableFunc(f.Znodes, func(a, b znode) int { return cmp.Compare(a.Czxid, b.Czxid) })
	f.Revision = c.step(t)
}

// restore creates each node with its original zxid, which is its token. The test's session
// owns the ephemeral nodes.
func (c zooKeeperFormat) restore(t *testing.T, f fixture) {
	zxid := c.step(t)
	for nodes := f.Znodes; len(nodes) > 0; zxid++ {
		var ops []any
		for ; len(nodes) > 0 && nodes[0].Czxid <= zxid+1; nodes = nodes[1:] {
			ops = append(ops, creation(nodes[0]))
		}
		if ops == nil {
			c.step(t)
		} else {
			c.multi(t, ops)
		}
	}
	for _, n := range f.Znodes {
		c.restoreVersions(t, n)
	}
	for c.step(t) < f.Revision {
	}
}

func creation(n znode) *zk.CreateRequest {
	r := &zk.CreateRequest{Path: n.Path, Data: []byte(n.Data), Acl: zk.WorldACL(zk.PermAll)}
	if n.Ephemeral {
		r.Flags = zk.FlagEphemeral
	}
	return r
}

// restoreVersions repeats the writes that left no trace. The number of a parent's next
// sequential child depends on them.
func (c zooKeeperFormat) restoreVersions(t *testing.T, n znode) {
	_, stat, err := c.Exists(n.Path)
	must(t, err)
	if stat.Czxid != n.Czxid {
		t.Fatalf("%s was restored with zxid %d, want %d", n.Path, stat.Czxid, n.Czxid)
	}
	var ops []any
	for range n.Version {
		ops = append(ops, &zk.SetDataRequest{Path: n.Path, Data: []byte(n.Data), Version: -1})
	}
	for range (n.Cversion - stat.Cversion) / 2 {
		child := n.Path + "/deleted"
		ops = append(ops, creation(znode{Path: child}), &zk.DeleteRequest{Path: child, Version: -1})
	}
	if ops != nil {
		c.multi(t, ops)
	}
}

func (c zooKeeperFormat) multi(t *testing.T, ops []any) {
	t.Helper()
	_, err := c.Multi(ops...)
	must(t, err)
}

func (c zooKeeperFormat) resume(t *testing.T, f fixture) {
	for _, n := range f.Znodes {
		if strings.Contains(n.Path, waitsPrefix) {
			keepFresh(t, func() error {
				_, err := c.Set(n.Path, []byte(n.Data), -1)
				return err
			})
		}
	}
}
