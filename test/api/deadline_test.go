package api

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Many tests use a TTL of 9 s, for which the renewal interval and the request
// timeout are both 3 s. A lease lasts for the TTL minus the drift allowance (1% + 2
// ms) and the margin (10%), measured from when the successful request was sent.
const (
	ttl           = 9 * time.Second
	renewInterval = ttl / 3
	leaseDuration = ttl - 90*time.Millisecond - 2*time.Millisecond - 900*time.Millisecond
)

var ttlOptions = &holdfast.MutexOptions{TTL: ttl}

// The deadline is measured from when the successful request was sent.
func TestDeadlineCountsFromSending(t *testing.T) {
	for _, c := range []struct {
		name   string
		faults []drivertest.Fault
	}{
		{"slow request", []drivertest.Fault{{Before: 2 * time.Second}}},
		{"slow reply", []drivertest.Fault{{After: 2 * time.Second}}},
		{"lost reply", []drivertest.Fault{lostReply()}},
		{"timeout", []drivertest.Fault{{LoseReply: true}, {After: time.Second}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				e.warmUp(a)
				a.net.Forget()
				a.net.Next(drivertest.Try, c.faults...)
				l := e.lock(a, "k", ttlOptions)
				tries := a.calls(drivertest.Try)
				sent := tries[len(tries)-1].At
				if got := l.Deadline().Sub(sent); got != leaseDuration {
					t.Errorf("deadline %v after sending, want %v", got, leaseDuration)
				}
				a.net.Partition(driver.ErrUnavailable)
				e.wantEndsAt(l, sent, leaseDuration, holdfast.ErrLost)
				a.net.Heal()
			})
		})
	}
}

// Only a confirmed renewal moves the deadline. Failed renewals are retried at short
// intervals until the deadline.
func TestRenewalsFail(t *testing.T) {
	for name, fault := range map[string]drivertest.Fault{
		"lost requests": {LoseRequest: true, Err: driver.ErrUnavailable},
		"lost replies":  {LoseReply: true, Err: driver.ErrUnknown},
		"refused":       {LoseRequest: true, Err: driver.ErrRefused},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", ttlOptions)
				a.net.Plan(func(c drivertest.Call) drivertest.Fault {
					if c.Method != drivertest.Renew {
						return drivertest.Fault{}
					}
					return fault
				})
				e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
				last := start.Add(renewInterval)
				renewals := a.calls(drivertest.Renew)
				for i, c := range renewals {
					pause := c.At.Sub(last)
					if i > 0 && (pause <= 0 || pause > ttl/30) {
						t.Errorf("renewal %d was sent %v after the previous one", i, pause)
					}
					last = c.At
				}
				if pause := start.Add(leaseDuration).Sub(last); pause > ttl/30 {
					t.Errorf("the last renewal was sent %v before the deadline", pause)
				}
				if n := len(a.events.of(holdfast.RenewalFailed)); n != len(renewals) {
					t.Errorf("got %d RenewalFailed events, want %d", n, len(renewals))
				}
				if n := len(a.events.of(holdfast.Lost)); n != 1 {
					t.Errorf("got %d Lost events, want 1", n)
				}
				e.wantErr(l.Unlock(), holdfast.ErrLost)
			})
		})
	}
}

// A renewal that times out is retried immediately. The lease survives if the store
// recovers before the deadline.
func TestRenewalRecovers(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		a.net.Partition(nil)
		e.sleepTo(start, leaseDuration-1)
		if got := l.Deadline().Sub(start); got != leaseDuration {
			t.Errorf("deadline = %v without a confirmed renewal, want %v", got, leaseDuration)
		}
		e.noErr(l.Check())
		a.net.Partition(driver.ErrUnavailable) // fails the request in flight
		e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)

		a.net.Heal()
		start = time.Now()
		l = e.lock(a, "other", ttlOptions)
		a.net.Partition(driver.ErrUnavailable)
		e.sleepTo(start, 7*time.Second)
		a.net.Heal()
		e.sleepTo(start, time.Minute)
		if err := l.Check(); err != nil {
			t.Error(err)
		}
		renewed := a.events.of(holdfast.RenewedLate)
		if len(renewed) != 1 {
			t.Errorf("got %d RenewedLate events, want 1", len(renewed))
		}
		e.unlock(l)
	})
}

// The lease ends immediately if a renewal finds the hold missing or replaced.
func TestRenewalFindsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		fault drivertest.Fault
		want  error
	}{
		"gone":    {drivertest.Fault{}, driver.ErrGone},
		"corrupt": {drivertest.Fault{LoseRequest: true, Err: driver.ErrCorrupt}, holdfast.ErrCorrupt},
		"kind":    {drivertest.Fault{LoseRequest: true, Err: driver.ErrKind}, holdfast.ErrKind},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", ttlOptions)
				if name == "gone" {
					e.dropHold(a, "k")
				}
				a.net.Next(drivertest.Renew, c.fault)
				e.wantEndsAt(l, start, renewInterval, holdfast.ErrLost)
				e.wantErr(l.Check(), c.want)
				synctest.Wait()
				lost := a.events.of(holdfast.Lost)
				if len(lost) != 1 || !errors.Is(lost[0].Err, holdfast.ErrLost) || lost[0].Held != renewInterval {
					t.Errorf("Lost events = %v, want one after %v", lost, renewInterval)
				}
				e.sleepTo(start, time.Hour)
				if n := len(a.calls(drivertest.Renew)); n != 1 {
					t.Errorf("%d renewals, want none after the loss", n)
				}
				e.wantErr(l.Unlock(), holdfast.ErrLost)
			})
		})
	}
}

// A store can push a loss notification. It affects only the lease with the matching
// name and owner ID.
func TestStoreNotifiesLoss(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		owner := a.calls(drivertest.Try)[0].Owner
		a.net.Tell(driver.Event{Kind: driver.Lost, Name: "k", Owner: owner + "0"})
		a.net.Tell(driver.Event{Kind: driver.Revoked, Name: "other", Owner: owner})
		e.noErr(l.Check())
		time.AfterFunc(time.Second, func() {
			a.net.Tell(driver.Event{Kind: driver.Lost, Name: "k", Owner: owner, Err: driver.ErrGone})
		})
		e.wantEndsAt(l, start, time.Second, holdfast.ErrLost)
		e.wantErr(l.Check(), driver.ErrGone)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// A revoked lease ends when the notification arrives, or at the next renewal if the
// notification is lost. The lock stays held until Unlock unless the operator frees
// it immediately.
func TestRevoked(t *testing.T) {
	for _, c := range []struct {
		name   string
		pushed bool
		now    bool
		ends   time.Duration
		cause  error
		unlock error
	}{
		{"pushed", true, false, time.Second, holdfast.ErrRevoked, nil},
		{"push lost", false, false, renewInterval, holdfast.ErrRevoked, nil},
		{"freed at once", true, true, time.Second, holdfast.ErrRevoked, holdfast.ErrLost},
		{"freed at once, push lost", false, true, renewInterval, holdfast.ErrLost, holdfast.ErrLost},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", ttlOptions)
				owner := a.calls(drivertest.Try)[0].Owner
				time.AfterFunc(time.Second, func() {
					if !c.pushed {
						a.net.Partition(nil)
						defer a.net.Heal()
					}
					operator := e.srv.Store()
					if err := operator.Break(context.Background(), "k", owner, l.Token(), c.now); err != nil {
						t.Error(err)
					}
				})
				e.wantEndsAt(l, start, c.ends, c.cause)
				if free := e.free("k"); free != c.now {
					t.Errorf("free = %v before Unlock, want %v", free, c.now)
				}
				if err := l.Unlock(); !errors.Is(err, c.unlock) {
					t.Errorf("Unlock: %v, want %v", err, c.unlock)
				}
				if !e.free("k") {
					t.Error("lock is still held after Unlock")
				}
			})
		})
	}
}

// A grant that arrives with less than half of its validity left is released. Lock
// retries; TryLock returns an error.
func TestGrantComesLate(t *testing.T) {
	// The lease would last 4.908 s, and a request may take 3 s.
	opts := &holdfast.MutexOptions{TTL: ttl, Margin: 4 * time.Second}
	late := drivertest.Fault{After: 2500 * time.Millisecond}
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Forget()
		start := time.Now()
		a.net.Next(drivertest.Try, late, late)
		l := e.lock(a, "k", opts)
		if took := time.Since(start); took != 5*time.Second {
			t.Errorf("Lock took %v, want two late grants: 5s", took)
		}
		owners := map[string]bool{}
		for _, c := range a.calls(drivertest.Try) {
			owners[c.Owner] = true
		}
		if len(owners) != 3 {
			t.Errorf("got %d owner IDs, want 3", len(owners))
		}
		e.unlock(l)

		a.net.Next(drivertest.Try, late)
		_, err := a.Mutex("k", opts).TryLock(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)
		synctest.Wait()
		if n := len(a.events.of(holdfast.GivenBack)); n != 3 || !e.free("k") {
			t.Errorf("got %d GivenBack events, want 3; free = %v", n, e.free("k"))
		}

		borderline := drivertest.Fault{After: 2454 * time.Millisecond} // exactly half is left
		a.net.Next(drivertest.Try, borderline)
		l, err = a.Mutex("k", opts).TryLock(e.Context())
		if err != nil {
			t.Fatal(err)
		}
		e.unlock(l)

		// If every grant is late, Lock fails once Patience has elapsed.
		a.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try {
				return late
			}
			return drivertest.Fault{}
		})
		start = time.Now()
		_, err = a.Mutex("k", opts).Lock(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)
		if took := time.Since(start); took < 9*time.Second || took > 12500*time.Millisecond {
			t.Errorf("Lock gave up after %v, want one TTL and at most one request more", took)
		}
	})
}

// Deadlines use the monotonic clock, so wall clock steps do not move them. The test
// runs in real time because synctest's clock has no monotonic reading.
func TestWallClockSteps(t *testing.T) {
	c, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	if err := l.Extend(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}
	if at := l.Deadline(); at == at.Round(0) {
		t.Errorf("the deadline has no monotonic reading: %v", at)
	}
}
