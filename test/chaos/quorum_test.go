package chaos

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// A known limit, which the fault run avoids with beginWithAllVotes: a lock that a bare
// majority has granted depends on each of those servers until its first renewal.
func TestServerOfBareMajorityFails(t *testing.T) {
	const ttl = 30 * time.Second
	t.Run("before the first renewal", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			lease, voter := lockOnBareMajority(t, ttl)
			deadline := lease.Deadline()
			voter.Partition(driver.ErrUnavailable)
			select {
			case <-lease.Context().Done():
			case <-time.After(ttl):
			}
			if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) || !time.Now().Equal(deadline) {
				t.Errorf("Check() = %v at %v after the deadline, want ErrLost at the deadline", err, time.Since(deadline))
			}
		})
	})
	t.Run("after the first renewal", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			lease, voter := lockOnBareMajority(t, ttl)
			time.Sleep(ttl / 2)
			voter.Partition(driver.ErrUnavailable)
			time.Sleep(10 * ttl)
			if err := lease.Check(); err != nil {
				t.Errorf("Check() = %v, want the lease to last", err)
			}
		})
	})
}

// lockOnBareMajority acquires a lock while a contender has the vote of one of three servers,
// and then withdraws that vote. It returns the link to one of the servers that granted the lock.
func lockOnBareMajority(t *testing.T, ttl time.Duration) (*holdfast.Lease, *drivertest.Faulty) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	voter, contended := drivertest.NewFaulty(memstore.NewServer().Store()), memstore.NewServer()
	c, err := quorum.New([]driver.Store{voter, memstore.NewServer().Store(), contended.Store()}, nil)
	must(err)
	t.Cleanup(func() { c.Close(context.Background()) })
	contender := contended.Store()
	vote, err := contender.Try(t.Context(), driver.Request{Name: "k", Kind: driver.Mutex, Owner: "contender", TTL: ttl})
	must(err)
	lease, err := c.Mutex("k", &holdfast.MutexOptions{TTL: ttl}).TryLock(t.Context())
	must(err)
	t.Cleanup(func() { lease.Unlock() })
	synctest.Wait() // for the third server's refusal
	_, err = contender.Release(t.Context(), vote.Hold)
	must(err)
	return lease, voter
}
