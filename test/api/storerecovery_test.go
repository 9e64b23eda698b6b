package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const recoveryTime = 2 * time.Second

// recovers makes the store refuse all acquires for n recoveries in a row, from now on.
func (c *client) recovers(n int) {
	start := time.Now()
	c.net.Plan(func(call drivertest.Call) drivertest.Fault {
		past := time.Since(start) / recoveryTime
		if call.Method != drivertest.Try || int(past) >= n {
			return drivertest.Fault{}
		}
		return refusal(lockerr.Recovery{ID: past.String(), End: start.Add((past + 1) * recoveryTime)})
	})
}

func refusal(r lockerr.Recovery) drivertest.Fault {
	return drivertest.Fault{LoseRequest: true, Err: r.Refusal("restarted")}
}

const briefWait = 100 * time.Millisecond

// limitedCalls lock "k" with limits that are shorter than a recovery.
var limitedCalls = map[string]func(ctx context.Context, c *client) error{
	"TryDo": func(ctx context.Context, c *client) error { return c.Mutex("k", nil).TryDo(ctx, doNothing) },
	"Wait": func(ctx context.Context, c *client) error {
		return c.Mutex("k", &holdfast.MutexOptions{Wait: briefWait}).Do(ctx, doNothing)
	},
	"Patience": func(ctx context.Context, c *client) error {
		return c.Mutex("k", &holdfast.MutexOptions{TTL: time.Second}).Do(ctx, doNothing)
	},
	"Fair": func(ctx context.Context, c *client) error {
		return c.Mutex("k", &holdfast.MutexOptions{Wait: briefWait, Fair: true}).Do(ctx, doNothing)
	},
}

func doNothing(context.Context, *holdfast.Lease) error { return nil }

func TestCallOutlastsItsFirstRecovery(t *testing.T) {
	for name, call := range limitedCalls {
		inBubble(t, func(e *env) {
			c, start := e.open(&holdfast.Options{Timeout: time.Second / 2}), time.Now()
			c.recovers(1)
			if err := call(e.Context(), c); err != nil || time.Since(start) != recoveryTime {
				t.Errorf("%s: got %v after %v, want the lock after %v", name, err, time.Since(start), recoveryTime)
			}
		})
	}
}

func TestCallOutlastsARecoveryWhoseEndMoves(t *testing.T) {
	for name, call := range limitedCalls {
		inBubble(t, func(e *env) {
			c, start := e.open(&holdfast.Options{Timeout: time.Second / 2}), time.Now()
			for _, d := range []time.Duration{briefWait, recoveryTime} {
				c.net.Next(drivertest.Try, refusal(lockerr.Recovery{ID: "same", End: start.Add(d)}))
			}
			if err := call(e.Context(), c); err != nil || time.Since(start) != recoveryTime {
				t.Errorf("%s: got %v after %v, want the lock after %v", name, err, time.Since(start), recoveryTime)
			}
		})
	}
}

func TestRepeatedRecoveriesEndACallAsAnOutage(t *testing.T) {
	for name, call := range limitedCalls {
		inBubble(t, func(e *env) {
			c, start := e.open(&holdfast.Options{Timeout: time.Second / 2}), time.Now()
			c.recovers(100)
			err := call(e.Context(), c)
			if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrHeld) || time.Since(start) > 2*recoveryTime {
				t.Errorf("%s: got %v after %v, want only ErrUnavailable in the second recovery", name, err, time.Since(start))
			}
		})
	}
}

func TestContextEndsACallDuringARecovery(t *testing.T) {
	for name, call := range limitedCalls {
		inBubble(t, func(e *env) {
			c, start := e.open(nil), time.Now()
			c.recovers(1)
			ctx, cancel := context.WithTimeout(e.Context(), time.Second)
			defer cancel()
			err := call(ctx, c)
			if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, holdfast.ErrHeld) || time.Since(start) != time.Second {
				t.Errorf("%s: got %v after %v, want the context's error", name, err, time.Since(start))
			}
			if !strings.Contains(err.Error(), "restarted") {
				t.Errorf("%s: %q does not name the recovery", name, err)
			}
		})
	}
}

func TestCloseEndsATryDuringARecovery(t *testing.T) {
	inBubble(t, func(e *env) {
		c, start := e.open(nil), time.Now()
		c.recovers(1)
		closed := make(chan error, 1)
		time.AfterFunc(briefWait, func() { closed <- c.Close(e.Context()) })
		e.wantErr(limitedCalls["TryDo"](e.Context(), c), driver.ErrClosed)
		if took := time.Since(start); took != briefWait {
			t.Errorf("the call ended after %v, want %v", took, briefWait)
		}
		e.noErr(<-closed)
	})
}

func TestDoctorDoesNotTakeARecoveryForASlowStore(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		c.recovers(1)
		findings, err := c.Diagnose(e.Context())
		i := slices.IndexFunc(findings, func(f holdfast.Finding) bool { return f.Check == driver.ProbeCheck })
		if err != nil || i < 0 || findings[i].Severity != holdfast.Fine {
			t.Errorf("got %+v and %v, want a test lock that is fine", findings, err)
		}
	})
}

func TestWholeWaitFollowsARecovery(t *testing.T) {
	inBubble(t, func(e *env) {
		defer e.unlock(e.lock(e.open(nil), "b", nil))
		c, start := e.open(nil), time.Now()
		c.recovers(1)
		_, err := c.Multi([]string{"a", "b"}, &holdfast.MultiOptions{Wait: time.Second}).Lock(e.Context())
		if want := recoveryTime + time.Second; !errors.Is(err, holdfast.ErrHeld) || time.Since(start) != want {
			t.Errorf("got %v after %v, want ErrHeld after %v", err, time.Since(start), want)
		}
	})
}

func TestCallsThatArriveDuringARecoveryKeepTheirWaitAndOrder(t *testing.T) {
	for _, fair := range []bool{false, true} {
		inBubble(t, func(e *env) {
			c := e.open(nil)
			c.recovers(1)
			var order []int
			var wg sync.WaitGroup
			for i := range 4 {
				wg.Go(func() {
					e.noErr(c.Mutex("k", &holdfast.MutexOptions{Wait: briefWait, Fair: fair}).Do(e.Context(), func(context.Context, *holdfast.Lease) error {
						order = append(order, i)
						time.Sleep(briefWait / 10)
						return nil
					}))
				})
				synctest.Wait()
				time.Sleep(recoveryTime / 5)
			}
			if wg.Wait(); !slices.Equal(order, []int{0, 1, 2, 3}) {
				t.Errorf("fair: %v, order: %v", fair, order)
			}
		})
	}
}
