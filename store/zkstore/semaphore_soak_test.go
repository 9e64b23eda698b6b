//go:build soak

package zkstore

import (
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// In one session, these permits would leave a log entry that the server cannot read.
func TestServerRestartsAfterLargestSemaphore(t *testing.T) {
	server := zktest.Start(t, zktest.Options{})
	s := openStore(t, server.URL(t)+"/a/path/that/makes/each/node/longer")
	for range driver.MaxCapacity / driver.MaxPermits {
		grant(t, s, permitRequest(driver.MaxPermits, driver.MaxCapacity))
	}
	busy(t, s, permitRequest(1, driver.MaxCapacity))
	wantKinds(t, s, "[permit permit permit permit permit permit permit permit permit permit] [permit]")
	for ; s != nil; s = s.next.Load() {
		current(s).Close()
	}
	server.Restart()
}

func TestManyPermitHolders(t *testing.T) {
	const rounds = 200
	var stores []*Store
	for _, holders := range []int{100, 1000} {
		s := openStore(t, newPlace(t).url)
		for range holders {
			grant(t, s, permitRequest(1, 2000))
		}
		stores = append(stores, s)
	}
	least := []time.Duration{time.Hour, time.Hour}
	for range rounds {
		for i, s := range stores {
			begin := time.Now()
			h := grant(t, s, permitRequest(1, 2000))
			check(t, renew(s, h))
			release(t, s, h)
			least[i] = min(least[i], time.Since(begin))
		}
	}
	if t.Logf("a cycle takes %v among 100 holders and %v among 1,000", least[0], least[1]); least[1] > 2*least[0] {
		t.Error("the cost depends on the number of holders")
	}
}

func countWaiting(stores []*Store) (n int) {
	for _, s := range stores {
		s.mu.Lock()
		for _, e := range s.entries {
			n += e.waiting
		}
		s.mu.Unlock()
	}
	return n
}

func TestManyPermitWaiters(t *testing.T) {
	for _, limit := range []int{4, 1000} {
		for _, waiters := range []int{250, 500, 1000} {
			p := newPlace(t)
			link, url := p.link()
			var stores []*Store
			var sems []*holdfast.Semaphore
			for range 10 {
				c := openClient(t, url)
				stores, sems = append(stores, c.store), append(sems, c.Semaphore("k", limit, &holdfast.SemaphoreOptions{Wait: time.Minute}))
			}
			first, err := sems[0].Acquire(t.Context(), limit)
			check(t, err)
			var wg sync.WaitGroup
			for i := range waiters {
				wg.Go(func() {
					l, err := sems[i%len(sems)].Acquire(t.Context(), 1)
					if err == nil {
						err = l.Unlock()
					}
					if err != nil {
						t.Error(err)
					}
				})
			}
			testutil.Eventually(t, "all calls wait", func() bool { return countWaiting(stores) == waiters })
			link.ClearHistory()
			begin := time.Now()
			check(t, first.Unlock())
			wg.Wait()
			t.Logf("with a limit of %d, %d waiters took %v", limit, waiters, time.Since(begin))
			if n := p.countLists(link, ticketsNode); n > waiters/2 {
				t.Errorf("they read the queue %d times", n)
			}
			p.wantSemaphoreNodes(0, 0)
		}
	}
}
