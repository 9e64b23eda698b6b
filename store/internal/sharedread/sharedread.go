// Package sharedread lets concurrent callers share the result of a read.
//
// Unlike with package singleflight, a caller never gets the result of a read that began
// before its call, so it sees its own earlier writes.
package sharedread

import (
	"context"
	"sync"
)

// A Group runs one read at a time for each key. The zero value is ready to use.
type Group[T any] struct {
	mu    sync.Mutex
	byKey map[string]*state[T]
}

type state[T any] struct {
	calls, returns uint64 // guarded by Group.mu

	sem    chan struct{} // held during a read; guards the fields below
	result T
	covers uint64 // the number of calls that preceded the read of result
}

// Do returns the result of read, or that of another caller's successful read for key.
// The caller must not modify it. If ctx ends first, Do calls read at once, which then
// reports that in its own way.
func (g *Group[T]) Do(ctx context.Context, key string, read func() (T, error)) (T, error) {
	s, number := g.enter(key)
	defer g.leave(key, s)
	select {
	case s.sem <- struct{}{}:
		defer func() { <-s.sem }()
	case <-ctx.Done():
		return read()
	}
	if number <= s.covers {
		return s.result, nil
	}
	g.mu.Lock()
	calls := s.calls
	g.mu.Unlock()
	result, err := read()
	if err == nil {
		s.result, s.covers = result, calls
	}
	return result, err
}

func (g *Group[T]) enter(key string) (s *state[T], number uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if s = g.byKey[key]; s == nil {
		if g.byKey == nil {
			g.byKey = map[string]*state[T]{}
		}
		s = &state[T]{sem: make(chan struct{}, 1)}
		g.byKey[key] = s
	}
	s.calls++
	return s, s.calls
}

func (g *Group[T]) leave(key string, s *state[T]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if s.returns++; s.returns == s.calls {
		delete(g.byKey, key)
	}
}
