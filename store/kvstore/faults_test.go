package kvstore_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

func loseRequest(context.Context, func() error) error { return io.ErrUnexpectedEOF }

func loseReply(_ context.Context, put func() error) error {
	_ = put()
	return io.ErrUnexpectedEOF
}

func sendTwice(_ context.Context, put func() error) error {
	_ = put()
	return put()
}

func hang(ctx context.Context, _ func() error) error {
	<-ctx.Done()
	return ctx.Err()
}

func throttle(context.Context, func() error) error {
	return fmt.Errorf("%w %w: slow down", driver.ErrRefused, driver.ErrTemporary)
}

func TestOneFaultyWriteIsInvisibleToCallers(t *testing.T) {
	for name, f := range map[string]kvmem.Fault{"lost request": loseRequest, "lost reply": loseReply, "sent twice": sendTwice} {
		t.Run(name, func(t *testing.T) {
			on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
				l := s.Link(ms)
				c := l.Client(t)
				l.FailNext(f)
				lease, err := c.Mutex("x", nil).TryLock(t.Context())
				must(t, err)
				l.FailNext(f)
				must(t, lease.Unlock())

				h := acquire(t, s.Link(0).Store(t), time.Hour)
				l.FailNext(f)
				must(t, l.Store(t).Break(t.Context(), "x", h.Owner, h.Token, true))

				_, err = c.Latch("x", nil).Set(t.Context(), 3)
				must(t, err)
				l.FailNext(f)
				if n, err := c.Latch("x", nil).CountDown(t.Context()); n != 2 || err != nil {
					t.Errorf("CountDown returned %d, %v", n, err)
				}
			})
		})
	}
}

func TestWriteThatTheRecordHasForgottenIsUnknown(t *testing.T) {
	for later, want := range map[int64]error{15: nil, 16: driver.ErrUnknown} {
		for _, end := range []kvmem.Fault{loseRequest, sendTwice} {
			on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
				l := s.Link(0)
				store, other := l.Store(t), s.Link(0).Store(t)
				overtake := func(write func(i int64)) {
					l.FailNext(func(ctx context.Context, put func() error) error {
						must(t, put())
						for i := range later {
							write(i)
						}
						return end(ctx, put)
					})
				}
				version := func(v int64) driver.Put { return driver.Put{Name: "x", IfAtMost: v - 1, Version: v, Data: []byte("a")} }
				overtake(func(i int64) { _, _ = other.Put(t.Context(), version(i+2)) })
				if v, err := store.Put(t.Context(), version(1)); !errors.Is(err, want) || err == nil && v.Version != 1 {
					t.Errorf("before %d other writes, Put returned version %d and %v", later, v.Version, err)
				}
				h, next := acquire(t, store, time.Hour), request(time.Hour)
				overtake(func(int64) { _, _ = other.Try(t.Context(), next) })
				if r, err := store.Release(t.Context(), h); !errors.Is(err, want) || err == nil && !r.Freed {
					t.Errorf("before %d other writes, Release returned %+v and %v", later, r, err)
				}
			})
		}
	}
}

func TestReleaseStopsDelayedGrant(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l := s.Link(ms)
		store, r := l.Store(t), request(time.Hour)
		var late func() error
		l.FailNext(func(ctx context.Context, put func() error) error {
			late = put
			return hang(ctx, put)
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := store.Try(ctx, r); !errors.Is(err, driver.ErrUnknown) {
			t.Fatalf("Try returned %v", err)
		}
		_, err := store.Release(t.Context(), driver.Hold{Name: "x", Owner: r.Owner})
		must(t, err)
		if late() == nil || !free(t, s.Link(0)) {
			t.Error("the delayed write took the lock")
		}
	})
}

func TestFailingWritesAreNotRepeatedForLong(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l := s.Link(ms)
		l.Fault.Store(new(kvmem.Fault(loseRequest)))
		store, r := l.Store(t), request(time.Hour)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, _ = store.Try(ctx, r)
		if _, err := store.Release(ctx, driver.Hold{Name: "x", Owner: r.Owner}); err == nil || l.Puts.Load() != 6 {
			t.Errorf("Release returned %v after %d writes in all", err, l.Puts.Load())
		}
	})
}

func TestErrorSaysWhetherAnythingMayBeWritten(t *testing.T) {
	classes := []error{driver.ErrUnavailable, driver.ErrRefused, driver.ErrUnknown}
	for i, prepare := range []func(*kvmem.Link){
		func(l *kvmem.Link) { l.Cut.Store(true) },
		func(l *kvmem.Link) { l.FailNext(throttle) },
		func(l *kvmem.Link) {
			l.FailNext(func(ctx context.Context, put func() error) error {
				l.FailNext(throttle)
				return loseReply(ctx, put)
			})
		},
	} {
		on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
			l := s.Link(ms)
			prepare(l)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := l.Store(t).Try(ctx, request(time.Hour))
			for j, class := range classes {
				if errors.Is(err, class) != (i == j) {
					t.Errorf("Try returned %v, want only %v", err, classes[i])
				}
			}
		})
	}
}

func TestHungWriteOfWaiterDoesNotHoldUpRenewal(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l := s.Link(ms)
		c := l.Client(t)
		lease, err := c.RWMutex("x", &holdfast.RWMutexOptions{TTL: 2 * time.Second}).RLock(t.Context())
		must(t, err)
		l.FailNext(hang)
		_, _ = c.RWMutex("x", &holdfast.RWMutexOptions{Wait: 5 * time.Second}).Lock(t.Context())
		must(t, lease.Unlock())
	})
}

func TestOtherDataIsRefusedAndKept(t *testing.T) {
	for data, want := range map[string]error{
		"":                          driver.ErrKind,
		"secret":                    driver.ErrKind,
		`{"secret":1}`:              driver.ErrKind,
		`{"holdfast":1,"name":"y"}`: driver.ErrKind,
		`{"holdfast":2,"name":"x"}`: driver.ErrCorrupt,
		`{"holdfast":1,"name":"x","token":"secret"}`:             driver.ErrCorrupt,
		`{"holdfast":1,"name":"x","holds":[{"owner":"secret"}]}`: driver.ErrCorrupt,
	} {
		on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
			s.Edit(lockKey, func(item *kvstore.Item) { item.Data = []byte(data) })
			store := s.Link(0).Store(t)
			_, err := store.Try(t.Context(), request(time.Hour))
			if !errors.Is(err, want) || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), lockKey) {
				t.Errorf("%s: Try returned %v, want %v", data, err, want)
			}
			if l, err := store.List(t.Context(), 0); err != nil || (len(l.Failures) == 1) != (want == driver.ErrCorrupt) {
				t.Errorf("%s: List returned %v, %v", data, l, err)
			}
			causeSweep(t, s)
			if got := s.Item(lockKey); got.Version != "1" {
				t.Errorf("%s became %s", data, got.Data)
			}
		})
	}
}

// Clients with different front ends share a semaphore through a network that loses, repeats and
// delays writes, and cuts them off.
func TestLimitHoldsUnderRandomFaults(t *testing.T) {
	for seed := range uint64(testutil.Rounds(t, 1, 200)) {
		onServers(t, func(t *testing.T, s *kvmem.Server) {
			limit := 1 + int(seed%2)
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(seed, 0))
			draw := func(n int) int {
				mu.Lock()
				defer mu.Unlock()
				return random.IntN(n)
			}
			var leases []*holdfast.Lease
			var wg sync.WaitGroup
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			for range 5 {
				l := s.Link(time.Duration(1+draw(60)) * ms)
				l.Skew = time.Duration(draw(500)) * ms
				delay := func(ctx context.Context, put func() error) error {
					time.AfterFunc(time.Duration(draw(5000))*ms, func() { _ = put() })
					return hang(ctx, put)
				}
				cut := func(_ context.Context, put func() error) error {
					time.AfterFunc(time.Duration(l.Latency.Load()), func() { l.Cut.Store(true) })
					time.AfterFunc(6*time.Second, func() { l.Cut.Store(false) })
					return put()
				}
				l.Fault.Store(new(kvmem.Fault(func(ctx context.Context, put func() error) error {
					if i := draw(40); i < 6 {
						return []kvmem.Fault{loseRequest, loseReply, sendTwice, throttle, delay, cut}[i](ctx, put)
					}
					return put()
				})))
				sem := l.Client(t).Semaphore("x", limit, &holdfast.SemaphoreOptions{TTL: 3 * time.Second, Margin: ms})
				wg.Go(func() {
					for ctx.Err() == nil {
						_ = sem.Do(ctx, 1, func(ctx context.Context, lease *holdfast.Lease) error {
							mu.Lock()
							leases = append(leases, lease)
							checkLatest(t, leases, limit)
							mu.Unlock()
							backoff.Sleep(ctx, time.Duration(draw(4000))*ms)
							return nil
						})
					}
				})
			}
			wg.Wait()
			if len(leases) < 10 {
				t.Errorf("seed %d: only %d grants", seed, len(leases))
			}
		})
	}
}

func checkLatest(t *testing.T, leases []*holdfast.Lease, limit int) {
	latest, valid := leases[len(leases)-1], 1
	for _, l := range leases[:len(leases)-1] {
		if l.Check() == nil {
			valid++
		}
		if l.Token() == latest.Token() || limit == 1 && l.Token() > latest.Token() {
			t.Errorf("token %d came after %d", latest.Token(), l.Token())
		}
	}
	if valid > limit {
		t.Errorf("%d leases are valid, and the limit is %d", valid, limit)
	}
}
