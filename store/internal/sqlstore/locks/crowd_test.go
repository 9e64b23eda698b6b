package locks

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func forBothLines(t *testing.T, test func(*testing.T, holdfast.MutexOptions)) {
	t.Run("notes", func(t *testing.T) { test(t, holdfast.MutexOptions{}) })
	t.Run("tickets", func(t *testing.T) { test(t, holdfast.MutexOptions{Fair: true}) })
}

func TestStatementsPerGrantGrowWithTheLogarithmOfTheFleet(t *testing.T) {
	const idleLoad = 3.5 // statements a second: two polls, a refresh, and half a count of connections
	sizes := []float64{8, 80}
	if testutil.Soak {
		sizes = append(sizes, 800)
	}
	forBothLines(t, func(t *testing.T, o holdfast.MutexOptions) {
		for _, n := range sizes {
			withFleet(t, o, func(t *testing.T, f *fleet) {
				f.gather(int(n))
				grants, statements := f.measure(time.Second)
				cost, limit := (statements-n*idleLoad)/grants, 20+2*math.Log2(n)
				t.Logf("%v clients make %.0f grants a second, with %.0f statements each", n, grants, cost)
				if cost > limit || grants < 60 {
					t.Fatalf("want at least 60 grants, with at most %.0f statements", limit)
				}
			})
		}
	})
}

// A waiter that pauses often finds a new token but the same place, although nobody ahead has failed.
func TestLineOfSlowTurnsDoesNotBecomeARace(t *testing.T) {
	withFleet(t, holdfast.MutexOptions{}, func(t *testing.T, f *fleet) {
		f.turn = func(int64) time.Duration { return 50 * time.Millisecond }
		f.gather(40)
		time.Sleep(2 * time.Second)
		grants, statements := f.measure(3 * time.Second)
		t.Logf("the fleet makes %.0f grants a second, with %.0f statements each", grants, statements/grants)
		if grants < 14 || statements/grants > 75 {
			t.Error("want at least 14 grants, with at most 75 statements")
		}
	})
}
