//go:build soak

package locks

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/wakeup"
)

// kill cuts off n waiters. It does so in the middle of a hold, when no request can be granted.
func (f *fleet) kill(n int) {
	counts := make(map[*link]int64)
	for _, c := range f.links {
		counts[c] = c.grants.Load()
	}
	for before := f.grants.Load(); f.grants.Load() == before; {
		time.Sleep(100 * time.Microsecond)
	}
	for _, i := range f.random.Perm(len(f.links)) {
		if c := f.links[i]; n > 0 && c.grants.Load() == counts[c] {
			c.cut.Store(true)
			n--
		}
	}
}

func TestLongTurnsDoNotKeepALineSlow(t *testing.T) {
	forBothLines(t, func(t *testing.T, o holdfast.MutexOptions) {
		withFleet(t, o, func(t *testing.T, f *fleet) {
			f.turn = func(grant int64) time.Duration {
				if grant%20 == 0 {
					return 200 * time.Millisecond
				}
				return 5 * time.Millisecond
			}
			f.gather(30)
			if grants, _ := f.measure(3 * time.Second); grants < 28 {
				t.Errorf("the fleet makes %.0f grants a second", grants)
			}
		})
	})
}

func TestClientsWithSeveralTicketsReadOnePlace(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{Fair: true}, func(t *testing.T, f *fleet) {
		f.callers = 3
		f.gather(30)
		if grants, statements := f.measure(2 * time.Second); grants < 60 || statements/grants > 26 {
			t.Errorf("the fleet makes %.0f grants a second, with %.0f statements each", grants, statements/grants)
		}
	})
}

func TestFailedWaitersDelayTheLineOnce(t *testing.T) {
	for _, failed := range []int{1, 2, 20} {
		withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
			f.gather(40)
			before, _ := f.measure(2 * time.Second)
			f.kill(failed)
			after, _ := f.measure(5 * time.Second)
			waited := time.Duration(f.longestWait.Load())
			t.Logf("with %d failed waiters, %.0f grants a second became %.0f, and a wait took %v", failed, before, after, waited)
			if after < 0.65*before || waited > 4*time.Second {
				t.Fail()
			}
		})
	}
}

// tryInALoop starts a client that takes the lock whenever it is free, without standing in line.
func (f *fleet) tryInALoop() {
	client, err := holdfast.New(New(&link{oneLock: f.oneLock, fleet: f, trip: time.Millisecond}, driver.Profile{Name: "fake"}), nil)
	if err != nil {
		f.t.Fatal(err)
	}
	f.running.Go(func() {
		defer client.Close(context.Background())
		for ; f.ctx.Err() == nil; time.Sleep(time.Millisecond) {
			_ = client.Mutex("a", nil).TryDo(f.ctx, func(context.Context, *holdfast.Lease) error {
				time.Sleep(f.turn(0))
				return nil
			})
		}
	})
}

// longestGap returns the longest time during d in which no waiter got the lock.
func (f *fleet) longestGap(d time.Duration) (gap time.Duration) {
	grants, granted := f.grants.Load(), time.Now()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		gap = max(gap, time.Since(granted))
		if n := f.grants.Load(); n != grants {
			grants, granted = n, time.Now()
		}
	}
	return gap
}

func TestFailedWaitersStopTheLineForAtMostSixSeconds(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		turn          time.Duration
		failed, loops int
	}{{5 * ms, 38, 0}, {20 * ms, 20, 0}, {20 * ms, 38, 0}, {100 * ms, 38, 0}, {5 * ms, 20, 2}, {5 * ms, 38, 2}} {
		withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
			f.turn = func(int64) time.Duration { return c.turn }
			f.gather(40)
			time.Sleep(2 * time.Second)
			f.kill(c.failed)
			for range c.loops {
				f.tryInALoop()
			}
			gap := f.longestGap(8 * time.Second)
			t.Logf("with turns of %v, %d failed waiters and %d loops of TryLock, the line stopped for %v", c.turn, c.failed, c.loops, gap)
			if gap > 6*time.Second {
				t.Fail()
			}
		})
	}
}

func TestEachClientOfACrowdGetsATurnInEachRound(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
		f.gather(60)
		time.Sleep(3 * time.Second)
		f.measure(2 * time.Second)
		if waited := time.Duration(f.longestWait.Load()); waited > 2500*time.Millisecond {
			t.Errorf("a wait took %v", waited)
		}
	})
}

func TestDistantClientGetsItsTurnInACrowd(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
		f.gather(20)
		distant := f.add(1, 80*time.Millisecond)
		for began := time.Now(); distant.grants.Load() == 0; time.Sleep(wakeup.MaxPoll) {
			if time.Since(began) > 8*time.Second {
				t.Fatal("it is still waiting")
			}
		}
		t.Log(time.Duration(f.longestWait.Load()))
	})
}

func TestNobodyOversleepsInAVeryQuickQueue(t *testing.T) {
	for clients, callers := range map[int]int{4: 16, 20: 1} {
		withFleet(t, holdfast.MutexOptions{Fair: true}, func(t *testing.T, f *fleet) {
			f.callers, f.turn = callers, func(int64) time.Duration { return time.Millisecond }
			f.add(clients, 100*time.Microsecond)
			time.Sleep(500 * time.Millisecond)
			if grants, _ := f.measure(500 * time.Millisecond); grants < 270 {
				t.Errorf("%d clients make %.0f grants a second", clients, grants)
			}
		})
	}
}
