// Package traffic makes steady calls on free locks, in real or virtual time.
package traffic

import (
	"context"
	"crypto/rand"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// deadline limits each call of Steady, as that of a web request would.
const deadline = 5 * time.Second

// A Phase is a period in which the server does not change.
type Phase struct {
	Name    string
	Begin   func() // changes the server; may be nil
	Seconds int
	Percent int // of its calls that must succeed
}

// Steady starts perSecond calls a second through all phases, however many are still waiting.
func Steady(tb testing.TB, c *holdfast.Client, perSecond int, phases ...Phase) {
	tb.Helper()
	served := make([]atomic.Int64, len(phases))
	var wg sync.WaitGroup
	next := time.Now()
	for i, p := range phases {
		if p.Begin != nil {
			p.Begin()
		}
		for range p.Seconds * perSecond {
			wg.Go(func() {
				ctx, cancel := context.WithTimeout(context.Background(), deadline)
				defer cancel()
				_ = call(ctx, c, &served[i])
			})
			next = next.Add(time.Second / time.Duration(perSecond))
			time.Sleep(time.Until(next))
		}
	}
	wg.Wait()
	for i, p := range phases {
		got, calls := int(served[i].Load()), p.Seconds*perSecond
		tb.Logf("%s: %d of %d calls succeeded", p.Name, got, calls)
		if 100*got < p.Percent*calls {
			tb.Errorf("%s: want %d%%", p.Name, p.Percent)
		}
	}
}

// Loop lets callers on each client repeat their calls for d, and returns the number of grants.
func Loop(tb testing.TB, d time.Duration, callers int, clients ...*holdfast.Client) int {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	var served atomic.Int64
	var wg sync.WaitGroup
	for i := range callers * len(clients) {
		wg.Go(func() {
			for ctx.Err() == nil {
				if err := call(ctx, clients[i%len(clients)], &served); err != nil && ctx.Err() == nil {
					tb.Error(err)
					cancel()
				}
			}
		})
	}
	wg.Wait()
	return int(served.Load())
}

// call locks a new name.
func call(ctx context.Context, c *holdfast.Client, served *atomic.Int64) error {
	lease, err := c.Mutex(rand.Text(), nil).Lock(ctx)
	if err == nil {
		served.Add(1)
		_ = lease.Unlock() // The client finishes a slow release in the background.
	}
	return err
}
