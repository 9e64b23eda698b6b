package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

func retryAfter(d time.Duration) drivertest.Fault {
	return drivertest.Fault{LoseRequest: true, Err: lockerr.WithRetryAfter(fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrTemporary), d)}
}

func TestRetryAfterPostponesNoRenewalPastTheDeadline(t *testing.T) {
	inBubble(t, func(e *env) {
		l, _ := e.holdWith(true, retryAfter(time.Minute), drivertest.Fault{})
		first := l.Deadline()
		if time.Sleep(15 * time.Second); l.Deadline() != first {
			e.Error("the renewal has ignored Retry-After")
		}
		time.Sleep(time.Minute)
		e.unlock(l)
	})
}

func TestCallsHonorRetryAfterWithinTheirLimits(t *testing.T) {
	inBubble(t, func(e *env) {
		c, start := e.open(nil), time.Now()
		c.net.Next(drivertest.Try, retryAfter(2*time.Second))
		l, err := c.Mutex("k", nil).TryLock(e.Context())
		e.noErr(err)
		c.net.Next(drivertest.Release, retryAfter(2*time.Second))
		e.unlock(l)
		c.net.Next(drivertest.Try, retryAfter(time.Minute))
		_, err = c.Mutex("k", nil).TryLock(e.Context())
		if e.wantErr(err, holdfast.ErrRefused); time.Since(start) != 4*time.Second {
			e.Errorf("the calls took %v, want 4s", time.Since(start))
		}
	})
}
