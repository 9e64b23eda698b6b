package transport

import "time"

// TestHooks exposes the state of a Transport to package testhook, which documents the
// methods.
type TestHooks struct{ T *Transport }

func (h TestHooks) QueuedCalls() int {
	b := h.T.single.batcher
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.queue)
}

func (h TestHooks) AddPermit() { h.T.single.batcher.release() }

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
