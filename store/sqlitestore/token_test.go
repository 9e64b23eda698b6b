//go:build linux || darwin || freebsd

package sqlitestore

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// futureToken is far ahead of the clock, like a token from before the clock was set back.
const futureToken int64 = 8e15

// The counter is written while the client is running, as v0.1.0 may do.
func TestGrantMovesCounterToFloor(t *testing.T) {
	s := testStore(t, privateDir(t).Path)
	execSQL(t, s, fmt.Sprintf("INSERT INTO names VALUES ('n', %d, unixepoch() / 3600)", futureToken))
	for i := range int64(2) {
		r := newRequest("n", time.Hour)
		r.Block = 10
		g, err := s.Try(t.Context(), r)
		if first := futureToken + 10*i + 1; err != nil || g.First != first || g.Last != first+9 {
			t.Fatalf("Try = %+v, %v; want 10 tokens from %d", g, err, first)
		}
		wantRows(t, s, "names", 0)
		if floor := queryInt(t, s, "SELECT value FROM meta WHERE key = 'floor'"); floor != g.Last {
			t.Errorf("the floor is %d, want %d", floor, g.Last)
		}
		mustRelease(t, s, g.Hold)
		if r, err := s.Release(t.Context(), g.Hold); err != nil || r.Token != g.Last {
			t.Errorf("repeated Release = %+v, %v; want token %d", r, err, g.Last)
		}
	}
}

func TestTokensGrowAfterCountersOfOtherNamesAreDeleted(t *testing.T) {
	s := testStore(t, privateDir(t).Path)
	for i := range int64(10) {
		execSQL(t, s, fmt.Sprintf("INSERT INTO names VALUES ('old%d', %d, unixepoch() / 3600)", i, futureToken+100*i))
	}
	mustTry(t, s, "new", time.Hour)
	wantRows(t, s, "names", 0)
	if g := mustTry(t, s, "old9", time.Hour); g.First <= futureToken+900 {
		t.Errorf("a name whose counter was deleted got token %d, want more than %d", g.First, futureToken+900)
	}
}

// All names share one counter, so large blocks would bring it ahead of the clock.
func TestBlocksDoNotOutrunTheClock(t *testing.T) {
	r := newRequest("n", time.Hour)
	r.Block = driver.MaxBlock
	g, err := testStore(t, privateDir(t).Path).Try(t.Context(), r)
	if n := g.Last - g.First + 1; err != nil || n != 64 {
		t.Errorf("Try reserved %d tokens, %v; want 64", n, err)
	}
}
