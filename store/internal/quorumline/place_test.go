package quorumline_test

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

const turn = 5 * time.Millisecond

func TestCrowdSendsFewRequests(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crowd(80, turn)
		time.Sleep(time.Second)
		got := w.during(3 * time.Second)
		if n := len(got.grants); n < 300 || got.proposals > 4*n || got.looks > 6*n {
			w.Errorf("%d grants took %d proposals and %d looks; want at least 300, with 4 and 6 each", n, got.proposals, got.looks)
		}
	})
}

func TestOrderSurvivesAnyHold(t *testing.T) {
	for _, hold := range []time.Duration{0, 450 * time.Millisecond, 4500 * time.Millisecond, time.Hour} {
		for _, turn := range []time.Duration{turn, 2 * time.Second} {
			t.Run(fmt.Sprint(hold, ",", turn), func(t *testing.T) {
				inWorld(t, func(w *world) {
					holder, _ := w.queueUp(40, turn)
					time.Sleep(hold)
					holder.unlock()
					got := w.during(time.Second + 41*turn)
					if len(got.grants) != 40 || !slices.IsSorted(got.grants) || got.maxIdle > 10*time.Millisecond {
						w.Errorf("grants = %v, idle for up to %v; want 40 in order, without a pause", got.grants, got.maxIdle)
					}
				})
			})
		}
	}
}

func TestLongHoldCostsNoRequests(t *testing.T) {
	inWorld(t, func(w *world) {
		w.queueUp(40, turn)
		time.Sleep(time.Second)
		if got := w.during(time.Minute); got.looks+got.proposals > 0 {
			w.Errorf("a minute took %d looks and %d proposals", got.looks, got.proposals)
		}
	})
}

func TestFailedWaitersDelayOthersBriefly(t *testing.T) {
	for failed, limit := range map[int]time.Duration{1: 50 * time.Millisecond, 2: 650 * time.Millisecond, 20: 650 * time.Millisecond} {
		for _, hold := range []time.Duration{0, time.Minute} {
			t.Run(fmt.Sprint(failed, ",", hold), func(t *testing.T) {
				inWorld(t, func(w *world) {
					holder, waiters := w.queueUp(30, turn)
					time.Sleep(hold)
					for _, c := range waiters[:failed] {
						c.stop()
					}
					holder.unlock()
					got := w.during(limit + time.Second)
					if len(got.grants) != 30-failed || got.maxIdle > limit {
						w.Errorf("%d grants, idle for up to %v; want %d and %v", len(got.grants), got.maxIdle, 30-failed, limit)
					}
					if got := w.during(time.Minute); len(w.boards[0].since) > 0 {
						w.Errorf("the line still has %v after %d looks", w.boards[0].order(), got.looks)
					}
				})
			})
		}
	}
}

func TestWaitersMoveToAnotherBoard(t *testing.T) {
	inWorld(t, func(w *world) {
		holder, _ := w.queueUp(40, 100*time.Millisecond)
		holder.unlock()
		w.with(func() { w.boards[0].silent = true })
		if got := w.during(1500 * time.Millisecond); got.maxIdle > 650*time.Millisecond {
			w.Errorf("the lock was idle for %v", got.maxIdle)
		}
		if got := w.during(5 * time.Second); len(got.grants) < 20 || !slices.IsSorted(got.grants) {
			w.Errorf("grants = %v; want the remaining ones in order", got.grants)
		}
	})
}

func TestWaitersRaceWithoutBoard(t *testing.T) {
	inWorld(t, func(w *world) {
		w.boards[0].refuses, w.boards[1].refuses = true, true
		holder, _ := w.queueUp(10, turn)
		holder.unlock()
		if got := w.during(time.Second); len(got.grants) != 10 || got.maxIdle > 15*time.Millisecond {
			w.Errorf("%d grants, idle for up to %v; want 10, without a pause", len(got.grants), got.maxIdle)
		}
	})
}

func TestDistantWaiterDoesNotHoldUpTheLine(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crowd(8, turn)
		far := w.client("far")
		far.roundTrip = 200 * time.Millisecond
		w.running.Go(func() {
			if far.lock(0) {
				far.unlock()
			}
		})
		if got := w.during(3 * time.Second); got.maxIdle > 50*time.Millisecond {
			w.Errorf("the lock was idle for %v", got.maxIdle)
		}
	})
}

func TestHeadThatIsPassedByDoesNotStarveTheLine(t *testing.T) {
	inWorld(t, func(w *world) {
		_, waiters := w.queueUp(3, turn)
		waiters[0].stop()
		waiters[1].stop()
		var got tally
		for range 10 {
			w.passOn(newOwner())
			got = w.during(500 * time.Millisecond)
		}
		if got.proposals == 0 {
			w.Error("the third waiter does not race")
		}
	})
}

func TestShortWaitGetsItsShareOfACrowd(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crowd(8, 100*time.Millisecond)
		time.Sleep(time.Second)
		short, won := w.client("short"), 0
		for range 100 {
			if short.lock(500 * time.Millisecond) {
				won++
				short.unlock()
				time.Sleep(25 * time.Millisecond) // as in loop
			}
		}
		// It takes part in five races, and wins one in nine.
		if won < 20 || won > 75 {
			w.Errorf("%d of 100 calls got the lock, want about 45", won)
		}
	})
}

func TestCallGetsAFreeLockJustBeforeItsDeadline(t *testing.T) {
	inWorld(t, func(w *world) {
		holder, waiters := w.queueUp(3, turn)
		for _, c := range waiters {
			c.stop()
		}
		time.AfterFunc(2900*time.Millisecond, holder.unlock)
		if !w.client("late").lock(3 * time.Second) {
			w.Error("the call has timed out")
		}
	})
}

func TestShortWaitTakesNoPlace(t *testing.T) {
	inWorld(t, func(w *world) {
		w.queueUp(1, turn)
		w.running.Go(func() { w.client("brief").lock(200 * time.Millisecond) })
		if got := w.during(time.Second); got.looks > 0 {
			w.Errorf("the brief call has looked at the line %d times", got.looks)
		}
	})
}

func TestAllWaitersRaceBesideAnotherLibrary(t *testing.T) {
	inWorld(t, func(w *world) {
		w.queueUp(10, turn)
		w.passOn("random bytes")
		if got := w.during(500 * time.Millisecond); got.proposals < 10 {
			w.Errorf("%d of 10 waiters have proposed", got.proposals)
		}
	})
}
