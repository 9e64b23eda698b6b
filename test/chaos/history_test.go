package chaos

import (
	"testing"
	"time"
)

func TestCheckGrants(t *testing.T) {
	g := func(token int64, requested, returned, until time.Duration) grant {
		return grant{Token: token, Requested: requested, Returned: returned, Until: until}
	}
	read := func(g grant) grant { g.Read = true; return g }
	permits := func(n int, g grant) grant { g.Permits = n; return g }
	downgraded := func(g grant, at time.Duration) grant { g.Downgraded = at; return g }
	for _, tt := range []struct {
		name                 string
		grants               []grant
		overlaps, inversions int
	}{
		{"empty", nil, 0, 0},
		{"in turn", []grant{g(1, 1, 2, 3), g(2, 1, 4, 5)}, 0, 0},
		{"reported out of order", []grant{g(2, 1, 4, 5), g(1, 1, 2, 3)}, 0, 0},
		{"two within a long lease", []grant{g(1, 1, 2, 9), g(2, 1, 3, 4), g(3, 1, 5, 6)}, 2, 0},
		{"paused inside Lock", []grant{g(2, 1, 2, 5), g(1, 1, 4, 0)}, 0, 0},
		{"paused inside Lock for longer", []grant{g(2, 1, 2, 3), g(1, 1, 4, 0)}, 0, 0},
		{"smaller token for a later request", []grant{g(2, 1, 2, 3), g(1, 4, 5, 0)}, 0, 1},
		{"smaller token for a waiter", []grant{g(2, 1, 2, 3), g(1, 1, 4, 5)}, 0, 1},
		{"tokens start again", []grant{g(9, 1, 2, 3), g(1, 4, 5, 6), g(2, 7, 8, 9)}, 0, 2},
		{"concurrent grants have no order", []grant{g(2, 1, 2, 5), g(1, 1, 3, 4)}, 1, 0},
		{"concurrent grants share a token", []grant{g(1, 1, 2, 5), g(1, 1, 3, 4)}, 1, 1},
		{"readers together", []grant{read(g(1, 1, 2, 9)), read(g(2, 1, 3, 4))}, 0, 0},
		{"a writer beside a reader", []grant{read(g(1, 1, 2, 9)), read(g(2, 1, 3, 4)), g(3, 1, 5, 6)}, 1, 0},
		{"a reader beside a writer", []grant{g(1, 1, 2, 9), read(g(2, 1, 3, 4))}, 1, 0},
		{"before and after a downgrade", []grant{downgraded(g(1, 1, 2, 9), 4), read(g(2, 1, 3, 4)), read(g(3, 1, 5, 6)), g(4, 1, 7, 8)}, 2, 0},
		{"waiting readers have no order", []grant{read(g(2, 1, 2, 3)), read(g(1, 1, 4, 5))}, 0, 0},
		{"permits up to the limit", []grant{permits(1, g(1, 1, 2, 9)), permits(2, g(3, 1, 3, 4)), permits(2, g(2, 1, 5, 6))}, 0, 0},
		{"permits beyond the limit", []grant{permits(1, g(1, 1, 2, 9)), permits(2, g(2, 1, 3, 6)), permits(1, g(3, 1, 5, 6))}, 1, 0},
		{"permits that were never valid", []grant{permits(3, g(1, 1, 2, 9)), permits(1, g(2, 1, 3, 0))}, 0, 0},
		{"smaller token for a later reader", []grant{read(g(2, 1, 2, 3)), read(g(1, 4, 5, 6))}, 0, 1},
	} {
		v := check(history{grants: tt.grants})
		if len(v.overlaps) != tt.overlaps || len(v.inversions) != tt.inversions {
			t.Errorf("%s: got %+v, want %d overlaps and %d inversions", tt.name, v, tt.overlaps, tt.inversions)
		}
	}
}

func TestCountHandoffs(t *testing.T) {
	got := countHandoffs(history{grants: []grant{
		{Hold: "a", Sent: 1, Returned: 3},
		{Hold: "b", Sent: 2, Returned: 4},
		{Hold: "b", Sent: 2, Returned: 5},
		{Hold: "b", Sent: 2, Returned: 6},
		{Hold: "c", Sent: 7, Returned: 8},
	}})
	if want := (handoffs{direct: 1, local: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCheckAccesses(t *testing.T) {
	r := func(id string, token int64) access { return access{Grant: id, Token: token} }
	w := func(id string, token int64, value int) access {
		return access{Grant: id, Token: token, Write: true, Value: value}
	}
	for _, tt := range []struct {
		name        string
		accesses    []access
		stale, lost int
	}{
		{"in turn", []access{r("a", 1), w("a", 1, 1), r("b", 2), w("b", 2, 2)}, 0, 0},
		{"the old holder never writes", []access{r("a", 1), r("b", 2), w("b", 2, 1), r("c", 3)}, 0, 0},
		{"after two newer writes", []access{r("a", 1), r("b", 2), w("b", 2, 1), r("c", 3), w("c", 3, 2), w("a", 1, 1)}, 1, 2},
		{"between a newer read and write", []access{r("a", 1), r("b", 2), w("a", 1, 1), w("b", 2, 1)}, 1, 1},
		{"with a repeated token", []access{r("a", 1), r("b", 1), w("b", 1, 1), w("a", 1, 1)}, 1, 1},
		{"paused before the read", []access{r("b", 2), w("b", 2, 1), r("a", 1), w("a", 1, 2)}, 1, 0},
	} {
		v := check(history{accesses: tt.accesses})
		if len(v.staleWrites) != tt.stale || v.lostUpdates != tt.lost {
			t.Errorf("%s: got %+v, want %d stale writes and %d lost updates", tt.name, v, tt.stale, tt.lost)
		}
	}
}

func TestReaders(t *testing.T) {
	h := history{
		grants:   []grant{{Read: true, Returned: 1, Until: 3}, {Read: true, Returned: 2, Until: 4}, {Returned: 5, Until: 7}, {Read: true, Returned: 6}},
		accesses: []access{{Token: 2}, {Token: 1}, {Token: 3, Write: true}, {Token: 3}, {Token: 2}},
	}
	if shared, stale := countSharedReads(h), check(h).staleReads; shared != 1 || len(stale) != 1 {
		t.Errorf("got %d shared reads and the stale reads %q, want one of each", shared, stale)
	}
}

func TestCountFull(t *testing.T) {
	h := history{grants: []grant{{Permits: 2, Returned: 1, Until: 3}, {Permits: 1, Returned: 2, Until: 6}, {Permits: 1, Returned: 4, Until: 5}}}
	if n := countFull(h); n != 1 {
		t.Errorf("the semaphore was full %d times, want once", n)
	}
}

func TestCheckObservations(t *testing.T) {
	grants := []grant{{ID: "a", Token: 1}, {ID: "b", Token: 3}}
	for _, tt := range []struct {
		name               string
		observations       []observation
		regressions, wrong int
	}{
		{"in order, one twice", []observation{{1, 1, "a"}, {1, 1, "a"}, {1, 3, "b"}}, 0, 0},
		{"another observer lags", []observation{{1, 3, "b"}, {2, 1, "a"}}, 0, 0},
		{"back to a former leader", []observation{{1, 3, "b"}, {1, 1, "a"}}, 1, 0},
		{"swapped values", []observation{{1, 1, "b"}, {1, 3, "a"}}, 0, 2},
		{"no value", []observation{{1, 1, ""}}, 0, 1},
		{"lost or killed inside Campaign", []observation{{1, 2, "b"}, {1, 4, "c"}}, 0, 0},
		{"an earlier value for an unknown token", []observation{{1, 2, "a"}}, 0, 1},
	} {
		v := check(history{grants: grants, observations: tt.observations})
		if len(v.regressions) != tt.regressions || len(v.wrongValues) != tt.wrong {
			t.Errorf("%s: got %+v, want %d regressions and %d wrong values", tt.name, v, tt.regressions, tt.wrong)
		}
	}
}

func TestLongestGap(t *testing.T) {
	accesses := []access{{Write: true, At: 1}, {Write: true, At: 20}, {At: 23}, {Write: true, At: 27}, {Write: true, At: 28}}
	for since, want := range map[time.Duration]time.Duration{10: 10, 19: 7} {
		if got := longestGap(accesses, since); got != want {
			t.Errorf("the longest gap since %d is %d, want %d", since, got, want)
		}
	}
}

func TestExceptions(t *testing.T) {
	one := []string{"a violation"}
	for _, tt := range []struct {
		verdict verdict
		allowed exceptions
		want    int
	}{
		{verdict{}, exceptions{}, 0},
		{verdict{overlaps: one}, exceptions{overlaps: true}, 0},
		{verdict{overlaps: one}, exceptions{inversions: true}, 1},
		{verdict{inversions: one}, exceptions{inversions: true}, 0},
		{verdict{inversions: one}, exceptions{overlaps: true}, 1},
		{verdict{regressions: one, wrongValues: one}, exceptions{overlaps: true}, 2},
		{verdict{regressions: one, wrongValues: one}, exceptions{inversions: true}, 1},
		{verdict{staleWrites: one, staleReads: one, lostUpdates: 1}, exceptions{overlaps: true, inversions: true}, 3},
	} {
		if got := tt.verdict.failures(tt.allowed); len(got) != tt.want {
			t.Errorf("%+v with %+v: got %q, want %d failures", tt.verdict, tt.allowed, got, tt.want)
		}
	}
}

func TestCheckRuns(t *testing.T) {
	run := func(requested, returned time.Duration) grant {
		return grant{Token: int64(returned), Requested: requested * time.Second, Returned: returned * time.Second}
	}
	for _, tt := range []struct {
		name string
		runs []grant
		want int
	}{
		{"within the tolerance", []grant{run(1, 2), run(9, 10)}, 0},
		{"too soon", []grant{run(1, 2), run(8, 9)}, 1},
		{"the reply to an earlier start is late", []grant{run(20, 21), run(1, 22)}, 0},
		{"too soon, around a late reply", []grant{run(20, 21), run(1, 22), run(23, 24)}, 1},
	} {
		if got := check(history{grants: tt.runs, period: 10 * time.Second}).earlyRuns; len(got) != tt.want {
			t.Errorf("%s: got %q, want %d early runs", tt.name, got, tt.want)
		}
	}
}

func TestCheckLatchCalls(t *testing.T) {
	count := func(at time.Duration, remaining int) latchCall {
		return latchCall{Op: countLatch, Requested: at, Returned: at + 1, Succeeded: true, Remaining: remaining}
	}
	wait := func(until time.Duration) latchCall {
		return latchCall{Op: awaitLatch, Returned: until, Succeeded: true}
	}
	unknown, refused := latchCall{Op: countLatch, Requested: 1}, latchCall{Op: countLatch, Requested: 1, Refused: true}
	for _, tt := range []struct {
		name         string
		calls        []latchCall
		wrong, early int
	}{
		{"in turn", []latchCall{count(1, 1), count(3, 0), count(5, -1), count(7, -1), wait(4)}, 0, 0},
		{"one has an unknown outcome", []latchCall{unknown, count(3, 0), wait(4)}, 0, 0},
		{"a refused one counts", []latchCall{refused, count(3, 0), wait(4)}, 1, 1},
		{"one is lost", []latchCall{count(1, 1), count(3, 1)}, 1, 0},
		{"one counts twice", []latchCall{count(1, 0), count(1, -1)}, 2, 0},
		{"the wait ends early", []latchCall{count(1, 1), wait(2), count(3, 0)}, 0, 1},
		{"Set meets its own request", []latchCall{{Op: setLatch, Succeeded: true, Remaining: -1}}, 1, 0},
	} {
		if v := check(history{latchCalls: tt.calls}); len(v.wrongCounts) != tt.wrong || len(v.earlyOpenings) != tt.early {
			t.Errorf("%s: got %+v, want %d wrong counts and %d early openings", tt.name, v, tt.wrong, tt.early)
		}
	}
}

func TestCheckHandles(t *testing.T) {
	detached := grant{ID: "d", Token: 5, Returned: 1}
	adopted := func(token int64) grant { return grant{Adopts: "d", Token: token, Requested: 2, Returned: 3} }
	for _, tt := range []struct {
		name           string
		history        history
		twice, changed int
	}{
		{"adopted", history{grants: []grant{detached, adopted(5)}}, 0, 0},
		{"released", history{grants: []grant{detached}, releases: []string{"d"}}, 0, 0},
		{"adopted twice", history{grants: []grant{detached, adopted(5), adopted(5)}}, 1, 0},
		{"adopted and released", history{grants: []grant{detached, adopted(5)}, releases: []string{"d"}}, 1, 0},
		{"another token", history{grants: []grant{detached, adopted(6)}}, 0, 1},
	} {
		if v := check(tt.history); len(v.doubleClaims) != tt.twice || len(v.changedTokens) != tt.changed || len(v.inversions) > 0 {
			t.Errorf("%s: got %+v, want %d double claims and %d changed tokens", tt.name, v, tt.twice, tt.changed)
		}
	}
}
