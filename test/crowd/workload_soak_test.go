//go:build soak

package crowd

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A workload says how each client takes its turns.
type workload struct {
	acquire func(ctx context.Context, c *holdfast.Client, index int) (*holdfast.Lease, error)
	turn    time.Duration
	uneven  bool // one turn in twenty is ten times as long
}

const permits = 10

func takePermit(ctx context.Context, c *holdfast.Client, _ int) (*holdfast.Lease, error) {
	return c.Semaphore("x", permits, nil).Acquire(ctx, 1)
}

func lockFairly(ctx context.Context, c *holdfast.Client, _ int) (*holdfast.Lease, error) {
	return c.Mutex("x", &holdfast.MutexOptions{Fair: true}).Lock(ctx)
}

func read(ctx context.Context, c *holdfast.Client, _ int) (*holdfast.Lease, error) {
	return c.RWMutex("x", nil).RLock(ctx)
}

// readOrWrite makes the first client a writer that rests between its turns.
func readOrWrite(ctx context.Context, c *holdfast.Client, index int) (*holdfast.Lease, error) {
	if index > 0 {
		return read(ctx, c, index)
	}
	time.Sleep(2 * time.Second)
	return c.RWMutex("x", nil).Lock(ctx)
}

// warmUp lets the queue form before the averages are taken.
const warmUp = 5 * time.Second

// A result sums up a run.
type result struct {
	rate          float64 // grants a second
	holders       float64 // on average
	bytesPerGrant int64

	// These include the warm-up and the end, at which all waiters give up together.
	turns          []int // of each client
	failedReleases []error
	slowestRelease time.Duration
}

func (r result) String() string {
	return fmt.Sprintf("%.1f grants/s, %.2f holders, %d kB per grant, %d to %d turns, %d failed releases, slowest %v",
		r.rate, r.holders, r.bytesPerGrant/1000, slices.Min(r.turns), slices.Max(r.turns),
		len(r.failedReleases), r.slowestRelease.Round(time.Millisecond))
}

// run lets the clients take turns for the warm-up and for d. The function bytes counts their traffic.
func (w workload) run(t *testing.T, clients []*holdfast.Client, d time.Duration, bytes func() int64) result {
	start := time.Now().Add(warmUp)
	elapsed := func() time.Duration { return min(max(time.Since(start), 0), d) }
	ctx, cancel := context.WithCancel(t.Context())
	var (
		wg     sync.WaitGroup
		mu     sync.Mutex // guards the variables below
		r      = result{turns: make([]int, len(clients))}
		grants int64
		held   time.Duration
	)
	hold := func(client int, lease *holdfast.Lease, turn time.Duration) {
		from := elapsed()
		time.Sleep(turn)
		until, sent := elapsed(), time.Now()
		err := lease.Unlock()
		mu.Lock()
		defer mu.Unlock()
		r.turns[client]++
		r.slowestRelease = max(r.slowestRelease, time.Since(sent))
		held += until - from
		if from > 0 && from < d {
			grants++
		}
		if err != nil {
			r.failedReleases = append(r.failedReleases, err)
		}
	}
	for i, c := range clients {
		wg.Go(func() {
			for n := i; ctx.Err() == nil; n++ {
				switch lease, err := w.acquire(ctx, c, i); {
				case err == nil && w.uneven && n%20 == 0:
					hold(i, lease, 10*w.turn)
				case err == nil:
					hold(i, lease, w.turn)
				case ctx.Err() == nil:
					t.Errorf("client %d: %v", i, err)
					return
				}
			}
		})
	}
	time.Sleep(warmUp)
	before := bytes()
	time.Sleep(d)
	traffic := bytes() - before
	cancel()
	wg.Wait()
	r.rate = float64(grants) / d.Seconds()
	r.holders = held.Seconds() / d.Seconds()
	r.bytesPerGrant = traffic / max(grants, 1)
	return r
}
