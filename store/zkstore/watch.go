package zkstore

import (
	"context"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/stack"
)

// A target is a node to watch.
type target struct {
	path  string
	pzxid int64 // if not 0, watch the node's children, which were last changed at this zxid

	value bool  // watch for any write since mzxid; the node may not exist yet
	mzxid int64 // of that node's last write; 0 if it did not exist
}

// zxid returns the latest change that the waiter has seen, or 0.
func (t target) zxid() int64 { return max(t.pzxid, t.mzxid) }

// A watch is shared by all waits for a node, because the library cannot remove one.
type watch struct {
	zxid    int64
	changed context.Context
	fire    context.CancelFunc
}

// watch returns a context that is done when the target has changed. A missing node counts
// as changed, unless it is a value's.
func (s *Store) watch(c *conn, t target) context.Context {
	c.mu.Lock()
	shared := c.watches[t.path]
	if shared != nil && shared.zxid <= t.zxid() {
		c.mu.Unlock()
		return shared.changed
	}
	changed, fire := context.WithCancel(context.Background())
	if shared != nil { // another waiter has seen a later change
		c.mu.Unlock()
		fire()
		return changed
	}
	c.watches[t.path] = &watch{t.zxid(), changed, fire}
	c.mu.Unlock()
	s.tasks.Go(func() {
		stack.Grow()
		c.setWatch(t)
	})
	return changed
}

func (c *conn) setWatch(t target) {
	var stat *zk.Stat
	var err error
	switch {
	case t.value:
		_, stat, _, err = c.ExistsW(t.path)
	case t.pzxid == 0:
		_, _, _, err = c.GetW(t.path) // unlike ExistsW, it leaves no watch on a missing node
	default:
		_, stat, _, err = c.ChildrenW(t.path)
	}
	if ignore(err, zk.ErrNoNode) != nil {
		backoff.Sleep(c.ctx, pollInterval)
	}
	if err != nil || t.pzxid != 0 && stat.Pzxid != t.pzxid || t.value && stat.Mzxid != t.mzxid {
		c.fireWatch(t.path)
	}
}

func (c *conn) fireWatch(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if w, ok := c.watches[path]; ok {
		w.fire()
		delete(c.watches, path)
	}
}
