//go:build soak

package integration

import (
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// serverWork returns the number of commands that the server runs during f, and its CPU time.
func (e *testEnv) serverWork(f func()) (commands float64, cpu time.Duration) {
	read := func(field string) float64 {
		n, _ := strconv.ParseFloat(regexp.MustCompile(field + `:([\d.]+)`).FindStringSubmatch(e.Do("INFO").(string))[1], 64)
		return n
	}
	seconds := func() float64 { return read("used_cpu_user") + read("used_cpu_sys") }
	commands, start := read("total_commands_processed"), seconds()
	f()
	return read("total_commands_processed") - commands, time.Duration((seconds() - start) * float64(time.Second))
}

func TestPermitCostIgnoresHolders(t *testing.T) {
	const cycles = 2000
	cost := map[int]time.Duration{}
	for _, holders := range []int{100, 1000} {
		e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
		store := e.newStore()
		for range holders {
			e.newPermitWaiter(store, 1, 2000, time.Hour).acquire()
		}
		commands, cpu := e.serverWork(func() {
			for range cycles {
				w := e.newPermitWaiter(store, 1, 2000, time.Hour)
				store.Renew(t.Context(), []driver.Hold{w.acquire().Hold}, func(_ int, _ driver.Validity, err error) { e.noError(nil, err) })
				e.release(w)
			}
		})
		cost[holders] = cpu / cycles
		t.Logf("among %d holders, an acquire, a renewal and a release take %.1f commands and %v", holders, commands/cycles, cost[holders])
	}
	if cost[1000] > 2*cost[100] {
		t.Errorf("the server's CPU time has grown with the holders: %v", cost)
	}
}

func TestPermitQueueDrainsInLinearTime(t *testing.T) {
	cost := map[int]float64{}
	for _, waiters := range []int{100, 1000} {
		e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
		clients := []*holdfast.Client{e.open(), e.open(), e.open(), e.open()}
		all, err := clients[0].Semaphore("k", 4, nil).Acquire(t.Context(), 4)
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		for i := range waiters {
			wg.Go(func() { e.noError(nil, clients[i%4].Semaphore("k", 4, nil).Do(t.Context(), 1+i%3, noop)) })
		}
		e.waitForTickets(clients[0], "k", waiters)
		commands, cpu := e.serverWork(func() {
			e.unlock(all)
			wg.Wait()
		})
		cost[waiters] = commands / float64(waiters)
		t.Logf("each of %d waiters takes %.1f commands and %v", waiters, cost[waiters], cpu/time.Duration(waiters))
		e.checkNoLockKeys()
	}
	if cost[1000] > 2*cost[100] {
		t.Errorf("the commands per waiter have grown with the queue: %v", cost)
	}
}

// A refresh learns only the last hold's expiry. The first waiter must still notice the first one's.
func TestCrashedHolderAmongLongPermits(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	store, c := e.newStore(), e.open()
	e.newPermitWaiter(store, 1, 2, time.Hour).acquire()
	expiry := e.newPermitWaiter(store, 1, 2, 12*time.Second).acquire().Validity.Sent.Add(12 * time.Second)
	granted := make(chan time.Time, 20)
	var wg sync.WaitGroup
	defer wg.Wait()
	for range cap(granted) {
		wg.Go(func() {
			if l, err := c.Semaphore("k", 2, nil).Acquire(waitContext(t), 1); err == nil {
				granted <- time.Now()
				e.unlock(l)
			}
		})
	}
	if late := testutil.Receive(t, "a grant", granted).Sub(expiry); late < -5*time.Millisecond || late > 2*time.Second {
		t.Errorf("the permit was granted %v after it expired", late)
	}
}
