package shard_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/shard"
)

func retry(o *shard.Options) { o.Retry = true }

var errBadRow = errors.New("bad row")

func TestFailingShardIsFreeDuringAGrowingBackoff(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		calls := make(chan time.Time, 100)
		var repaired atomic.Bool
		w := start(24, func(ctx context.Context, i int, lease *holdfast.Lease) error {
			if i != 7 || repaired.Load() {
				return idle(ctx, i, lease)
			}
			calls <- time.Now()
			return errBadRow
		}, retry)
		time.Sleep(3 * time.Minute)
		if _, err := w.locks.Holder(t.Context(), "g/7"); !errors.Is(err, holdfast.ErrNotHeld) || w.count() != 23 || int(w.warnings.Load()) != len(calls) {
			t.Errorf("the shard's lock gave %v, with %d shards served, and %d warnings for %d calls", err, w.count(), w.warnings.Load(), len(calls))
		}
		for last, backoff := <-calls, 2*time.Second; len(calls) > 0; backoff = min(2*backoff, 16*time.Second) {
			next := <-calls
			if gap := next.Sub(last); gap < backoff || gap > backoff+2*time.Second {
				t.Errorf("a retry came after %v, want %v", gap, backoff)
			}
			last = next
		}
		repaired.Store(true)
		if time.Sleep(20 * time.Second); w.count() != 24 {
			t.Error("the repaired shard is not served")
		}
	})
}

// failOneShard starts three workers on 24 shards. From then on, the first has one shard that fails
// after a delay. It also fails on the other workers if everywhere is set.
func failOneShard(start starter, delay time.Duration, everywhere bool) (workers []*worker, healthyStarts *atomic.Int32) {
	var bad atomic.Int32
	broken, healthyStarts := make(chan struct{}), new(atomic.Int32)
	for id := range 3 {
		workers = append(workers, start(24, func(ctx context.Context, i int, _ *holdfast.Lease) error {
			select {
			case <-broken:
				if int32(i) != bad.Load() {
					healthyStarts.Add(1)
				}
			case <-ctx.Done():
			}
			if int32(i) == bad.Load() && (id == 0 || everywhere) {
				select {
				case <-time.After(delay):
					return errBadRow
				case <-ctx.Done():
				}
			}
			<-ctx.Done()
			return nil
		}, retry))
	}
	time.Sleep(time.Minute)
	for i := range 24 {
		if _, ok := workers[0].Held(i); ok {
			bad.Store(int32(i))
		}
	}
	close(broken)
	time.Sleep(time.Millisecond)
	healthyStarts.Store(0)
	return workers, healthyStarts
}

func shares(workers ...*worker) (all []int) {
	for _, w := range workers {
		all = append(all, w.count())
	}
	return all
}

func TestShardThatFailsOnOneWorkerMovesToAnother(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		workers, moves := failOneShard(start, time.Millisecond, false)
		if time.Sleep(30 * time.Second); !slices.Equal(shares(workers...), []int{8, 8, 8}) || moves.Load() != 1 {
			t.Errorf("shares of %v, after %d moves of other shards; want 8 each, and one move", shares(workers...), moves.Load())
		}
	})
}

func TestShardThatFailsSlowlyEverywhereMovesFewOthers(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		_, moves := failOneShard(start, 10*time.Second, true)
		time.Sleep(5 * time.Minute)
		early := moves.Load()
		if time.Sleep(5 * time.Minute); early > 6 || moves.Load() != early {
			t.Errorf("other shards have moved %d times, and later %d times", early, moves.Load()-early)
		}
	})
}

func TestLossOfDataStopsAllShardsBeforeAnyStarts(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		var mu sync.Mutex
		var lost, lastStop, firstStart time.Time
		fn := func(ctx context.Context, _ int, _ *holdfast.Lease) error {
			mu.Lock()
			before := lost.IsZero()
			if !before && firstStart.IsZero() {
				firstStart = time.Now()
			}
			mu.Unlock()
			<-ctx.Done()
			mu.Lock()
			defer mu.Unlock()
			if before {
				lastStop = time.Now()
			}
			return nil
		}
		workers := []*worker{start(24, fn), start(24, fn), start(24, fn)}
		mu.Lock()
		lost = time.Now()
		mu.Unlock()
		workers[0].server.Forget()
		time.Sleep(8 * time.Second)
		mu.Lock()
		if stop, start := lastStop.Sub(lost), firstStart.Sub(lost); stop > 2*time.Second || start < stop+time.Second {
			t.Errorf("the last shard stopped after %v, and the first started after %v", stop, start)
		}
		mu.Unlock()
		if time.Sleep(settling); !slices.Equal(shares(workers...), []int{8, 8, 8}) {
			t.Errorf("shares of %v", shares(workers...))
		}
	})
}

func TestOnlyALossOfDataDelaysTheReturn(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(2, idle)
		w.net.Partition(holdfast.ErrUnavailable)
		time.Sleep(time.Minute)
		w.net.Heal()
		if time.Sleep(4 * time.Second); w.count() != 2 {
			t.Error("the worker is not back two intervals after an outage")
		}
		w.server.Forget()
		if time.Sleep(5 * time.Second); w.count() != 0 {
			t.Error("the worker is back too soon after a loss of data")
		}
	})
}

func TestWorkerWhosePermitIsFreedByAnOperatorStaysAway(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(2, idle)
		permit, _ := w.locks.Holder(t.Context(), "g")
		_ = w.locks.Revoke(t.Context(), permit, &holdfast.RevokeOptions{Now: true})
		if time.Sleep(settling); len(w.result) == 0 || !errors.Is(<-w.result, holdfast.ErrRevoked) {
			t.Error("Run did not return ErrRevoked")
		}
	})
}

func TestCrashLoopIsLoggedOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(24, idle)
		time.Sleep(time.Minute)
		for range 30 {
			_, _ = w.locks.Semaphore("g", 24, &holdfast.SemaphoreOptions{NoRenew: true}).TryAcquire(t.Context(), 1)
			time.Sleep(3 * time.Second)
		}
		if w.count() != 12 || w.warnings.Load() != 1 {
			t.Errorf("a share of %d and %d warnings, want 12 and one", w.count(), w.warnings.Load())
		}
	})
}

func TestNewcomersWithALongTTLGetTheirSharesSoon(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		hour := func(o *shard.Options) { o.TTL = time.Hour }
		first := start(24, idle, hour)
		time.Sleep(time.Minute)
		workers := []*worker{first, start(24, idle, hour), start(24, idle, hour)}
		if time.Sleep(settling); !slices.Equal(shares(workers...), []int{8, 8, 8}) || len(workers[1].net.Calls(drivertest.Renew)) != 1 {
			t.Errorf("shares of %v, after %d renewals", shares(workers...), len(workers[1].net.Calls(drivertest.Renew)))
		}
	})
}

func TestRevokedWorkerThatStopsSlowlyHasNoShare(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		var slow sync.Once
		proceed := make(chan struct{})
		defer close(proceed)
		b := start(4, idle)
		a := start(4, func(ctx context.Context, _ int, _ *holdfast.Lease) error {
			<-ctx.Done()
			first := false
			if slow.Do(func() { first = true }); first {
				<-proceed
			}
			return nil
		})
		permits, _ := a.locks.HoldersOf(t.Context(), "g")
		_ = b.locks.Revoke(t.Context(), permits[1], nil)
		if time.Sleep(settling); b.count() != 3 {
			t.Errorf("the other worker has %d shards, want 3", b.count())
		}
	})
}

func TestGroupWorksIfTheNameOfItsNoticesIsUnusable(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(4, idle)
		w.net.Plan(func(c drivertest.Call) (f drivertest.Fault) {
			if c.Name == "g/notices" {
				f.Err = holdfast.ErrRefused
			}
			return f
		})
		if b := start(4, idle); len(w.result) > 0 || b.count() != 2 {
			t.Errorf("Run has ended, or the second worker has %d shards", b.count())
		}
	})
}
