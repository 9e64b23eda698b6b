//go:build unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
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

// Each client wants three of five names, and all begin each round together. Their first requests
// therefore cross: each gets some names that another needs.
func TestCrossedCallsOfMultiAreAllServed(t *testing.T) {
	const clients, rounds = 8, 6
	cross := func(s *site) {
		holders := map[string]*atomic.Int32{"a": {}, "b": {}, "c": {}, "d": {}, "e": {}}
		work := func(_ context.Context, held *holdfast.MultiLease) error {
			for _, l := range held.Leases() {
				if holders[l.Name()].Add(1) > 1 {
					s.Errorf("%s has two holders", l.Name())
				}
				defer holders[l.Name()].Add(-1)
			}
			time.Sleep(time.Millisecond)
			return nil
		}
		var multis []*holdfast.Multi
		for i, names := range [clients]string{"abc", "edc", "cae", "dba", "bed", "eab", "dca", "ceb"} {
			// A lock that is left behind must not expire before the test notices it.
			options := &holdfast.MultiOptions{TTL: time.Hour, Wait: testutil.Timeout, Fair: i%4 == 3 && !s.noQueue}
			client := s.Deployment.Client(s, &holdfast.Options{Timeout: testutil.Timeout})
			multis = append(multis, client.Multi(strings.Split(names, ""), options))
		}
		for round := 0; round < rounds && !s.Failed(); round++ {
			var calls sync.WaitGroup
			for _, m := range multis {
				calls.Go(func() {
					if err := m.Do(s.Context(), work); err != nil {
						s.Errorf("round %d for %q: %v", round, m.Names(), err)
					}
				})
			}
			calls.Wait()
		}
	}
	inMemory(t, cross)
	onServers(t, stores.Variants(), busy|longTTL, "", cross)
}

func TestThousandFreeNamesTakeFewRoundTrips(t *testing.T) {
	batching := slices.DeleteFunc(stores.All(), func(s stores.Store) bool { return s.Name != "redis" && s.Name != "postgres" })
	onServers(t, batching, waiting, "", func(s *site) {
		linked := s.Deployment
		url, links := linked.Link(s)
		linked.URL = url
		client := linked.Client(s, &holdfast.Options{Timeout: testutil.Timeout})
		var names []string
		for i := range holdfast.MaxNames {
			names = append(names, fmt.Sprint("account ", i))
		}
		// The round trip is so long that a busy machine's work adds only a few.
		const roundTrip = 400 * time.Millisecond
		// A database's life begins with this call. A late grant right after that would be repeated.
		links[0].Delay(roundTrip / 2)
		s.NoErr(client.Multi(names[:2], nil).Do(s.Context(), func(context.Context, *holdfast.MultiLease) error { return nil }))
		multi := client.Multi(names, &holdfast.MultiOptions{TTL: time.Hour})
		for _, lock := range []func(context.Context) (*holdfast.MultiLease, error){multi.Lock, multi.TryLock} {
			links[0].Delay(roundTrip / 2)
			start := time.Now()
			held, err := lock(s.within(25 * roundTrip))
			s.NoErr(err)
			s.Logf("%.1f round trips", float64(time.Since(start))/float64(roundTrip))
			links[0].Delay(0)
			s.NoErr(held.Unlock())
		}
	})
}
