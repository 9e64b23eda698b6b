package fairness

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const ms = time.Millisecond

// at returns the time d after the start of a test.
func at(d time.Duration) time.Time { return time.Unix(1e9, 0).Add(d) }

// One of ten waiters has a share of 50 ms.
func TestClientPausesAfterItsShareOfACrowdsRound(t *testing.T) {
	for name, c := range map[string]struct {
		waiters    int
		metBusy    bool // between the two holds
		end, pause time.Duration
	}{
		"its share is used up":     {waiters: 10, end: 50 * ms, pause: 25 * ms},
		"some of it is left":       {waiters: 10, end: 49 * ms},
		"another client had turns": {waiters: 10, end: 50 * ms, metBusy: true},
		"the smallest crowd":       {waiters: 8, end: 90 * ms, pause: 25 * ms},
		"too few for a crowd":      {waiters: 7, end: 90 * ms},
	} {
		var f State
		f.LimitTurn(at(0), at(30*ms), c.waiters)
		if c.metBusy {
			f.RecordBusy()
		}
		f.LimitTurn(at(30*ms), at(c.end), c.waiters)
		if got := f.Delay(at(c.end)); got != c.pause {
			t.Errorf("%s: the pause is %v, want %v", name, got, c.pause)
		}
	}
}

// yielding returns the State of one of two clients, which has held the lock for the first 200 ms.
func yielding(t *testing.T) *State {
	t.Helper()
	f := new(State)
	if !f.RecordHold(at(0), at(200*ms), driver.Released{Waiters: 1}, 0) {
		t.Fatal("a client with a lead of 100 ms does not yield")
	}
	return f
}

func TestClientYieldsUntilTheOtherHasCaughtUp(t *testing.T) {
	f := yielding(t)
	for _, c := range []struct{ freed, delay time.Duration }{{200 * ms, 10 * ms}, {399 * ms, 10 * ms}, {400 * ms, 0}} {
		f.RecordFree(at(c.freed))
		if got := f.Delay(at(c.freed)); got != c.delay {
			t.Errorf("after a release at %v, the delay is %v, want %v", c.freed, got, c.delay)
		}
	}
}

func TestFourGrantsInARowEndTheYielding(t *testing.T) {
	f := yielding(t)
	f.RecordGrant()
	f.RecordBusy()
	for grants := range 5 {
		if yields := f.Delay(at(200*ms)) > 0; yields != (grants < 4) {
			t.Errorf("after %d grants in a row, yielding is %v", grants, yields)
		}
		f.RecordGrant()
	}
}

func TestPauseAfterALongHoldSuitsTheStoresWaiters(t *testing.T) {
	for name, c := range map[string]struct {
		waiters              int
		maxPoll, hold, pause time.Duration
	}{
		"none":                       {waiters: 0, hold: time.Second},
		"too short a hold":           {waiters: 1, hold: 199 * ms},
		"notified":                   {waiters: 1, hold: time.Second, pause: 10 * ms},
		"not counted":                {waiters: -1, hold: time.Second, pause: 50 * ms},
		"polling":                    {waiters: 1, maxPoll: time.Second, hold: 200 * ms, pause: 150 * ms},
		"polling at a limited pause": {waiters: 1, maxPoll: 100 * ms, hold: time.Minute, pause: 150 * ms},
	} {
		var f State
		f.RecordHold(at(0), at(c.hold), driver.Released{Waiters: c.waiters}, c.maxPoll)
		if got := f.Delay(at(c.hold)); got != c.pause {
			t.Errorf("%s: the pause is %v, want %v", name, got, c.pause)
		}
	}
}

// The client has three turns of 10 ms for each of the other's, which takes 40 ms.
func TestKnownTurnsOfASlowerClientCountLikeItsOwn(t *testing.T) {
	for turns, want := range map[int]bool{0: false, 1: true} {
		var f State
		yields := false
		for start := time.Duration(0); start < time.Second && !yields; start += 70 * ms {
			for i, before := range []int{turns, 0, 0} {
				began := at(start + time.Duration(i)*10*ms)
				yields = f.RecordHold(began, began.Add(10*ms), driver.Released{Waiters: 1, Turns: before}, 0) || yields
			}
		}
		if yields != want {
			t.Errorf("if the store reports %d turns, yielding is %v, want %v", turns, yields, want)
		}
	}
}

func TestDetachedClientRacesAtRandomUntilItsNextGrant(t *testing.T) {
	f, now := Detached(at(0)), at(time.Minute)
	delays := map[time.Duration]bool{}
	for range 20 {
		f.RecordFree(now)
		delay := f.Delay(now)
		if delay > 10*ms {
			t.Errorf("the delay is %v, want at most 10 ms", delay)
		}
		delays[delay] = true
	}
	if len(delays) == 1 {
		t.Errorf("the delay is always the same: %v", delays)
	}
	f.RecordGrant()
	now = now.Add(time.Second)
	f.RecordFree(now)
	if got := f.Delay(now); got != 0 {
		t.Errorf("after a grant, the delay is %v", got)
	}
}
