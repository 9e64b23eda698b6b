package shards

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/shard"
)

// A claim is the time for which a worker knows its lease on a shard to be valid.
type claim struct {
	Worker, Shard int
	Token         int64
	From, Until   time.Time
}

// A behavior says how a worker's function differs from one that waits for the end of its context.
type behavior struct {
	start    func(shard int) error // is called first; an error is the function's
	stopping func() time.Duration  // returns how long the function takes to stop
}

// work runs a worker, which reports each claim again whenever its end changes.
func work(ctx context.Context, locks *holdfast.Client, id, shards int, b behavior, report func(claim)) error {
	group := shard.New(locks, "group", shards, &shard.Options{Retry: true, Logger: slog.New(slog.DiscardHandler)})
	return group.Run(ctx, func(ctx context.Context, i int, lease *holdfast.Lease) error {
		if b.start != nil {
			if err := b.start(i); err != nil {
				return err
			}
		}
		c := claim{Worker: id, Shard: i, Token: lease.Token(), From: time.Now()}
		claimUntil := func(ctx context.Context) {
			for ctx.Err() == nil {
				if deadline := lease.Deadline(); !deadline.Equal(c.Until) {
					c.Until = deadline
					report(c)
				}
				select {
				case <-ctx.Done():
				case <-time.After(time.Second):
				}
			}
		}
		if claimUntil(ctx); b.stopping != nil {
			stopping, cancel := context.WithTimeout(lease.Context(), b.stopping())
			defer cancel()
			claimUntil(stopping)
		}
		c.Until = earlier(time.Now(), lease.Deadline())
		report(c)
		return nil
	})
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

// A history collects the claims of all workers.
type history struct {
	mu     sync.Mutex
	claims map[[3]int64]claim
}

func (h *history) record(c claim) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.claims == nil {
		h.claims = make(map[[3]int64]claim)
	}
	h.claims[[3]int64{int64(c.Worker), int64(c.Shard), c.Token}] = c
}

// all returns the claims by shard, and then by their start.
func (h *history) all() []claim {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.SortedFunc(maps.Values(h.claims), func(a, b claim) int { return cmp.Or(a.Shard-b.Shard, a.From.Compare(b.From)) })
}

// bury ends the claims of a worker that was killed. SQLite frees its locks at once.
func (h *history) bury(worker int, at time.Time) {
	for _, c := range h.all() {
		if c.Worker == worker {
			c.Until = earlier(c.Until, at)
			h.record(c)
		}
	}
}

func (h *history) share(worker int) int {
	return h.count(func(c claim) bool { return c.Worker == worker })
}

// served returns the number of shards that anyone serves.
func (h *history) served() int { return h.count(func(claim) bool { return true }) }

func (h *history) count(match func(claim) bool) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.claims {
		if match(c) && time.Now().Before(c.Until) {
			n++
		}
	}
	return n
}

func (h *history) checkExclusion(t *testing.T) {
	claims := h.all()
	for i := 1; i < len(claims); i++ {
		if a, b := claims[i-1], claims[i]; a.Shard == b.Shard && (b.From.Before(a.Until) || b.Token <= a.Token) {
			t.Errorf("%+v overlaps %+v, or its token is not greater", b, a)
		}
	}
}
