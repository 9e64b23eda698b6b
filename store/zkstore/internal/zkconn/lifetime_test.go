package zkconn

import (
	"testing"
	"time"
)

func TestLifetimeCountsOnlyReportedHeartbeats(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	var l lifetime
	l.start(at(0), 40*time.Second)
	l.add(beat{at(3), at(5)})
	l.add(beat{at(8), at(9)})
	for _, c := range []struct{ write, end int64 }{{10, 40}, {14, 40}, {15, 43}, {1, 43}, {30, 48}} {
		l.confirm(at(c.write))
		if d := l.left(at(c.end)); d != 0 {
			t.Errorf("after a write at %d s, the session ends %v after %d s", c.write, d, c.end)
		}
	}
}
