package record_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// A caller that does not wait skips a run whose record is slow, even if no notification arrives.
func TestTryStartSkipsASlowStart(t *testing.T) {
	inBubble(t, func(e *env) {
		first, second := e.open(), e.open()
		first.always(drivertest.Put, drivertest.Fault{Before: 2900 * time.Millisecond})
		second.always(drivertest.WaitValue, drivertest.Fault{LoseReply: true})
		run := e.start(func(ctx context.Context) error {
			return errorOf(first.hourly().Do(ctx, func(context.Context, *holdfast.Lease) error {
				time.Sleep(time.Minute)
				return nil
			}))
		})
		time.Sleep(time.Millisecond)
		e.wantErr(errorOf(second.hourly().TryStart(e.Context())), holdfast.ErrNotDue)
		e.must(run.wait())
	})
}

func TestWaitLimitsAStartDuringAnOutage(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.net.Partition(driver.ErrUnavailable)
		start := e.start(func(ctx context.Context) error {
			return errorOf(c.Once("k", time.Hour, &holdfast.OnceOptions{Wait: time.Minute, Patience: -1}).Start(ctx))
		})
		if time.Sleep(2 * time.Minute); !start.returned() {
			e.Error("Start outlasted its Wait")
			start.cancel()
		}
		e.wantErr(start.wait(), holdfast.ErrUnavailable)
	})
}

// Following the record would take further connections.
func TestStartOnAFreeLockDoesNotFollowTheRecord(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.always(drivertest.Try, drivertest.Fault{Before: time.Second / 2})
		e.must(errorOf(c.hourly().Do(e.Context(), noop)))
		if reads, waits := len(c.net.Calls(drivertest.Get)), len(c.net.Calls(drivertest.WaitValue)); reads != 3 || waits != 0 {
			e.Errorf("the start read the record or the state %d times and waited %d times, want 3 and 0", reads, waits)
		}
	})
}

func TestStartSkipsARunThatTookTheLockFirst(t *testing.T) {
	for name, sameClient := range map[string]bool{"another client": false, "the same client": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				first, second := e.open(), e.open()
				if sameClient {
					second = first
				}
				first.net.Next(drivertest.Put, drivertest.Fault{Before: time.Second})
				run := e.start(func(ctx context.Context) error {
					return errorOf(first.hourly().Do(ctx, func(context.Context, *holdfast.Lease) error {
						time.Sleep(time.Minute)
						return nil
					}))
				})
				settle()
				e.wantErr(errorOf(second.hourly().Start(e.Context())), holdfast.ErrNotDue)
				if run.returned() {
					e.Error("the second call waited for the end of the run")
				}
				e.must(run.wait())
			})
		})
	}
}
