package drivertest

import "time"

// Some cases need a few replies before a short TTL ends. On a machine that stalls, a correct
// store then reports that the hold is gone. Such a reply is judged by when it came.

// beforeExpiry runs steps whose expected replies hold only until end. A step that fails
// earlier fails the case. A step that fails later skips it.
func (e *env) beforeExpiry(end interval, steps func()) {
	e.Helper()
	e.needsUntil.Store(&end.from)
	defer e.needsUntil.Store(nil)
	steps()
}

// brief returns a case that must end before its tickets do. While their owners do not wait, a
// store may let tickets expire after ticketLife, whatever their TTL.
func brief(check func(*env)) func(*env) {
	return func(e *env) {
		now := time.Now()
		e.beforeExpiry(interval{now, now}.add(e.ticketLife()), func() { check(e) })
	}
}

// skipIfPast skips the case if an expiry at end can explain an unexpected reply. Nothing
// stalls in virtual time, so every reply counts there. A case that hangs also fails.
func (e *env) skipIfPast(end time.Time, reply string) {
	e.Helper()
	// A coarse clock must leave some time in which a reply counts.
	slack := clockDrift + min(e.harness.ClockError, e.shortTTL/6)
	if !e.harness.Virtual && e.ctx.Err() == nil && time.Until(end) < slack {
		e.Skipf("inconclusive: the machine or the store stalled for longer than a TTL allows: %s", reply)
	}
}

// skipIfOutlasted skips the case if a Try has failed after its own short TTL. A store that
// takes several steps may have lost the result of the first by then.
func (e *env) skipIfOutlasted(try interval, ttl time.Duration, err error) {
	e.Helper()
	if ttl <= e.shortTTL {
		e.skipIfPast(try.from.Add(ttl), "Try failed: "+err.Error())
	}
}

// allowManyRequests raises longTTL to the time limit of the case, for holds that must outlive
// hundreds of requests.
func (e *env) allowManyRequests() {
	e.longTTL *= 4
	if m := e.profile.MaxTTL; m > 0 {
		e.longTTL = min(e.longTTL, m)
	}
}

// sleepAndProbe waits for d while it sends requests for name, which is held. It returns the
// longest time between two replies, and so the longest stall of this process or the store.
func (e *env) sleepAndProbe(name string, d time.Duration) (longest time.Duration) {
	e.Helper()
	if e.harness.Virtual {
		e.sleep(d)
		return 0
	}
	last := time.Now()
	for end := last.Add(d); last.Before(end); {
		e.sleep(min(d/20, time.Until(end)))
		replied := e.first.mustBeBusy(name).at.to
		longest, last = max(longest, replied.Sub(last)), replied
	}
	return longest
}
