package drivertest_test

import (
	"context"
	"encoding/json"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// The memory store has no latches of its own, so hookedStore keeps them in its values. The
// rules send their updates one at a time.

type storedLatch struct {
	driver.Latch
	Results map[int64]int64 // by update ID
}

func decodeLatch(v driver.Value) storedLatch {
	l := storedLatch{driver.Latch{Name: v.Name}, map[int64]int64{}}
	_ = json.Unmarshal(v.Data, &l) // fails only if there is no value
	return l
}

func (s *hookedStore) UpdateLatch(ctx context.Context, u driver.LatchUpdate) (int64, error) {
	if s.alterUpdate != nil {
		s.alterUpdate(&u)
	}
	if time.Now().After(u.NotAfter) {
		return 0, driver.ErrRefused
	}
	v, err := s.Get(ctx, u.Name)
	l := decodeLatch(v)
	if before, seen := l.Results[u.ID]; seen || err != nil {
		return before, err
	}
	l.Results[u.ID] = l.Count
	switch {
	case u.Op == driver.SetLatch && l.Count == 0:
		l.Count, l.Round = u.Count, u.ID
	case u.Op == driver.CountDown && l.Count > 0:
		l.Count--
	case u.Op == driver.ClearLatch:
		l.Count = 0
	}
	data, _ := json.Marshal(l)
	_, err = s.Put(ctx, driver.Put{Name: u.Name, IfAtMost: v.Version, Version: v.Version + 1, Data: data})
	return l.Results[u.ID], err
}

func (s *hookedStore) Latch(ctx context.Context, name string) (driver.Latch, error) {
	v, err := s.Get(ctx, name)
	return decodeLatch(v).Latch, err
}

func (s *hookedStore) WaitLatch(ctx context.Context, l driver.Latch) error {
	v, err := s.Get(ctx, l.Name)
	if err != nil || s.waitValue == nil && decodeLatch(v).Latch != l {
		return err
	}
	return s.WaitValue(ctx, l.Name, v.Version)
}

func (s *hookedStore) Latches(ctx context.Context) (all []driver.Latch, err error) {
	values, err := s.Values(ctx)
	for _, v := range values {
		if l := decodeLatch(v); l.Count > 0 {
			all = append(all, l.Latch)
		}
	}
	if s.alterLatches != nil {
		s.alterLatches(all)
	}
	return all, err
}
