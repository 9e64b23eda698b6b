package transport

import (
	"context"
	"slices"
	"time"
)

// TestHooks exposes the state of a Transport to package testhook, which documents the
// methods.
type TestHooks struct{ T *Transport }

// batchers returns those of all known nodes.
func (h TestHooks) batchers() (all []*batcher) {
	nodes := map[string]*Node{"": h.T.single}
	if r := h.T.cluster; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		nodes = r.nodes
	}
	for _, n := range nodes {
		all = append(all, n.batchers()...)
	}
	return all
}

func (h TestHooks) QueuedCalls() (n int) {
	for _, b := range h.batchers() {
		b.mu.Lock()
		n += len(b.queue)
		b.mu.Unlock()
	}
	return n
}

func (h TestHooks) FixLanes() {
	for _, b := range h.batchers() {
		b.limit.mu.Lock()
		b.limit.ceiling = MinInFlight
		b.limit.mu.Unlock()
		b.addLanes(b.limit.restart(0))
	}
}

func (h TestHooks) TakeLanes() (release func()) {
	h.FixLanes()
	taken := slices.Repeat(h.batchers(), MinInFlight)
	for _, b := range taken {
		b.reserve(context.Background())
	}
	return func() {
		for _, b := range taken {
			b.release()
		}
	}
}

func (h TestHooks) AddLane() { h.T.single.batcher.release() }

func (h TestHooks) AgeMasterState(d time.Duration) {
	r := h.T.cluster
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.nodes {
		if m := n.master.Load(); m != nil {
			aged := *m
			aged.started = aged.started.Add(-d)
			n.master.Store(&aged)
		}
	}
}

func (h TestHooks) AgeLastReply(d time.Duration) {
	c := &h.T.single.Clock
	c.mu.Lock()
	defer c.mu.Unlock()
	c.verifiedAt = c.verifiedAt.Add(-d)
}
