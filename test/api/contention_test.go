package api

import (
	"context"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// openWatching returns a client without fault injection, which would hide driver.Watcher.
func (e *env) openWatching() *client {
	c, err := memstore.New(e.srv, nil)
	e.noErr(err)
	e.Cleanup(func() { e.noErr(c.Close(context.Background())) })
	return &client{Client: c}
}

func TestAwaitedNamesNeedNoGoroutine(t *testing.T) {
	inBubble(t, func(e *env) {
		const names = 100
		a, b := e.open(nil), e.openWatching()
		before := e.goroutines()
		var callers sync.WaitGroup
		defer callers.Wait()
		for i := range names {
			name := strconv.Itoa(i)
			defer e.unlock(e.lock(a, name, nil))
			callers.Go(func() { e.unlock(e.lock(b, name, nil)) })
		}
		synctest.Wait()
		if added := e.goroutines() - before - names; added > 6 {
			e.Errorf("two clients use %d goroutines, want only those of their timers", added)
		}
	})
}

// Fair and ordinary calls contend, give up, and meet lost, late and repeated requests.
func TestContentionWithFaults(t *testing.T) {
	for seed := range uint64(10) {
		inBubble(t, func(e *env) {
			clients := []*client{e.openQueued(), e.openQueued(), e.openWatching()}
			for _, c := range clients[:2] {
				e.unlock(e.lock(c, "k", nil))
				c.net.Plan(func(call drivertest.Call) drivertest.Fault {
					r := rand.New(rand.NewPCG(seed, uint64(call.N)))
					if r.IntN(20) == 0 && call.Method != drivertest.Wait {
						return lostReply(upTo(r, 20*time.Millisecond))
					}
					return drivertest.Fault{Before: upTo(r, time.Millisecond), After: upTo(r, time.Millisecond)}
				})
			}
			var inside, token, grants atomic.Int64
			var callers sync.WaitGroup
			for i := range 15 {
				m := clients[i%3].Mutex("k", &holdfast.MutexOptions{Fair: i < 3})
				r := rand.New(rand.NewPCG(uint64(i), seed))
				callers.Go(func() {
					for range 30 {
						ctx, cancel := context.WithTimeout(e.Context(), upTo(r, 200*time.Millisecond))
						m.Do(ctx, func(_ context.Context, l *holdfast.Lease) error {
							if n, last := inside.Add(1), token.Swap(l.Token()); n > 1 || last >= l.Token() {
								e.Errorf("seed %d: %d holders, token %d follows %d", seed, n, l.Token(), last)
							}
							time.Sleep(upTo(r, 3*time.Millisecond))
							grants.Add(1)
							inside.Add(-1)
							return nil
						})
						cancel()
					}
				})
			}
			callers.Wait()
			time.Sleep(10 * time.Second) // for stray requests, but well within the TTL
			if grants.Load() == 0 || !e.free("k") {
				e.Errorf("seed %d: %d grants; want some, and a free lock", seed, grants.Load())
			}
		})
	}
}

func upTo(r *rand.Rand, d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
