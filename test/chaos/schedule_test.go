package chaos

import (
	"reflect"
	"testing"
	"time"
)

func TestScheduleFollowsSeed(t *testing.T) {
	long, short := schedule(7, 10*time.Minute, true), schedule(7, time.Minute, true)
	if len(short) != 3 || !reflect.DeepEqual(long[:3], short) {
		t.Errorf("a minute has the rounds %v, want %v", short, long[:3])
	}
	if reflect.DeepEqual(short, schedule(8, time.Minute, true)) {
		t.Error("another seed gives the same schedule")
	}
}

func TestScheduleOverlapsFaultsAndThenStaysCalm(t *testing.T) {
	for links, wantKinds := range map[bool]int{true: 6, false: 2} {
		rounds := schedule(1, 10*time.Minute, links)
		kinds, overlaps := map[eventKind]bool{}, 0
		for _, r := range rounds {
			silent := false
			for i, e := range r.events {
				kinds[e.kind] = true
				if i > 0 && r.events[i-1].kind != killEvent && e.from < r.events[i-1].to {
					overlaps++
				}
				if e.slot == r.keeper || e.from >= e.to || e.from > roundTime-calmTime-releaseDelay {
					t.Errorf("%v of slot %d begins at %v in a round with the keeper %d", e, e.slot, e.from, r.keeper)
				}
				silent = silent || e.to == roundTime && e.kind != killEvent
			}
			if !silent {
				t.Errorf("no client stays silent during the calm of %v", r)
			}
		}
		if len(kinds) != wantKinds || overlaps < len(rounds) {
			t.Errorf("with links=%v, %d rounds have %d overlaps and the kinds %v", links, len(rounds), overlaps, kinds)
		}
	}
}
