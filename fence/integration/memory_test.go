package integration_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
)

func TestMemoryWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fence.Memory{MaxNames: 1}
		queued := make(chan error)
		want(t, g.Run(t.Context(), token(1), func() error {
			// Other names neither wait nor evict a name that is in use.
			want(t, pass(g, fence.Token("b", 1)), nil)
			want(t, pass(g, fence.Token("c", 1)), nil)
			go func() { queued <- pass(g, token(1)) }()
			synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			want(t, g.Run(ctx, token(2), func() error { return nil }), context.DeadlineExceeded)
			return nil
		}), nil)
		want(t, <-queued, fence.ErrStale)
	})
}

func TestMemoryIsBounded(t *testing.T) {
	heap := func() int64 {
		var s runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&s)
		return int64(s.HeapAlloc)
	}
	g, before := &fence.Memory{MaxNames: 100}, heap()
	for i := range int64(50_000) {
		want(t, pass(g, token(1)), nil) // stays known, although its token is small
		want(t, pass(g, fence.Token(fmt.Sprint(i), i+10)), nil)
	}
	if grown := heap() - before; grown > 2<<20 {
		t.Errorf("the heap grew by %d bytes", grown)
	}
	wantText(t, pass(g, fence.Token("0", 9)), "raise MaxNames")
	want(t, pass(g, fence.Token("0", 60_000)), nil)
	want(t, pass(&fence.Memory{MaxNames: -1}, token(1)), holdfast.ErrInvalid)
}
