package locks

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func forBothLines(t *testing.T, test func(*testing.T, holdfast.MutexOptions)) {
	t.Run("plain", func(t *testing.T) { test(t, holdfast.MutexOptions{}) })
	t.Run("fair", func(t *testing.T) { test(t, holdfast.MutexOptions{Fair: true}) })
}

func TestStatementsPerGrantGrowWithTheLogarithmOfTheFleet(t *testing.T) {
	const idleLoad = 1.7 // statements a second: the refreshes, and a third of a count of connections
	sizes := []float64{8, 80}
	if testutil.Soak {
		sizes = append(sizes, 800)
	}
	forBothLines(t, func(t *testing.T, o holdfast.MutexOptions) {
		for _, n := range sizes {
			withFleet(t, o, func(t *testing.T, f *fleet) {
				f.gather(int(n))
				grants, statements := f.measure(time.Second)
				cost, limit := (statements-n*idleLoad)/grants, 8+2*math.Log2(n)
				if f.notifies {
					limit = 4
				}
				t.Logf("%v clients make %.0f grants a second, with %.0f statements each", n, grants, cost)
				if cost > limit || grants < 60 {
					t.Fatalf("want at least 60 grants, with at most %.0f statements", limit)
				}
			})
		}
	})
}

func TestLineOfSlowTurnsStaysCheap(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
		f.turn = func(int64) time.Duration { return 50 * time.Millisecond }
		f.gather(40)
		time.Sleep(2 * time.Second)
		grants, statements := f.measure(3 * time.Second)
		t.Logf("the fleet makes %.0f grants a second, with %.0f statements each", grants, statements/grants)
		if grants < 14 || statements/grants > 40 {
			t.Error("want at least 14 grants, with at most 40 statements")
		}
	})
}

func TestKilledWaiterDelaysAPlainMutexForAtMostASecond(t *testing.T) {
	for delay := time.Duration(0); delay < time.Second; delay += 130 * time.Millisecond {
		withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
			holder := f.open()
			f.lock(holder, "holder")
			first := f.add(1, time.Millisecond)
			time.Sleep(300 * time.Millisecond)
			f.add(3, time.Millisecond)
			time.Sleep(time.Second + delay)
			first.cut.Store(true)
			f.unlock(holder, "holder")
			time.Sleep(time.Second + 20*time.Millisecond)
			if f.grants.Load() == 0 {
				t.Error("the lock is still unused")
			}
			if grants, _ := f.measure(time.Second); grants < 60 {
				t.Errorf("the others then make %.0f grants a second", grants)
			}
		})
	}
}

func TestNearClientsDoNotKeepADistantOneFromAPlainMutex(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
		f.add(3, time.Millisecond)
		distant := f.add(1, 40*time.Millisecond)
		time.Sleep(20 * time.Second)
		if got := distant.grants.Load(); got < 30 {
			t.Errorf("it has had %d turns", got)
		}
	})
}
