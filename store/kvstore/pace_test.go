package kvstore_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/internal/testutil/traffic"
)

func TestSteadyCallsOutlastASlowDisk(t *testing.T) {
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		link := s.Link(ms)
		slow := kvmem.Fault(func(_ context.Context, put func() error) error {
			time.Sleep(400 * ms) // A write waits for the running flush of 200 ms, and then for its own.
			return put()
		})
		traffic.Steady(t, link.Client(t), 60,
			traffic.Phase{Name: "fast", Seconds: 1, Percent: 95},
			traffic.Phase{Name: "slow", Begin: func() { link.Fault.Store(&slow) }, Seconds: 20, Percent: 95},
			traffic.Phase{Name: "fast again", Begin: func() { link.Fault.Store(nil) }, Seconds: 2, Percent: 95},
		)
	})
}

// An attempt on a new name takes two round trips, so 32 requests in flight serve 40 calls a second.
func TestSteadyCallsOutlastALongRoundTrip(t *testing.T) {
	for _, c := range []struct{ perSecond, percent int }{{40, 95}, {150, 95 * 40 / 150}} {
		on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
			link := s.Link(10 * ms)
			roundTrip := func(d time.Duration) func() { return func() { link.Latency.Store(int64(d)) } }
			client := link.Client(t)
			leader := lock(t, client, nil)
			traffic.Steady(t, client, c.perSecond,
				traffic.Phase{Name: "near", Seconds: 1, Percent: 95},
				traffic.Phase{Name: "far", Begin: roundTrip(400 * ms), Seconds: 14},
				traffic.Phase{Name: "still far", Seconds: 16, Percent: c.percent},
				traffic.Phase{Name: "until those calls end", Seconds: 5},
				traffic.Phase{Name: "near again", Begin: roundTrip(10 * ms), Seconds: 2, Percent: 95},
			)
			must(t, leader.Check())
			must(t, leader.Unlock())
		})
	}
}
