package zkstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

var _ driver.ValueStore = (*Store)(nil)

// Get implements [driver.ValueStore].
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	return call(ctx, s, func(c *conn) (driver.Value, error) { return s.currentValue(c, name) })
}

func (s *Store) currentValue(c *conn, name string) (driver.Value, error) {
	now, err := s.readClock(c)
	if err != nil {
		return driver.Value{}, err
	}
	n, err := s.readValue(c, name)
	return n.at(now), err
}

// Put implements [driver.ValueStore].
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	data := encodeValue(p) // a copy, because the request may outlast the call
	return call(ctx, s, func(c *conn) (driver.Value, error) {
		for ctx.Err() == nil {
			switch err := s.writeValue(c, p, data); err {
			case nil:
				if p.TTL > 0 {
					s.valueSweeper.start(s, func(limit int) { s.sweepValues(c, limit) })
				}
				return driver.Value{Name: p.Name, Version: p.Version, Data: data[len(data)-len(p.Data):]}, nil
			case zk.ErrBadVersion, zk.ErrNodeExists, zk.ErrNoNode:
				if v, err := s.currentValue(c, p.Name); err != nil || v.Version > p.IfAtMost {
					return v, err
				}
			default:
				return driver.Value{}, err
			}
		}
		return driver.Value{}, ctx.Err()
	})
}

// writeValue makes one attempt to write data. It returns zk.ErrBadVersion, ErrNodeExists or
// ErrNoNode if the condition fails or its reads were out of date.
func (s *Store) writeValue(c *conn, p driver.Put, data []byte) error {
	acl, err := s.nodeACL(c)
	if err != nil {
		return err
	}
	generation, err := s.readGeneration(c)
	if err == zk.ErrNoNode {
		err = s.createGeneration(c)
	}
	if err != nil {
		return err
	}
	old, err := s.readValue(c, p.Name)
	if err != nil {
		return err
	}
	switch node := s.valuePath(p.Name); {
	case old.version > p.IfAtMost:
		return zk.ErrBadVersion
	case old.version == 0:
		_, err = c.Commit(&zk.CreateRequest{Path: node, Data: data, Acl: acl})
	default:
		_, err = c.Commit(
			&zk.CheckVersionRequest{Path: s.generationPath(), Version: generation},
			&zk.SetDataRequest{Path: node, Data: data, Version: old.stat.Version},
		)
	}
	return err
}

// WaitValue implements [driver.ValueStore].
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	_, err := call(ctx, s, func(c *conn) (struct{}, error) {
		n, err := s.readValue(c, name)
		if err == nil && n.version == version {
			select {
			case <-c.Watch(zkconn.Target{Path: s.valuePath(name), Value: true, Mzxid: n.stat.Mzxid}).Done():
			case <-c.Context().Done():
			case <-ctx.Done():
			}
		}
		return struct{}{}, err
	})
	if err != nil {
		_ = s.tasks.Sleep(ctx, zkconn.PollInterval)
	}
	if s.tasks.Stopped() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// Values implements [driver.ValueStore]. It skips malformed nodes.
func (s *Store) Values(ctx context.Context) ([]driver.Value, error) {
	return call(ctx, s, func(c *conn) ([]driver.Value, error) {
		now, err := s.readClock(c)
		if err != nil {
			return nil, err
		}
		lockerr.Progress(ctx)
		names, err := c.readNames(s.valuesPath())
		if err != nil {
			return nil, err
		}
		slices.Sort(names)
		return describeAll(names, func(name string) (driver.Value, error) {
			lockerr.Progress(ctx)
			n, err := s.readValue(c, name)
			if errors.Is(err, driver.ErrCorrupt) || err == nil && n.version == 0 {
				err = zk.ErrNoNode
			}
			return n.at(now), err
		})
	})
}

// Now implements [driver.ValueStore]. It needs the right to write.
func (s *Store) Now(ctx context.Context, _ string) (time.Time, error) {
	return call(ctx, s, func(c *conn) (time.Time, error) {
		now, err := s.touchValues(c)
		if err == zk.ErrNoNode {
			if err = s.createGeneration(c); err == nil {
				now, err = s.touchValues(c)
			}
		}
		if err != nil {
			return time.Time{}, err
		}
		return time.UnixMilli(now), nil
	})
}
