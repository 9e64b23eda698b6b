package line

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func TestNextStepOfAWaiter(t *testing.T) {
	const ms = time.Millisecond
	held := sqlstore.Row{State: sqlstore.Held, Left: time.Minute}
	freeFor := func(d time.Duration) sqlstore.Row { return sqlstore.Row{State: sqlstore.Free, Left: -d} }
	for name, c := range map[string]struct {
		view  View
		step  Step
		pause time.Duration
	}{
		"a ticket near the front":       {View{ticket: true, Distance: 2, Row: held}, ReadFront, 0},
		"a ticket in a quick line":      {View{ticket: true, Distance: 20, pace: 10 * ms, Row: held}, ReadPlace, 100 * ms},
		"the eighth behind a long hold": {View{ticket: true, Distance: 8, still: time.Hour, Row: held}, ReadPlace, MaxPoll},
		"far behind a long hold":        {View{ticket: true, Distance: 90, still: time.Hour, Row: held}, ReadPlace, MaxLinePause},
		"permits that may all be freed": {View{ticket: true, Distance: 90, together: 100, still: time.Hour, Row: held}, ReadPlace, MaxPoll},
		"more permits than are counted": {View{ticket: true, Distance: sqlstore.MaxAhead, together: 1000, Row: held}, ReadPlace, MaxPoll},
		"behind failed tickets":         {View{ticket: true, Distance: 90, still: time.Hour, Row: freeFor(time.Second)}, ReadPlace, MaxPoll},

		"a few waiters and a holder":       {View{Distance: 7, Row: held}, WatchRow, 0},
		"a few waiters and no holder":      {View{Distance: 7, Row: freeFor(0)}, SendAcquire, 0},
		"the second of a crowd":            {View{crowd: true, Distance: 1, Row: held}, WatchRow, 0},
		"the tenth of a crowd":             {View{crowd: true, Distance: 10, pace: 10 * ms, Row: held}, ReadPlace, 50 * ms},
		"a hold about to expire":           {View{crowd: true, Distance: 10, pace: 10 * ms, Row: sqlstore.Row{State: sqlstore.Held, Left: ms}}, ReadPlace, ms},
		"a crowd behind a long hold":       {View{crowd: true, Distance: 10, Row: held, unchanged: longHold}, WatchRow, 0},
		"a crowd behind readers":           {View{crowd: true, Distance: 10, Row: sqlstore.Row{State: sqlstore.Shared, Left: ms}}, SendAcquire, 0},
		"a lock left to those ahead":       {View{crowd: true, Distance: 10, Row: freeFor(35 * ms)}, ReadPlace, 5 * ms},
		"a lock that they leave unused":    {View{crowd: true, Distance: 10, Row: freeFor(40 * ms)}, SendAcquire, 0},
		"the same on a slow server":        {View{crowd: true, Distance: 10, latency: 20 * ms, Row: freeFor(40 * ms)}, ReadPlace, 10 * ms},
		"a lock that they leave to others": {View{crowd: true, Distance: 10, bypassed: 150 * ms, Row: held}, WatchRow, 0},
		"giving way":                       {View{junior: true, Distance: 1, Row: freeFor(500 * ms)}, ReadPlace, giveWayPoll},
		"giving way in vain":               {View{junior: true, Distance: 1, Row: freeFor(maxGiveWay)}, SendAcquire, 0},
		"a server's clock that went back":  {View{junior: true, Row: freeFor(-time.Hour), unchanged: maxGiveWay}, SendAcquire, 0},
	} {
		if step, pause := c.view.Next(); step != c.step || pause != c.pause {
			t.Errorf("%s: got step %d after %v, want step %d after %v", name, step, pause, c.step, c.pause)
		}
	}
}
