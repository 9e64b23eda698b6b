package shard_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/shard"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// The balance of a group is tested on all stores, in test/shards.

const settling = 8 * time.Second

// A worker runs in the group "g" until the test ends.
type worker struct {
	*shard.Group
	server   *memstore.Server
	locks    *holdfast.Client
	net      *drivertest.Faulty
	stop     context.CancelFunc
	result   chan error
	warnings atomic.Int32
}

func (w *worker) Write(line []byte) (int, error) {
	w.warnings.Add(1)
	return len(line), nil
}

func (w *worker) count() (n int) {
	for i := -1; i <= shard.MaxShards; i++ {
		if _, ok := w.Held(i); ok {
			n++
		}
	}
	return n
}

// A starter starts a worker, and returns when the group has had time to settle.
type starter func(shards int, fn shard.Func, changes ...func(*shard.Options)) *worker

func inBubble(t *testing.T, test func(*testing.T, starter)) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		test(t, func(shards int, fn shard.Func, changes ...func(*shard.Options)) *worker {
			ctx, stop := context.WithCancel(t.Context())
			w := &worker{server: server, net: drivertest.NewFaulty(server.Store()), stop: stop, result: make(chan error, 1)}
			w.locks, _ = holdfast.New(w.net, nil)
			t.Cleanup(func() { _ = w.locks.Close(context.Background()) })
			options := &shard.Options{Logger: slog.New(slog.NewTextHandler(w, nil))}
			for _, change := range changes {
				change(options)
			}
			w.Group = shard.New(w.locks, "g", shards, options)
			go func() { w.result <- w.Run(ctx, fn) }()
			time.Sleep(settling)
			return w
		})
	})
}

func idle(ctx context.Context, _ int, _ *holdfast.Lease) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestHashNeverChanges(t *testing.T) {
	const checkValue = 0xcbf43926 // of CRC-32
	if got := shard.New(nil, "g", 1000, nil).Of("123456789"); got != checkValue%1000 {
		t.Errorf("got shard %d, want %d", got, checkValue%1000)
	}
}

func TestShardMovesOnlyAfterItsFunctionHasReturned(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		proceed := make(chan struct{})
		a := start(4, func(ctx context.Context, _ int, _ *holdfast.Lease) error { <-ctx.Done(); <-proceed; return nil })
		b := start(4, idle)
		time.Sleep(time.Minute)
		before := len(b.net.Calls(drivertest.Try))
		time.Sleep(time.Minute)
		if tries := len(b.net.Calls(drivertest.Try)) - before; a.count() != 2 || b.count() != 0 || a.warnings.Load() != 2 || tries > 4*4 {
			t.Errorf("shares of %d and %d, %d warnings and %d tries; want 2 and 0, 2 and at most 16", a.count(), b.count(), a.warnings.Load(), tries)
		}
		close(proceed)
		if time.Sleep(20 * time.Second); b.count() != 2 {
			t.Errorf("the second worker has %d shards, want 2", b.count())
		}
	})
}

func TestRunEndsAndFreesItsShards(t *testing.T) {
	errBroken := errors.New("broken")
	for want, end := range map[error]func(w *worker, fail chan<- error){
		context.Canceled:   func(w *worker, _ chan<- error) { w.stop() },
		errBroken:          func(_ *worker, fail chan<- error) { fail <- errBroken },
		holdfast.ErrClosed: func(w *worker, _ chan<- error) { _ = w.locks.Close(context.Background()) },
		holdfast.ErrRevoked: func(w *worker, _ chan<- error) {
			permit, _ := w.locks.Holder(context.Background(), "g")
			_ = w.locks.Revoke(context.Background(), permit, nil)
		},
	} {
		inBubble(t, func(t *testing.T, start starter) {
			fail := make(chan error)
			a := start(4, func(ctx context.Context, _ int, _ *holdfast.Lease) error {
				select {
				case err := <-fail:
					return err
				case <-ctx.Done():
					return errors.New("interrupted")
				}
			})
			b := start(4, idle)
			end(a, fail)
			if time.Sleep(settling); len(a.result) == 0 || !errors.Is(<-a.result, want) || b.count() != 4 {
				t.Errorf("Run did not return %q, or the other worker has only %d shards", want, b.count())
			}
		})
	}
}

func TestFunctionThatReturnsEarlyIsCalledEachInterval(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		var calls atomic.Int32
		w := start(1, func(context.Context, int, *holdfast.Lease) error { calls.Add(1); return nil })
		if n, releases := calls.Load(), len(w.net.Calls(drivertest.Release)); n < 3 || n > 5 || releases > 0 {
			t.Errorf("%d calls and %d releases in four intervals", n, releases)
		}
	})
}

func TestExtraWorkerStandsByWithoutWaiting(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		a, b := start(1, idle), start(1, idle)
		if waiters, err := a.locks.Waiters(t.Context(), "g"); len(waiters) > 0 || err != nil || b.count() > 0 || b.warnings.Load() > 0 {
			t.Errorf("the stand-by waits, works or warns: %v, %v", waiters, err)
		}
		a.stop()
		if time.Sleep(settling); b.count() != 1 {
			t.Error("the stand-by did not take over")
		}
	})
}

func TestWorkerAtRestReadsTwicePerInterval(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(24, idle)
		time.Sleep(200*time.Second - settling)
		if reads, tries := len(w.net.Calls(drivertest.Inspect)), len(w.net.Calls(drivertest.Try)); reads > 2*125 || tries != 1+24 {
			t.Errorf("%d reads and %d tries in 100 intervals", reads, tries)
		}
	})
}

func TestBriefOutageMovesNothingAndIsLoggedOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(2, idle)
		lease, _ := w.Held(0)
		w.net.Partition(holdfast.ErrUnavailable)
		time.Sleep(10 * time.Second)
		w.net.Heal()
		if time.Sleep(time.Minute); lease.Check() != nil || w.warnings.Load() != 1 {
			t.Errorf("the lease has %v, with %d warnings", lease.Check(), w.warnings.Load())
		}
	})
}

func TestInvalidArgumentsAreNamed(t *testing.T) {
	inBubble(t, func(t *testing.T, start starter) {
		w := start(1, idle)
		for want, g := range map[string]*shard.Group{
			"0 shards":        shard.New(w.locks, "h", 0, nil),
			"1025 shards":     shard.New(w.locks, "h", shard.MaxShards+1, nil),
			"Interval 2ns":    shard.New(w.locks, "h", 1, &shard.Options{Interval: 2}),
			"TTL":             shard.New(w.locks, "h", 1, &shard.Options{TTL: -1}),
			"name":            shard.New(w.locks, "", 1, nil),
			"no client":       shard.New(nil, "h", 1, nil),
			"already running": w.Group,
		} {
			if err := g.Run(t.Context(), idle); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want ErrInvalid with %q", err, want)
			}
		}
	})
}
