package sqlstore

import (
	"testing"
	"time"
)

func TestNextStepOfAWaiter(t *testing.T) {
	const ms = time.Millisecond
	held := Row{State: Held, Left: time.Minute}
	freeFor := func(d time.Duration) Row { return Row{State: Free, Left: -d} }
	for name, c := range map[string]struct {
		view  view
		step  step
		pause time.Duration
	}{
		"a ticket near the front":       {view{ticket: true, distance: 2, row: held}, readFront, 0},
		"a ticket in a quick line":      {view{ticket: true, distance: 20, pace: 10 * ms, row: held}, readPlace, 100 * ms},
		"the eighth behind a long hold": {view{ticket: true, distance: 8, still: time.Hour, row: held}, readPlace, maxPoll},
		"far behind a long hold":        {view{ticket: true, distance: 90, still: time.Hour, row: held}, readPlace, maxLinePause},
		"permits that may all be freed": {view{ticket: true, distance: 90, together: 100, still: time.Hour, row: held}, readPlace, maxPoll},
		"more permits than are counted": {view{ticket: true, distance: MaxAhead, together: 1000, row: held}, readPlace, maxPoll},
		"behind failed tickets":         {view{ticket: true, distance: 90, still: time.Hour, row: freeFor(time.Second)}, readPlace, maxPoll},

		"a few waiters and a holder":       {view{distance: 7, row: held}, watchRow, 0},
		"a few waiters and no holder":      {view{distance: 7, row: freeFor(0)}, sendAcquire, 0},
		"the second of a crowd":            {view{crowd: true, distance: 1, row: held}, watchRow, 0},
		"the tenth of a crowd":             {view{crowd: true, distance: 10, pace: 10 * ms, row: held}, readPlace, 50 * ms},
		"a hold about to expire":           {view{crowd: true, distance: 10, pace: 10 * ms, row: Row{State: Held, Left: ms}}, readPlace, ms},
		"a crowd behind a long hold":       {view{crowd: true, distance: 10, row: held, unchanged: longHold}, watchRow, 0},
		"a crowd behind readers":           {view{crowd: true, distance: 10, row: Row{State: Shared, Left: ms}}, sendAcquire, 0},
		"a lock left to those ahead":       {view{crowd: true, distance: 10, row: freeFor(35 * ms)}, readPlace, 5 * ms},
		"a lock that they leave unused":    {view{crowd: true, distance: 10, row: freeFor(40 * ms)}, sendAcquire, 0},
		"the same on a slow server":        {view{crowd: true, distance: 10, latency: 20 * ms, row: freeFor(40 * ms)}, readPlace, 10 * ms},
		"a lock that they leave to others": {view{crowd: true, distance: 10, bypassed: 150 * ms, row: held}, watchRow, 0},
		"giving way":                       {view{junior: true, distance: 1, row: freeFor(500 * ms)}, readPlace, giveWayPoll},
		"giving way in vain":               {view{junior: true, distance: 1, row: freeFor(maxGiveWay)}, sendAcquire, 0},
		"a server's clock that went back":  {view{junior: true, row: freeFor(-time.Hour), unchanged: maxGiveWay}, sendAcquire, 0},
	} {
		if step, pause := c.view.next(); step != c.step || pause != c.pause {
			t.Errorf("%s: got step %d after %v, want step %d after %v", name, step, pause, c.step, c.pause)
		}
	}
}
