package zkstore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// listChunk is the number of locks that List reads within one timeout.
const listChunk = 256

// Inspect implements [driver.Inspector].
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		l, err := s.List(ctx, s.timeout())
		return l.Holdings, cmp.Or(err, cmp.Or(l.Failures...))
	}
	return call(ctx, s, func(c *conn) ([]driver.Holding, error) {
		if err := c.barrier(); err != nil {
			return nil, err
		}
		h, _, err := s.readHolder(c, name)
		if h == nil {
			return nil, err
		}
		return []driver.Holding{*h}, nil
	})
}

// List implements [driver.Lister].
func (s *Store) List(ctx context.Context, timeout time.Duration) (l driver.Listing, err error) {
	step := func(f func(*conn) error) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return s.do(ctx, f)
	}
	var names []string
	if err := step(func(c *conn) (err error) {
		if err = c.barrier(); err == nil {
			names, err = c.readNames()
		}
		return err
	}); err != nil {
		return l, err
	}
	slices.Sort(names)
	for chunk := range slices.Chunk(names, listChunk) {
		holders, errs := make([]*driver.Holding, len(chunk)), make([]error, len(chunk))
		if err := step(func(c *conn) error {
			forEach(len(chunk), func(i int) {
				h, _, err := s.readHolder(c, chunk[i])
				holders[i], errs[i] = h, s.classify(c, err)
			})
			return c.ctx.Err()
		}); err != nil {
			return driver.Listing{}, err
		}
		for i, h := range holders {
			if h != nil {
				l.Holdings = append(l.Holdings, *h)
			} else if errs[i] != nil && l.Failures == nil {
				l.Failures = []error{fmt.Errorf("lock %q: %w", chunk[i], errs[i])}
			}
		}
	}
	return l, nil
}

// readNames returns the names of all locks that have a node.
func (c *conn) readNames() (names []string, err error) {
	children, _, err := c.Children(c.root)
	for _, node := range children {
		if name, ok := unescape(node); ok {
			names = append(names, name)
		}
	}
	return names, ignore(err, zk.ErrNoNode)
}

// readHolder returns the holder of a lock, or nil if it is free, and its queue.
func (s *Store) readHolder(c *conn, name string) (*driver.Holding, queue, error) {
	dir := s.lockPath(name)
	for {
		q, err := c.readQueue(dir)
		if err != nil {
			return nil, q, err
		}
		h, err := c.describe(dir, q)
		if h != nil {
			h.Name, h.Key, h.Kind = name, dir, driver.Mutex
		}
		if err != zk.ErrNoNode { // otherwise the holder has changed
			return h, q, err
		}
	}
}

// describe reads the nodes of a queue's holder. Only a write could reveal the leader's
// time, so it compares the nodes' times with the local clock.
func (c *conn) describe(dir string, q queue) (*driver.Holding, error) {
	if len(q.tickets) == 0 || !q.tickets[0].foreign() {
		now := time.Now()
		m, err := c.findMarker(dir, q.formerHolders(), now, false)
		if m != nil {
			return &driver.Holding{
				Owner: m.owner, Client: m.client(m.owner), Token: m.Token,
				Since: m.start, Left: m.end.Sub(now), Resting: true, Waiters: len(q.tickets),
			}, nil
		}
		if err != nil || len(q.tickets) == 0 {
			return nil, err
		}
	}
	t := q.tickets[0]
	data, stat, err := c.Get(dir + "/" + t.node)
	if err != nil {
		return nil, err
	}
	h := &driver.Holding{
		Owner: t.owner, Left: -1, Session: stat.EphemeralOwner != 0, Foreign: t.foreign(),
		Revoked: string(data) == revokeMessage, Waiters: len(q.tickets) - 1,
	}
	if t.twin != "" {
		if data, stat, err = c.Get(dir + "/" + t.twin); err != nil {
			return nil, err
		}
		var r record
		_ = json.Unmarshal(data, &r) // the hold is valid without a description
		h.Client, h.Token, h.Since = r.client(t.owner), stat.Czxid, time.UnixMilli(stat.Mtime)
	}
	return h, nil
}

// Break implements [driver.Breaker]. The nodes that it changes have their owner in their
// names, so a late request cannot affect another hold.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	return s.do(ctx, func(c *conn) error {
		if err := c.barrier(); err != nil {
			return err
		}
		for {
			h, q, err := s.readHolder(c, name)
			if h == nil || h.Owner != owner || h.Token != token {
				return cmp.Or(err, driver.ErrGone)
			}
			if h.Foreign && !h.Session {
				return fmt.Errorf("%w: the node %q is persistent, so it may not be a lock; delete it with zkCli.sh", driver.ErrRefused, h.Key+"/"+owner)
			}
			var ops []any
			if !h.Resting {
				ops = append(ops, &zk.SetDataRequest{Path: h.Key + "/" + q.tickets[0].node, Data: []byte(revokeMessage), Version: -1})
				if now {
					ops = append(ops, q.tickets[0].deletion(h.Key)...)
				}
			}
			if now && slices.Contains(q.markers, owner) {
				ops = append(ops, &zk.DeleteRequest{Path: markerPath(h.Key, owner), Version: -1})
			}
			if ops == nil {
				return nil
			}
			if _, err := c.multi(ops...); err != zk.ErrNoNode {
				return err
			}
		}
	})
}
