package api

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// machine simulates system suspend, during which the monotonic clock stops but the
// store's clock keeps running.
type machine struct{ slept atomic.Int64 }

func (m *machine) suspend(d time.Duration) { m.slept.Add(int64(d)) }

// onMachine runs f in a bubble with a client whose store runs on another machine.
func onMachine(t *testing.T, slept time.Duration, f func(e *env, a *client, m *machine)) {
	t.Helper()
	m := &machine{}
	m.suspend(slept)
	defer setSuspended(func() time.Duration { return time.Duration(m.slept.Load()) })()
	inBubble(t, func(e *env) {
		remote := withProfile{e.srv.Store(), func(p *driver.Profile) { p.Clock = driver.WallClock }}
		f(e, e.openOn(remote, nil), m)
	})
}

// Time spent suspended counts against a lease. Check detects the loss immediately,
// and the context ends by the next tick, which is half the margin.
func TestSuspendEndsLease(t *testing.T) {
	const tick = (ttl - leaseDuration) / 2
	for _, c := range []struct {
		slept time.Duration
		held  bool
	}{
		{leaseDuration - 2*time.Second - 1, true},
		{leaseDuration - 2*time.Second, false},
		{time.Hour, false},
	} {
		t.Run(c.slept.String(), func(t *testing.T) {
			onMachine(t, 0, func(e *env, a *client, m *machine) {
				start := time.Now()
				noRenew := *ttlOptions
				noRenew.NoRenew = true
				checked := e.lock(a, "checked", &noRenew)
				waited := e.lock(a, "waited", &noRenew)
				e.sleepTo(start, 2*time.Second)
				m.suspend(c.slept)
				err := checked.Check()
				if held := err == nil; held != c.held {
					t.Errorf("check after %v of suspend: %v", c.slept, err)
				}
				if got := checked.Deadline().Sub(start); got != leaseDuration-c.slept {
					t.Errorf("deadline at %v, want %v", got, leaseDuration-c.slept)
				}
				<-waited.Context().Done()
				if late := time.Since(start.Add(2 * time.Second)); late > tick {
					t.Errorf("the context ended %v after the suspend, want at most %v", late, tick)
				}
				e.wantErr(checked.Unlock(), holdfast.ErrLost)
				e.wantErr(waited.Unlock(), holdfast.ErrLost)
			})
		})
	}
}

// A new lease with a short tick is checked on time, even if the renewer had
// scheduled a long sleep for another lease.
func TestSuspendBesideLongLease(t *testing.T) {
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		long := e.lock(a, "long", &holdfast.MutexOptions{TTL: time.Hour})
		synctest.Wait() // wait until the renewer is idle
		short := e.lock(a, "short", &holdfast.MutexOptions{TTL: 20 * time.Minute, NoRenew: true, Margin: time.Second})
		synctest.Wait()
		m.suspend(time.Hour)
		start := time.Now()
		<-short.Context().Done()
		const tick = (12*time.Second + 2*time.Millisecond + time.Second) / 2
		if late := time.Since(start); late > tick {
			t.Errorf("the context ended %v after the suspend, want at most %v", late, tick)
		}
		e.wantErr(long.Unlock(), holdfast.ErrLost)
		e.wantErr(short.Unlock(), holdfast.ErrLost)
	})
}

// A short suspend only brings the next renewal forward.
func TestSuspendTriggersRenewal(t *testing.T) {
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		e.sleepTo(start, time.Second)
		m.suspend(renewInterval)
		e.sleepTo(start, 2*time.Second)
		renewals := a.calls(drivertest.Renew)
		if len(renewals) != 1 {
			t.Fatalf("%d renewals, want 1", len(renewals))
		}
		if got := l.Deadline().Sub(renewals[0].At); got != leaseDuration {
			t.Errorf("deadline %v after the renewal, want %v", got, leaseDuration)
		}
		e.unlock(l)
	})
}

// A suspend during a request shortens the resulting lease.
func TestSuspendDuringRequest(t *testing.T) {
	const slept = 2 * time.Second
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		start := time.Now()
		time.AfterFunc(time.Second, func() { m.suspend(slept) })
		a.net.Next(drivertest.Try, drivertest.Fault{After: 2 * time.Second})
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true}) // a renewal would be due immediately
		if got := l.Deadline().Sub(start); got != leaseDuration-slept {
			t.Errorf("deadline %v after sending, want %v", got, leaseDuration-slept)
		}
		e.unlock(l)

		l = e.lock(a, "k", ttlOptions)
		a.net.Forget()
		slow := drivertest.Fault{After: 2 * time.Second}
		a.net.Next(drivertest.Renew, slow, slow) // the second is due when the first returns
		time.AfterFunc(renewInterval+time.Second, func() { m.suspend(slept) })
		synctest.Sleep(renewInterval + 2*time.Second)
		sent := a.calls(drivertest.Renew)[0].At
		if got := l.Deadline().Sub(sent); got != leaseDuration-slept {
			t.Errorf("deadline %v after sending the renewal, want %v", got, leaseDuration-slept)
		}
		e.unlock(l)

		// A longer suspend makes the grant unusable.
		time.AfterFunc(time.Second, func() { m.suspend(6 * time.Second) })
		a.net.Next(drivertest.Try, drivertest.Fault{After: 2 * time.Second})
		_, err := a.Mutex("k", ttlOptions).TryLock(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)
	})
}

// A suspend before the acquire does not affect the lease.
func TestSuspendBefore(t *testing.T) {
	onMachine(t, 1000*time.Hour, func(e *env, a *client, m *machine) {
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		if got := l.Deadline().Sub(start); got != leaseDuration {
			t.Errorf("deadline %v after sending, want %v", got, leaseDuration)
		}
		a.net.Partition(driver.ErrUnavailable)
		e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
		a.net.Heal()
		e.wantErr(l.Unlock(), holdfast.ErrLost)

		start = time.Now()
		l = e.lock(a, "k2", &holdfast.MutexOptions{TTL: ttl, MaxHold: time.Minute})
		m.suspend(time.Second)
		e.wantEndsAt(l, start, 59*time.Second, holdfast.ErrMaxHold)
		e.unlock(l)
	})
}

// A local store's clock also stops during suspend, so its leases are not shortened.
func TestSuspendOfSharedClock(t *testing.T) {
	defer setSuspended(func() time.Duration { return time.Duration(time.Now().UnixNano()) })()
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		time.Sleep(time.Hour + time.Second)
		if err := l.Check(); err != nil {
			t.Error(err)
		}
		if n := len(a.calls(drivertest.Renew)); n != 1200 {
			t.Errorf("%d renewals in an hour, want 1,200", n)
		}
		a.net.Partition(driver.ErrUnavailable)
		at := l.Deadline()
		e.wantEndsAt(l, start, at.Sub(start), holdfast.ErrLost)
		a.net.Heal()
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			t.Error(err)
		}
	})
}

// An extension that was granted before a long suspend does not revive the lease.
func TestSuspendDuringExtend(t *testing.T) {
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		l := e.lock(a, "k", nil)
		a.net.Next(drivertest.Renew, drivertest.Fault{After: time.Second}) // before the next tick
		extended := make(chan error)
		go func() { extended <- l.Extend(e.Context(), time.Minute) }()
		synctest.Wait()
		m.suspend(time.Hour)
		e.wantErr(<-extended, holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}
