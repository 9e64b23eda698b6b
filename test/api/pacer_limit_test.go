package api

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
	"github.com/holdfast-go/holdfast/internal/testutil/traffic"
)

// attemptsTake returns a function that sets the latency of attempts, however many are in flight.
func (c *client) attemptsTake(d time.Duration) func() {
	return func() {
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			if call.Method != drivertest.Try {
				return drivertest.Fault{}
			}
			return drivertest.Fault{After: d}
		})
	}
}

func TestLimitFollowsAServerThatChanges(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(8)
		fast := c.attemptsTake(110 * time.Millisecond) // Some attempt is always in flight.
		traffic.Steady(e, c.Client, 10,
			traffic.Phase{Name: "fast", Begin: fast, Seconds: 2, Percent: 100},
			traffic.Phase{Name: "slow", Begin: c.attemptsTake(1400 * time.Millisecond), Seconds: 20, Percent: 95},
			traffic.Phase{Name: "slower", Begin: c.attemptsTake(2 * time.Second), Seconds: 20, Percent: 95},
			traffic.Phase{Name: "saturated", Begin: func() { c.throttle(400 * time.Millisecond) }, Seconds: 20},
			traffic.Phase{Name: "fast again", Begin: fast, Seconds: 5, Percent: 100},
		)
	})
}

// The server can serve 45% of the calls. In the order of arrival, each would leave before its reply.
func TestOverloadServesTheCallsThatCanMeetTheirDeadline(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(4)
		c.throttle(200 * time.Millisecond)
		traffic.Steady(e, c.Client, 10,
			traffic.Phase{Name: "the line grows", Seconds: 10},
			traffic.Phase{Name: "the line is full", Seconds: 20, Percent: 42},
		)
	})
}

func TestLimitsDoNotCreepUpOnASaturatedServer(t *testing.T) {
	for _, size := range []int{1, 4} {
		inBubble(t, func(e *env) {
			var attempts, total atomic.Int64
			server := throttled(50 * time.Millisecond)
			var fleet []*holdfast.Client
			for range size {
				c := e.paced(4)
				c.net.Plan(func(call drivertest.Call) drivertest.Fault {
					f := server(call)
					if call.Method == drivertest.Try {
						attempts.Add(1)
						total.Add(int64(f.After))
					}
					return f
				})
				fleet = append(fleet, c.Client)
			}
			traffic.Loop(e, time.Minute, 160/size, fleet...)
			if mean := time.Duration(total.Load() / attempts.Load()); mean > 2*time.Second {
				e.Errorf("the attempts of %d clients took %v on average", size, mean)
			}
		})
	}
}

func TestRareTimeoutsAmongRepliesDoNotCutTheLimit(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(32)
		var attempts atomic.Int64
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			if call.Method != drivertest.Try {
				return drivertest.Fault{}
			}
			return drivertest.Fault{After: 1400 * time.Millisecond, LoseRequest: attempts.Add(1)%40 == 0}
		})
		traffic.Steady(e, c.Client, 20, traffic.Phase{Name: "lossy", Seconds: 20, Percent: 95})
	})
}

func TestLimitGrowsAfterTheLatencyJumpsCloseToTheTimeout(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(16)
		traffic.Steady(e, c.Client, 20,
			traffic.Phase{Name: "fast", Begin: c.attemptsTake(60 * time.Millisecond), Seconds: 2, Percent: 100},
			traffic.Phase{Name: "slow", Begin: c.attemptsTake(2800 * time.Millisecond), Seconds: 30},
			traffic.Phase{Name: "still slow", Seconds: 5, Percent: 95},
		)
	})
}

// An estimator is a driver.Pacer whose limit the test sets.
type estimator struct{ set func(int) }

func (e *estimator) Pace(set func(int)) { e.set = set }

func TestStoresLowerEstimateDoesNotUndoACut(t *testing.T) {
	inBubble(t, func(e *env) {
		var store estimator
		e.interfaces = faulty.Interfaces{Pacer: &store}
		c := e.open(nil)
		store.set(80)
		e.unlock(e.lock(c, "warm-up", nil))
		var attempts atomic.Int64
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			if call.Method == drivertest.Try {
				attempts.Add(1)
			}
			return drivertest.Fault{LoseRequest: call.Method == drivertest.Try}
		})
		wait := burst(80, c.cycle(e.Context(), nil))
		time.Sleep(5 * time.Second)
		before := attempts.Load()
		store.set(70)
		synctest.Wait()
		if n := attempts.Load() - before; n != 0 {
			e.Errorf("the estimate has admitted %d more attempts", n)
		}
		c.attemptsTake(0)()
		wait()
	})
}
