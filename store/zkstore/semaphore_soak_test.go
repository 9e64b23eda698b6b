//go:build soak

package zkstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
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
	fill := func(holders int) storetest.Semaphore {
		return storetest.Fill(t, openStore(t, newPlace(t).url), holders, func() driver.Request { return permitRequest(1, 2000) })
	}
	storetest.ManyPermitHolders(t, 200, 2, fill(100), fill(1000))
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
			q := storetest.PermitQueue{Name: "k", Limit: limit, Waiters: waiters, Wait: time.Minute}
			for range 10 {
				c := openClient(t, url)
				stores, q.Clients = append(stores, c.store), append(q.Clients, c.Client)
			}
			serve := q.Start(t, nil)
			testutil.Eventually(t, "all calls wait", func() bool { return countWaiting(stores) == waiters })
			link.ClearHistory()
			t.Logf("with a limit of %d, %d waiters took %v", limit, waiters, serve())
			if n := p.countLists(link, ticketsNode); n > waiters/2 {
				t.Errorf("they read the queue %d times", n)
			}
			p.wantSemaphoreNodes(0, 0)
		}
	}
}
