package contestants

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTallyCountsOnlyTheRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		tally := newTally(Fleet{Kind: FleetMutex, Clients: 3}, began.Add(time.Second), 4*time.Second)
		for client := range 3 { // They enter before, during and after the round.
			tally.waited(began)
			tally.enter(client)
			time.Sleep(2 * time.Second)
			tally.leave(client)
			time.Sleep(2 * time.Second)
		}
		r, waits := tally.reply, []time.Duration{4 * time.Second, 5 * time.Second}
		if !slices.Equal(r.Grants, []int{0, 1, 0}) || !slices.Equal(r.Samples, waits) || r.Worked != 2*time.Second {
			t.Errorf("got %+v, want the second grant, waits of %v, and 2s of work", r, waits)
		}
	})
}

func TestTallyFindsOneHolderTooMany(t *testing.T) {
	for kind, clients := range map[string][]int{
		FleetMutex:     {0, 1},
		FleetSemaphore: {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10},
		FleetRW:        {1, 2, 3, 4},
		FleetDistinct:  {0, 1, 2, 2},
	} {
		tally := newTally(Fleet{Kind: kind, Clients: 20}, time.Now(), time.Hour)
		for _, client := range clients {
			tally.enter(client)
		}
		if got := tally.reply.Overlaps; got != 1 {
			t.Errorf("%s: got %d overlaps, want 1", kind, got)
		}
	}
}
