package drivertest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// An env holds the state of one running case.
type env struct {
	testing.TB
	id      string // promise/rule
	text    string // the rule as a sentence
	harness Harness

	ctx     context.Context // bounds every call so that the case cannot hang
	open    func() driver.Store
	first   *client // opened for every case
	profile driver.Profile

	useWatch bool // clients wait with Watch

	unit      time.Duration // TTL of a hold that may expire at any point of the case
	shortTTL  time.Duration // TTL of a hold that must outlive a few requests, and then expire
	longTTL   time.Duration // TTL of a hold that outlives the case
	slack     time.Duration // how late an expiry or a notification may be observed
	nameCount int

	needsUntil atomic.Pointer[time.Time] // set during beforeExpiry
}

// errorf reports a violation of the case's rule.
func (e *env) errorf(format string, args ...any) {
	e.Helper()
	e.Errorf("%s: %s; %s", e.id, e.text, fmt.Sprintf(format, args...))
}

// fatalf is like errorf but stops the case. It must be called from the case's
// own goroutine.
func (e *env) fatalf(format string, args ...any) {
	e.Helper()
	if end := e.needsUntil.Load(); end != nil {
		e.skipIfPast(*end, fmt.Sprintf(format, args...))
	}
	e.Fatalf("%s: %s; %s", e.id, e.text, fmt.Sprintf(format, args...))
}

// newName returns a lock name that has not been used in this backend.
func (e *env) newName() string {
	e.nameCount++
	return fmt.Sprintf("drivertest/%s/%d", e.id, e.nameCount)
}

// clockDrift is how far the clocks of two machines may drift apart during a case.
const clockDrift = 20 * time.Millisecond

// tolerance returns how far two measurements of the same instant may differ. It
// is the store's time resolution plus, in real time, an allowance for clock
// drift between machines.
func (e *env) tolerance() time.Duration {
	if e.harness.Virtual {
		return e.profile.Unit + e.harness.ClockError
	}
	return e.profile.Unit + e.harness.ClockError + clockDrift
}

// sleep waits for d and stops the case if it times out meanwhile.
func (e *env) sleep(d time.Duration) {
	e.Helper()
	if !sleep(e.ctx, d) {
		e.fatalf("the case timed out")
	}
}

// sleepPast waits until m has certainly passed.
func (e *env) sleepPast(m interval) {
	e.Helper()
	e.sleep(time.Until(m.to) + e.tolerance())
}

// deadlineFor returns the latest time at which an event due at m may be
// observed.
func (e *env) deadlineFor(m interval) time.Time { return m.to.Add(e.slack + e.tolerance()) }

// checkReturns checks that fn returns nil within limit.
func (e *env) checkReturns(what string, limit time.Duration, fn func() error) {
	e.Helper()
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		err = fn()
	}()
	if !closedWithin(done, limit) {
		e.fatalf("%s did not return within %v", what, limit)
	}
	if err != nil {
		e.errorf("%s %v", what, err)
	}
}

// closedWithin reports whether c is closed within limit.
func closedWithin(c <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-c:
		return true
	case <-timer.C:
	}
	select {
	case <-c: // c was closed just as the timer fired
		return true
	default:
		return false
	}
}

// An interval bounds the time of an event in the store, typically by the start
// and end of the call that caused it. In virtual time its length is zero.
type interval struct{ from, to time.Time }

// timed calls fn and returns the interval in which it ran.
func timed(fn func()) interval {
	from := time.Now()
	fn()
	return interval{from, time.Now()}
}

func (m interval) add(d time.Duration) interval { return interval{m.from.Add(d), m.to.Add(d)} }

// before reports whether m is certainly earlier than x.
func (e *env) before(m, x interval) bool { return m.to.Add(e.tolerance()).Before(x.from) }

// overlaps reports whether a reported expiry m and the expected one x may be the same instant.
func (e *env) overlaps(m, x interval) bool {
	return !e.before(m, x) && !e.before(x.add(e.harness.Lag), m)
}

// formatOffset describes how far m is from the expected interval x.
func formatOffset(m, x interval) string {
	d := m.to.Sub(x.to)
	if d < 0 {
		return fmt.Sprintf("%v too early", -d)
	}
	return fmt.Sprintf("%v too late", d)
}
