package memstore

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// valueSet has a Server's values. It is guarded by Server.mu.
type valueSet struct {
	all     map[string]value
	changed map[string]*change // for the names that have waiters
	sweepAt int                // the number of values that triggers the next sweep
}

type value struct {
	version int64
	data    []byte
	written time.Time
	ttl     time.Duration
}

// change is closed by the next write to a name.
type change struct {
	done    chan struct{}
	waiters int
}

func (vs *valueSet) get(name string, now time.Time) driver.Value {
	v, ok := vs.all[name]
	if !ok || v.ttl > 0 && now.Sub(v.written) > v.ttl {
		delete(vs.all, name)
		return driver.Value{Name: name}
	}
	return driver.Value{Name: name, Version: v.version, Data: bytes.Clone(v.data), Age: now.Sub(v.written)}
}

func (vs *valueSet) put(p driver.Put, now time.Time) {
	if len(vs.all) >= vs.sweepAt {
		for name := range vs.all {
			vs.get(name, now)
		}
		vs.sweepAt = max(minSweep, 2*len(vs.all))
	}
	vs.all[p.Name] = value{version: p.Version, data: bytes.Clone(p.Data), written: now, ttl: p.TTL}
	if ch := vs.changed[p.Name]; ch != nil {
		close(ch.done)
		delete(vs.changed, p.Name)
	}
}

// ForgetValue simulates the loss of a name's value, for tests. It reports whether there was one.
func (s *Server) ForgetValue(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer delete(s.values.all, name)
	return s.values.get(name, time.Now()).Version != 0
}

func (c *store) Get(ctx context.Context, name string) (driver.Value, error) {
	return c.step(ctx, func(s *Server, now time.Time) (driver.Value, error) {
		return s.values.get(name, now), nil
	})
}

func (c *store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	return c.step(ctx, func(s *Server, now time.Time) (driver.Value, error) {
		if s.values.get(p.Name, now).Version <= p.IfAtMost {
			s.values.put(p, now)
		}
		return s.values.get(p.Name, now), nil
	})
}

func (c *store) WaitValue(ctx context.Context, name string, version int64) error {
	if c.isClosed() {
		return driver.ErrClosed
	}
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values.get(name, time.Now()).Version != version {
		return nil
	}
	if s.values.changed[name] == nil {
		s.values.changed[name] = &change{done: make(chan struct{})}
	}
	ch := s.values.changed[name]
	ch.waiters++
	s.mu.Unlock()
	var err error
	select {
	case <-ch.done:
	case <-ctx.Done():
		err = ctx.Err()
	case <-c.tasks.Context().Done():
		err = driver.ErrClosed
	}
	s.mu.Lock()
	if ch.waiters--; ch.waiters == 0 && s.values.changed[name] == ch {
		delete(s.values.changed, name)
	}
	return err
}

func (c *store) Values(ctx context.Context) ([]driver.Value, error) {
	return c.step(ctx, func(s *Server, now time.Time) ([]driver.Value, error) {
		var all []driver.Value
		for _, name := range slices.Sorted(maps.Keys(s.values.all)) {
			if v := s.values.get(name, now); v.Version != 0 {
				all = append(all, v)
			}
		}
		return all, nil
	})
}

func (c *store) Now(ctx context.Context, _ string) (time.Time, error) {
	if err := c.ready(ctx); err != nil {
		return time.Time{}, err
	}
	return time.Now().Round(0), nil
}
