//go:build soak && unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

func init() { worker.Register("stall", waitInRows) }

// waitInRows starts the failing waiters of one process. The process exits if a wait ends.
func waitInRows(w *worker.Worker, args []string) string {
	var first, count int
	var mutexOnly bool
	worker.Must(fmt.Sscan(strings.Join(args, " "), &first, &count, &mutexOnly))
	c := worker.Must(holdfast.Open(context.Background(), w.URL, &holdfast.Options{Timeout: testutil.Timeout}))
	for _, r := range stallRows(mutexOnly) {
		for range min(r.waiters-first, count) {
			go func() {
				log.Fatalf("%s: the wait ended: %v", r.name(), errorOf(r.acquire(context.Background(), c, r.failing, false)))
			}()
		}
	}
	return "ok"
}

// A free lock reaches a live waiter within the store's bound, counted from the release, which
// follows the last failure.
func TestFailedWaiters(t *testing.T) {
	for name, fail := range failures {
		inRealTime(t, alone, name, func(s *site) { failWaiters(s, fail) })
	}
}

func failWaiters(s *site, fail func(*site, ...*worker.Process)) {
	t, rows := s.T, stallRows(s.mutexOnly)
	holder, live := s.client(), s.client()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	held := make([]lease, len(rows))
	for i, r := range rows {
		var err error
		held[i], err = r.acquire(ctx, holder, r.failing.holder(), false)
		servertest.Check(t, err)
	}
	var waiters []*worker.Process
	awaitTickets := func(r row, n int) {
		if n = s.tickets(r, n); n == 0 {
			return
		}
		testutil.Eventually(t, fmt.Sprintf("%s has %d tickets", r.name(), n), func() bool {
			for i, l := range held {
				if err := l.Check(); err != nil {
					t.Fatalf("the holder of %s: %v", rows[i].name(), err)
				}
			}
			time.Sleep(10 * time.Millisecond) // listing is expensive
			ws, _ := holder.Waiters(ctx, r.name())
			return len(ws) >= n
		})
	}
	const group = 10 // more at once could overload the store
	for started := 0; started < maxWaiters; started += group {
		for range group / s.waitersPerProcess() {
			p := worker.Start(t, s.URL, "env", "GOMAXPROCS=1")
			p.Want("ok", "stall %d %d %t", len(waiters)*s.waitersPerProcess(), s.waitersPerProcess(), s.mutexOnly)
			waiters = append(waiters, p)
		}
		for _, r := range rows {
			if r.waiters > started {
				awaitTickets(r, min(r.waiters, started+group))
			}
		}
	}
	granted := make([]chan time.Time, len(rows))
	arrive := func(i int) {
		wg.Go(func() {
			if err := rows[i].await(ctx, live); err == nil {
				granted[i] <- time.Now()
			} else if ctx.Err() == nil {
				t.Errorf("%s: %v", rows[i].name(), err)
			}
		})
	}
	for i, r := range rows {
		granted[i] = make(chan time.Time, 1)
		if r.arrival == early {
			arrive(i)
			awaitTickets(r, r.waiters+1)
		}
	}

	for _, p := range waiters {
		p.Call("pid") // fails if a wait has ended
	}
	fail(s, waiters...)
	results := make([]string, len(rows))
	var measuring sync.WaitGroup
	for i, r := range rows {
		measuring.Go(func() {
			time.Sleep(r.hold)
			if err := held[i].Unlock(); err != nil {
				t.Errorf("%s: %v", r.name(), err)
			}
			released, bound := time.Now(), s.boundFor(r)
			if r.arrival != early {
				arrive(i)
			}
			select {
			case at := <-granted[i]:
				stall := max(at.Sub(released), 0)
				if results[i] = fmt.Sprintf("%5.2fs %s", stall.Seconds(), r.name()); stall <= bound {
					return
				}
			case <-time.After(2 * bound):
				results[i] = fmt.Sprintf(" >%v %s", 2*bound, r.name())
			}
			t.Errorf("%s: the free lock stayed unused for more than %v", r.name(), bound)
		})
	}
	measuring.Wait()
	t.Logf("stalls:\n%s", strings.Join(results, "\n"))
}

// await is the live waiter.
func (r row) await(ctx context.Context, c *holdfast.Client) error {
	for {
		_, err := r.acquire(ctx, c, r.live, r.arrival == polling)
		if r.arrival != polling || !errors.Is(err, holdfast.ErrHeld) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
