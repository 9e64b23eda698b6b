package quorum_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/quorum"
)

func TestNodesAreCleanSoonAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		c, links := q.client(nil)
		q.unlock(q.lock(c, "first", nil))
		var calls sync.WaitGroup
		for i := range 200 {
			l := q.lock(c, fmt.Sprint(i), &holdfast.MutexOptions{TTL: time.Minute})
			calls.Go(func() {
				time.Sleep(time.Second)
				q.unlock(l)
			})
		}
		synctest.Wait()
		links[0].Partition(driver.ErrUnavailable)
		calls.Wait()
		synctest.Wait()
		links[0].Forget()
		time.Sleep(20 * time.Second)
		if n := len(links[0].Calls(drivertest.Release)); n > 50 {
			t.Errorf("the dead node got %d releases", n)
		}
		links[0].Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 50 * time.Millisecond} })
		links[0].Heal()
		time.Sleep(4 * time.Second)
		q.wantEmpty()
	})
}

// A contended lock often has only a bare majority.
func TestUnlockOfBareMajoritySurvivesALostVoter(t *testing.T) {
	for name, cause := range map[string]error{"silent": nil, "down": driver.ErrUnavailable} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 5)
				l, links := q.lockOnBareMajority()
				links[0].Partition(cause)
				links[1].Next(drivertest.Release, drivertest.Fault{Before: time.Millisecond}) // A refused connection is quicker than a reply.
				links[2].Next(drivertest.Release, drivertest.Fault{Before: time.Millisecond})
				began := time.Now()
				if err := l.Unlock(); err != nil || time.Since(began) > time.Second {
					t.Errorf("Unlock = %v after %v, want nil within a second", err, time.Since(began))
				}
				links[0].Heal()
				time.Sleep(5 * time.Second)
				q.wantEmpty()
			})
		})
	}
}

func TestUnlockOfBareMajorityReportsAnEndedVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 5)
		l, links := q.lockOnBareMajority()
		q.expire(1, "n")
		links[0].Partition(nil)
		if err := l.Unlock(); err == nil {
			t.Error("Unlock succeeded, although the hold had lost its majority")
		}
		links[0].Heal()
	})
}

// lockOnBareMajority acquires the lock "n" on the first three of five servers.
func (q *memQuorum) lockOnBareMajority() (*holdfast.Lease, []*drivertest.Faulty) {
	c, links := q.client(&quorum.Options{NoQuarantine: true})
	q.unlock(q.lock(c, "first", nil))
	synctest.Wait()
	for _, link := range links[3:] {
		link.Partition(driver.ErrUnavailable)
		defer link.Heal()
	}
	defer synctest.Wait()
	return q.lock(c, "n", nil), links
}
