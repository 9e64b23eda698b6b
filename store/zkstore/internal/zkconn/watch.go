package zkconn

import (
	"context"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/stack"
)

// PollInterval applies if a node cannot be watched.
const PollInterval = time.Second

// A Target is a node to watch.
type Target struct {
	Path  string
	Pzxid int64 // if not 0, watch the node's children, which were last changed at this zxid

	Value bool  // watch for any write since Mzxid; the node may not exist yet
	Mzxid int64 // of that node's last write; 0 if it did not exist
}

// zxid returns the latest change that the waiter has seen, or 0.
func (t Target) zxid() int64 { return max(t.Pzxid, t.Mzxid) }

// A watch is shared by all waits for a node, because the library cannot remove one.
type watch struct {
	zxid    int64
	changed context.Context
	fire    context.CancelFunc
}

// Watch returns a context that is done when the target has changed. A missing node counts
// as changed, unless it is a value's.
func (c *Conn) Watch(t Target) context.Context {
	c.mu.Lock()
	shared := c.watches[t.Path]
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
	c.watches[t.Path] = &watch{t.zxid(), changed, fire}
	c.mu.Unlock()
	c.dialer.Tasks.Go(func() {
		stack.Grow()
		c.setWatch(t)
	})
	return changed
}

func (c *Conn) setWatch(t Target) {
	var stat *zk.Stat
	var err error
	switch {
	case t.Value:
		_, stat, _, err = c.ExistsW(t.Path)
	case t.Pzxid == 0:
		_, _, _, err = c.GetW(t.Path) // unlike ExistsW, it leaves no watch on a missing node
	default:
		_, stat, _, err = c.ChildrenW(t.Path)
	}
	if err != nil && err != zk.ErrNoNode {
		backoff.Sleep(c.ctx, PollInterval)
	}
	if err != nil || t.Pzxid != 0 && stat.Pzxid != t.Pzxid || t.Value && stat.Mzxid != t.Mzxid {
		c.fireWatch(t.Path)
	}
}

func (c *Conn) fireWatch(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if w, ok := c.watches[path]; ok {
		w.fire()
		delete(c.watches, path)
	}
}
