package transport

import (
	"context"
	"testing"
)

// The permit is freed when all calls of a batch are canceled, even if the leader is
// last.
func TestCanceledBatchReleasesPermit(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	b := newBatcher(nil, nil, replication{}, 1)
	b.reserve(ctx)
	cancel()
	first, second := &pendingCall{ctx: ctx, lead: make(chan []*pendingCall, 1)}, &pendingCall{ctx: ctx, lead: make(chan []*pendingCall, 1)}
	b.queue = []*pendingCall{first, second}
	b.release() // makes first the leader of both
	for _, p := range []*pendingCall{second, first} {
		if err := b.cancel(ctx, p); err == nil {
			t.Error("cancel returned no error")
		}
	}
	if b.free != 1 || len(b.queue) > 0 {
		t.Errorf("%d free permits and %d queued calls, want 1 and 0", b.free, len(b.queue))
	}
}
