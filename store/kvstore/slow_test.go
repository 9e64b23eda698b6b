package kvstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
)

func TestLeasesSurviveSlowReplies(t *testing.T) {
	for _, c := range []struct {
		locks        int
		ttl, latency time.Duration
	}{{1, 3 * time.Second, 900 * ms}, {1, 10 * time.Second, 2800 * ms}, {8, 0, 3500 * ms}, {100, 0, 5 * time.Second}} {
		on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
			link := s.Link(ms)
			client := link.Client(t)
			var leases []*holdfast.Lease
			for i := range c.locks {
				l, err := client.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: c.ttl}).Lock(t.Context())
				must(t, err)
				leases = append(leases, l)
			}
			link.Latency.Store(int64(c.latency))
			time.Sleep(2 * time.Minute)
			for _, l := range leases {
				if err := l.Check(); err != nil {
					t.Fatalf("%+v: %v", c, err)
				}
			}
		})
	}
}

// The server has a slow disk: reads are fast, and a write is applied late even if its caller has left.
func TestAwaitedLeaseSurvivesSlowWrites(t *testing.T) {
	for delay := 3100 * ms; delay <= 5*time.Second; delay += 100 * ms {
		on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
			link := s.Link(ms)
			lease := lock(t, link.Client(t), nil)
			go s.Link(ms).Client(t).Do(t.Context(), "x", nothing)
			link.Fault.Store(new(kvmem.Fault(func(ctx context.Context, put func() error) error {
				result := make(chan error, 1)
				time.AfterFunc(delay, func() { result <- put() })
				select {
				case err := <-result:
					return err
				case <-ctx.Done():
					return ctx.Err()
				}
			})))
			time.Sleep(2 * time.Minute)
			if err := lease.Check(); err != nil {
				t.Errorf("with a delay of %v: %v", delay, err)
			}
		})
	}
}

// One reply spans a pause of the client. Later, a write gets no reply at all.
func TestOneSlowReplyDoesNotDelayLaterRenewals(t *testing.T) {
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		link := s.Link(5 * time.Minute)
		store := link.Store(t)
		_, err := store.Inspect(t.Context(), "x")
		must(t, err)
		link.Latency.Store(int64(ms))
		client, err := holdfast.New(store, nil)
		must(t, err)
		defer client.Close(t.Context())
		lease := lock(t, client, nil)
		link.Fault.Store(new(kvmem.Fault(func(ctx context.Context, _ func() error) error {
			link.Fault.Store(nil)
			<-ctx.Done()
			return ctx.Err()
		})))
		time.Sleep(time.Minute)
		must(t, lease.Check())
		must(t, lease.Unlock())
	})
}
