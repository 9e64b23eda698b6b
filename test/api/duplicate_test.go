package api

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// A duplicate acquire that arrives after the release creates an orphaned hold. The
// store rejects duplicates after NotAfter, and the client removes earlier ones by
// releasing again at NotAfter.
func TestAcquireArrivesAfterRelease(t *testing.T) {
	for _, c := range []struct {
		name            string
		arrival         time.Duration // arrival time of the duplicate
		ignoresNotAfter bool
		orphaned        bool
	}{
		{"in time", time.Second, false, true},
		{"in time, store ignores NotAfter", time.Second, true, true},
		{"too late", 3500 * time.Millisecond, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				s := e.srv.Store()
				if c.ignoresNotAfter {
					s = noNotAfterStore{s}
				}
				a := e.openOn(s, nil)
				e.warmUp(a)
				start := time.Now()
				a.net.Next(drivertest.Try, lostReply(c.arrival))
				l := e.lock(a, "k", nil)
				e.sleepTo(start, 500*time.Millisecond)
				e.unlock(l)
				if !e.free("k") {
					t.Error("lock is still held after the release")
				}
				e.sleepTo(start, c.arrival+time.Millisecond)
				if free := e.free("k"); free == c.orphaned {
					t.Errorf("free = %v after the duplicate, want %v", free, !c.orphaned)
				}
				e.sleepTo(start, 3*time.Second+time.Millisecond)
				if n := len(a.events.of(holdfast.GivenBack)); c.orphaned && n != 1 {
					t.Errorf("got %d GivenBack events, want 1", n)
				}
				e.sleepTo(start, 4*time.Second)
				if !e.free("k") {
					t.Error("the duplicate left an orphaned hold")
				}
				releases := a.calls(drivertest.Release)
				if last := releases[len(releases)-1].At.Sub(start); last != 3*time.Second {
					t.Errorf("the last release was sent after %v, want 3s (NotAfter)", last)
				}
			})
		})
	}
}

// Neither a duplicate acquire nor its cleanup affects the next holder.
func TestAcquireArrivesAtNextHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.warmUp(a)
		a.net.Next(drivertest.Try, lostReply(time.Second))
		e.unlock(e.lock(a, "k", nil))
		l := e.lock(b, "k", nil)
		time.Sleep(time.Hour)
		if err := l.Check(); err != nil {
			t.Error(err)
		}
		if pendingReleases(a.Client) > 0 || e.free("k") {
			t.Errorf("%d background releases are left, free = %v", pendingReleases(a.Client), e.free("k"))
		}
		e.unlock(l)
	})
}

// A renewal that arrives after an extension does not shorten the hold.
func TestRenewalArrivesAfterExtend(t *testing.T) {
	for name, fault := range map[string]drivertest.Fault{
		"duplicate": {Again: []time.Duration{5 * time.Second}},
		"delayed":   {Before: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", nil)
				a.net.Next(drivertest.Renew, fault)
				e.sleepTo(start, 14*time.Second)
				if err := l.Extend(e.Context(), 300*time.Second); err != nil {
					t.Fatal(err)
				}
				until := l.Deadline()
				if least := start.Add(314 * time.Second); until.Before(least) {
					t.Errorf("deadline %v, want at least 314s", until.Sub(start))
				}
				e.sleepTo(start, 16*time.Second) // the renewal has arrived
				a.net.Partition(nil)
				if got := l.Deadline(); !got.Equal(until) {
					t.Errorf("deadline moved by %v", got.Sub(until))
				}
				time.Sleep(time.Until(until) - 1)
				if err := l.Check(); err != nil || e.free("k") {
					t.Errorf("just before the deadline: %v, free = %v", err, e.free("k"))
				}
				a.net.Heal()
			})
		})
	}
}

// A duplicate release does not affect the next hold, even one of the same client.
func TestReleaseArrivesAfterNextAcquire(t *testing.T) {
	for _, same := range []bool{true, false} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			next := a
			if !same {
				next = e.open(nil)
			}
			first := e.lock(a, "k", nil)
			a.net.Next(drivertest.Release, drivertest.Fault{Again: []time.Duration{time.Second, 20 * time.Second}})
			e.unlock(first)
			l := e.lock(next, "k", nil)
			time.Sleep(time.Minute)
			if err := l.Check(); err != nil || e.free("k") {
				t.Errorf("after the duplicates: Check = %v, free = %v", err, e.free("k"))
			}
			e.unlock(l)
		})
	}
}

// A late acquire can arrive between a release and its reply. The orphaned hold is
// released even if that reply comes after NotAfter.
func TestAcquireArrivesBeforeReleaseReply(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		start := time.Now()
		lost := lostRequest
		lost.Again = []time.Duration{2950 * time.Millisecond} // just before NotAfter, at 3 s
		a.net.Next(drivertest.Try, lost)
		l := e.lock(a, "k", nil)
		e.sleepTo(start, 2900*time.Millisecond)
		a.net.Next(drivertest.Release, drivertest.Fault{After: 200 * time.Millisecond})
		e.unlock(l)
		e.sleepTo(start, 4*time.Second)
		if !e.free("k") {
			t.Error("the late acquire left an orphaned hold")
		}
	})
}

// An Unlock that got no reply can be retried. The retry uses the token to
// distinguish a completed release from a possible loss.
func TestUnlockAgain(t *testing.T) {
	otherAcquires := func(release bool) func(*env) {
		return func(e *env) {
			l := e.lock(e.open(nil), "k", &holdfast.MutexOptions{TTL: time.Hour})
			if release {
				e.unlock(l)
			}
		}
	}
	for _, c := range []struct {
		name    string
		first   drivertest.Fault
		between func(*env) // runs before any release gets a reply
		after   func(*env) // runs after the background release gets a reply
		want    error
	}{
		{name: "reply lost", first: lostReply()},
		{name: "request lost", first: lostRequest},
		{name: "reply lost, another client holds", first: lostReply(), between: otherAcquires(false), want: holdfast.ErrUnknown},
		{name: "reply lost, another client acquired and released", first: lostReply(), between: otherAcquires(true), want: holdfast.ErrUnknown},
		{name: "confirmed in the background", first: lostReply(), after: otherAcquires(false)},
		{name: "confirmed after expiry", first: lostRequest, between: func(*env) { time.Sleep(time.Minute) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				l := e.lock(a, "k", nil)
				var dropReleases atomic.Bool
				dropReleases.Store(true)
				a.net.Next(drivertest.Release, c.first)
				a.net.Plan(func(call drivertest.Call) drivertest.Fault {
					if dropReleases.Load() && call.Method == drivertest.Release {
						return lostRequest
					}
					return drivertest.Fault{}
				})
				e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
				if c.between != nil {
					c.between(e)
				}
				dropReleases.Store(false)
				if c.after != nil {
					time.Sleep(2 * time.Second)
					c.after(e)
				}
				if err := l.Unlock(); c.want == nil && err != nil {
					t.Errorf("second Unlock: %v", err)
				} else if c.want != nil {
					e.wantErr(err, c.want)
				}
				e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
			})
		})
	}
}

// If the first release finds no hold in the store, Unlock returns ErrLost.
func TestUnlockFindsNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		e.dropHold(a, "k")
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		if n := len(a.events.of(holdfast.Lost)); n > 0 {
			t.Errorf("got %d Lost events after Unlock began, want 0", n)
		}
	})
}

// The reaper retries an unconfirmed release until it succeeds or the hold expires.
func TestReleaseInBackground(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		a.net.Partition(driver.ErrUnavailable)
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		time.Sleep(5 * time.Second)
		a.net.Heal()
		time.Sleep(2 * time.Second)
		if !e.free("k") || pendingReleases(a.Client) > 0 {
			t.Errorf("free = %v, %d background releases are left", e.free("k"), pendingReleases(a.Client))
		}
		l = e.lock(a, "k", nil)
		a.net.Partition(driver.ErrUnavailable)
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		synctest.Sleep(31 * time.Second)
		if n := pendingReleases(a.Client); n > 0 {
			t.Errorf("%d background releases are left after the TTL", n)
		}
	})
}
