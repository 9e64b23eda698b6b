//go:build unix

package promises

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestB039NamesInAnyOrder(t *testing.T) {
	eachStore(t, busy|longTTL, func(e *site) {
		lockInAnyOrder(e, e.Rounds(1000, 1000), func() *holdfast.Client { return e.Client().Client })
	})
}

// lockInAnyOrder has each of three clients finish the rounds. They cancel a quarter of their
// calls at a random time, and repeat them.
func lockInAnyOrder(t testing.TB, rounds int, open func() *holdfast.Client) {
	// A lock that is left behind must not expire before the test notices it.
	options := &holdfast.MultiOptions{TTL: time.Hour, Wait: 2 * time.Minute}
	holders := map[string]*atomic.Int32{"a": {}, "b": {}, "c": {}}
	work := func(_ context.Context, held *holdfast.MultiLease) error {
		for _, l := range held.Leases() {
			if holders[l.Name()].Add(1) > 1 {
				t.Errorf("%s has two holders", l.Name())
			}
			defer holders[l.Name()].Add(-1)
		}
		time.Sleep(100 * time.Microsecond)
		return nil
	}
	var callers sync.WaitGroup
	var canceled atomic.Int32
	for i, names := range [][]string{{"a", "b", "c"}, {"c", "b", "a"}, {"b", "a"}} {
		multi, random := open().Multi(names, options), rand.New(rand.NewPCG(39, uint64(i)))
		callers.Go(func() {
			for done := 0; done < rounds && !t.Failed(); {
				ctx, cancel := context.WithCancel(context.Background())
				if random.IntN(4) == 0 {
					time.AfterFunc(time.Microsecond<<random.IntN(14), cancel)
				}
				switch err := multi.Do(ctx, work); {
				case err == nil:
					done++
				case errors.Is(err, context.Canceled):
					canceled.Add(1)
				default:
					t.Errorf("round %d for %q: %v", done, names, err)
				}
				cancel()
			}
		})
	}
	callers.Wait()
	if canceled.Load() == 0 {
		t.Error("no call was canceled")
	}
	if err := open().Multi([]string{"a", "b", "c"}, options).Do(context.Background(), work); err != nil {
		t.Errorf("a partial hold remains: %v", err)
	}
}
