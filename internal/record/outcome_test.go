package record_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func (c *client) daily(o holdfast.OnceOptions) *holdfast.Once {
	at := time.Now().Truncate(24 * time.Hour)
	return c.OnceAt("k", holdfast.Tick{Time: at, Next: at.Add(24 * time.Hour)}, &o)
}

// rival starts the job on c. Its error is nil if it gets to run.
func (e *env) rival(c *client, attempts int) *call {
	return e.start(func(ctx context.Context) error {
		return errorOf(c.daily(holdfast.OnceOptions{Attempts: attempts}).Start(ctx))
	})
}

func TestOthersWaitForStartingRun(t *testing.T) {
	for name, c := range map[string]struct {
		then func(*holdfast.Run, *client)
		want error
	}{
		"it is undone":   {func(r *holdfast.Run, _ *client) { r.Undo(); r.Unlock() }, nil},
		"it begins":      {func(r *holdfast.Run, _ *client) { r.Begin() }, holdfast.ErrNotDue},
		"its Setup ends": {func(*holdfast.Run, *client) {}, holdfast.ErrNotDue},
		"it dies":        {func(_ *holdfast.Run, c *client) { c.net.Partition(driver.ErrUnavailable) }, holdfast.ErrExhausted},
	} {
		inBubble(t, func(e *env) {
			first := e.open()
			run, err := first.daily(holdfast.OnceOptions{Setup: time.Hour}).Start(e.Context())
			e.must(err)
			defer run.Unlock()
			second := e.rival(e.open(), 1)
			if time.Sleep(time.Minute); second.returned() {
				e.Fatalf("%s: the second start did not wait: %v", name, second.err)
			}
			c.then(run, first)
			e.wantErr(second.wait(), c.want)
		})
	}
}

func TestEarlyUnlockKeepsTheLockUntilTheOutcome(t *testing.T) {
	inBubble(t, func(e *env) {
		standBy := e.open()
		var wait func() error
		e.must(errorOf(e.open().daily(holdfast.OnceOptions{Attempts: 2}).Do(e.Context(), func(_ context.Context, l *holdfast.Lease) error {
			wait = e.rival(standBy, 2).wait
			l.Unlock()
			time.Sleep(10 * time.Minute)
			return nil
		})))
		e.wantErr(wait(), holdfast.ErrNotDue)
	})
}

func TestOutcomeSurvivesFaultsOfTheBeginning(t *testing.T) {
	for _, fault := range survivable {
		for _, work := range []time.Duration{30 * time.Millisecond, 10 * time.Second} {
			inBubble(t, func(e *env) {
				c := e.open()
				e.must(errorOf(c.daily(holdfast.OnceOptions{}).Do(e.Context(), func(context.Context, *holdfast.Lease) error {
					c.always(drivertest.Put, fault)
					time.Sleep(work)
					c.always(drivertest.Put, drivertest.Fault{})
					return nil
				})))
				time.Sleep(2 * time.Minute)
				e.wantErr(e.rival(e.open(), 2).wait(), holdfast.ErrNotDue)
			})
		}
	}
}

func TestSuccessDuringOutageIsNotRepeated(t *testing.T) {
	for _, outage := range []time.Duration{20 * time.Second, 35 * time.Second, 55 * time.Second} {
		inBubble(t, func(e *env) {
			first, second := e.open(), e.open()
			var standBy *call
			_, err := first.daily(holdfast.OnceOptions{Attempts: 2}).Do(e.Context(), func(context.Context, *holdfast.Lease) error {
				standBy = e.rival(second, 2)
				time.Sleep(8500 * time.Millisecond)
				first.net.Partition(driver.ErrUnavailable)
				second.net.Partition(driver.ErrUnavailable)
				time.AfterFunc(outage, second.net.Heal)
				time.AfterFunc(outage+2*time.Second, first.net.Heal)
				time.Sleep(time.Second)
				return nil
			})
			e.must(err)
			e.wantErr(standBy.wait(), holdfast.ErrNotDue)
		})
	}
}

func TestLateReportEndsAfterTwoTTLsOrWithTheContext(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{time.Hour: time.Minute, 40 * time.Second: 40 * time.Second} {
		inBubble(t, func(e *env) {
			ctx, cancel := context.WithTimeout(e.Context(), limit)
			defer cancel()
			c, begin := e.open(), time.Now()
			e.must(errorOf(c.daily(holdfast.OnceOptions{}).Do(ctx, func(context.Context, *holdfast.Lease) error {
				c.net.Partition(driver.ErrUnavailable)
				return nil
			})))
			if got := time.Since(begin); (got - want).Abs() > time.Second {
				e.Errorf("Do returned after %v, want %v", got, want)
			}
		})
	}
}
