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
