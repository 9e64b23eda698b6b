package zkstore

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// A marker keeps a lock from other owners until its minimum hold has passed.
type marker struct {
	record
	owner      string
	start, end time.Time // on the leader's clock
}

// mark writes the marker of a grant, so that the minimum hold survives a crash.
func (s *Store) mark(c *conn, e *entry, atLeast time.Duration) error {
	op, err := s.markerWrite(c, e, atLeast)
	if err != nil {
		return err
	}
	e.marked = true
	_, err = c.Write(e.dir, &zk.CheckVersionRequest{Path: e.dir + "/" + e.ticket.node, Version: -1}, op)
	if e.unsure = err != nil; err == zk.ErrNoNode {
		return driver.ErrGone
	} else if err != nil {
		return err
	}
	created := e.created
	s.markerSweeper.start(s, func(limit int) { s.sweepMarkers(c, created, limit) })
	return nil
}

// markerWrite returns the operation that makes the entry's marker last for rest.
func (s *Store) markerWrite(c *conn, e *entry, rest time.Duration) (any, error) {
	node, data := markerPath(e.dir, e.owner), encodeRecord(s.info, e.token, rest)
	if e.marked {
		return &zk.SetDataRequest{Path: node, Data: data, Version: -1}, nil
	}
	acl, err := s.nodeACL(c)
	return &zk.CreateRequest{Path: node, Data: data, Acl: acl}, err
}

// announceRest wakes the waiters behind the first, which do not watch the holder, by writing the
// lock's node. If that fails, they only keep an older view of the holder.
func (c *conn) announceRest(e *entry, q queue, b *driver.Busy) {
	if n := len(q.tickets); n > q.front && e.announced != b.Owner && q.parent.DataLength == 0 && storeutil.WorthWaking(n, b.Left) {
		e.announced = b.Owner
		_, _ = c.Write(e.dir, &zk.SetDataRequest{Path: e.dir, Data: []byte{}, Version: q.parent.Version})
	}
}

// findMarker returns a marker of one of the owners that lasts beyond now, or nil. If
// clean is set, it deletes expired markers.
func (c *conn) findMarker(dir string, owners []string, now time.Time, clean bool) (*marker, error) {
	for _, owner := range owners {
		node := markerPath(dir, owner)
		data, stat, err := c.Get(node)
		if err == zk.ErrNoNode {
			continue
		} else if err != nil {
			return nil, err
		}
		m := &marker{owner: owner, start: time.UnixMilli(stat.Ctime)}
		if json.Unmarshal(data, &m.record) != nil {
			return nil, fmt.Errorf("%w: the node %q is malformed; delete it", driver.ErrCorrupt, node)
		}
		if m.end = time.UnixMilli(stat.Mtime + m.Rest); m.end.After(now) {
			return m, nil
		}
		if clean {
			if err := ignore(c.Delete(node, stat.Version), zk.ErrNoNode, zk.ErrBadVersion); err != nil {
				return nil, err
			}
		}
	}
	return nil, nil
}
