package zkstore

import (
	"context"
	"fmt"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// Break implements [driver.Store]. The nodes that it changes have their owner in their
// names, so a late request cannot affect another hold.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	return s.do(ctx, func(c *conn) error {
		if err := c.Barrier(); err != nil {
			return err
		}
		for {
			l, err := s.readState(c, name)
			if err == nil {
				err = c.revoke(l, owner, token, now)
			}
			if err != zk.ErrNoNode { // otherwise the hold was released or downgraded
				return err
			}
		}
	})
}

func (c *conn) revoke(l lockState, owner string, token int64, now bool) error {
	var ops []any
	if i := slices.IndexFunc(l.holders, func(t ticket) bool { return t.owner == owner }); i >= 0 {
		t := l.holders[i]
		h, err := c.describeHolder(l, t)
		switch {
		case err != nil:
			return err
		case h.Token != token:
			return driver.ErrGone
		case h.Foreign && !h.Session:
			return fmt.Errorf("%w: the node %q is persistent, so it may not be a lock; delete it with zkCli.sh", driver.ErrRefused, l.dir+"/"+owner)
		}
		data, nodes := []byte(revokeMessage), []ticket{t}
		if t.capacity > 0 { // a permit has no twin to keep its record
			data, nodes = append(data, encodeRecord(h.Client, 0, 0)...), ownedBy(owner, l.permits)
		}
		ops = append(ops, &zk.SetDataRequest{Path: l.dir + "/" + t.node, Data: data, Version: -1})
		if now {
			ops = append(ops, deletionOf(l.dir, nodes...)...)
		}
	} else if m := l.resting; m == nil || m.owner != owner || m.Token != token {
		return driver.ErrGone
	}
	if now && slices.Contains(l.markers, owner) {
		ops = append(ops, &zk.DeleteRequest{Path: markerPath(l.dir, owner), Version: -1})
	}
	if ops == nil {
		return nil
	}
	_, err := c.Commit(ops...)
	return err
}
