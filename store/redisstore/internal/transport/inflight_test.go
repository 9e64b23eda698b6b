package transport

import (
	"math"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

func TestLanesFollowFastestRequest(t *testing.T) {
	l := inFlightLimit{lanes: MinInFlight, ceiling: MaxInFlight}
	lanes := MinInFlight
	for _, step := range []struct {
		name      string
		handshake bool
		requests  int
		took      time.Duration
		want      int
	}{
		{"too few samples", true, minSamples - 1, time.Second, MinInFlight},
		{"a distant server", false, 1, 8 * time.Millisecond, MaxInFlight},
		{"a faster request", false, 1, 2 * time.Millisecond, 5},
		{"load", false, 100, time.Second, 5},
		{"just after a handshake", true, 1, time.Second, 5},
		{"a new master that is farther", false, minSamples, 4 * time.Millisecond, 10},
		{"a new master on this machine", true, minSamples, 50 * time.Microsecond, MinInFlight},
	} {
		if step.handshake {
			lanes += l.restart(math.MaxInt)
		}
		for range step.requests {
			lanes += l.observe(step.took, fewCalls+1)
		}
		if lanes != step.want {
			t.Errorf("%s: %d lanes, want %d", step.name, lanes, step.want)
		}
	}
}

func TestFewCallsToDistantServerGetAllLanes(t *testing.T) {
	for took, want := range map[time.Duration]int{distant - 1: MinInFlight, distant: MaxInFlight} {
		l := inFlightLimit{lanes: MinInFlight, allowed: MaxInFlight}
		for range minSamples {
			l.observe(took, fewCalls)
		}
		few := l.lanes
		if l.observe(took, 64); few != want || l.lanes != MinInFlight {
			t.Errorf("at %v: %d lanes, and %d under load; want %d and %d", took, few, l.lanes, want, MinInFlight)
		}
	}
}

func TestLanesLeaveHalfOfPool(t *testing.T) {
	for i, c := range []struct {
		options        *redis.Options
		batchers, want int
	}{
		{nil, 1, MinInFlight},
		{&redis.Options{PoolSize: 1}, 1, MinInFlight},
		{&redis.Options{PoolSize: 10}, 1, 5},
		{&redis.Options{PoolSize: 100}, 1, MaxInFlight},
		{&redis.Options{PoolSize: 100}, 2, MaxInFlight / 2},
		{&redis.Options{PoolSize: 100, MaxActiveConns: 8}, 1, 4},
		{&redis.Options{PoolSize: 100, MaxIdleConns: 6}, 1, 3},
	} {
		if got := ceilingFor(c.options, c.batchers); got != c.want {
			t.Errorf("case %d: got %d, want %d", i, got, c.want)
		}
	}
}
