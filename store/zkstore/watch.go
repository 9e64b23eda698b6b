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
}

// A watch is shared by all waits for a node, because the library cannot remove one.
type watch struct {
	pzxid   int64
	changed context.Context
	fire    context.CancelFunc
}

// watch returns a context that is done when the target has changed or does not exist.
func (s *Store) watch(c *conn, t target) context.Context {
	c.mu.Lock()
	shared := c.watches[t.path]
	if shared != nil && shared.pzxid <= t.pzxid {
		c.mu.Unlock()
		return shared.changed
	}
	changed, fire := context.WithCancel(context.Background())
	if shared != nil { // another waiter has seen a later change
		c.mu.Unlock()
		fire()
		return changed
	}
	c.watches[t.path] = &watch{t.pzxid, changed, fire}
	c.mu.Unlock()
	s.spawn(func() {
		stack.Grow()
		c.setWatch(t)
	})
	return changed
}

func (c *conn) setWatch(t target) {
	var stat *zk.Stat
	var err error
	if t.pzxid == 0 {
		_, _, _, err = c.GetW(t.path) // unlike ExistsW, it leaves no watch on a missing node
	} else {
		_, stat, _, err = c.ChildrenW(t.path)
	}
	if ignore(err, zk.ErrNoNode) != nil {
		backoff.Sleep(c.ctx, pollInterval)
	}
	if err != nil || t.pzxid != 0 && stat.Pzxid != t.pzxid {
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
