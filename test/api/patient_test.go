package api

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// A slowStore counts the renewals in flight.
type slowStore struct {
	*drivertest.Faulty
	overlaps       bool
	inFlight, most atomic.Int32
}

func (s *slowStore) PatientRenewals() int { return map[bool]int{true: 2}[s.overlaps] }

func (s *slowStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.most.Store(max(s.inFlight.Add(1), s.most.Load()))
	s.Faulty.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		s.inFlight.Add(-1)
		done(i, v, err)
	})
}

// holdWith returns a lease whose renewals have the faults, the last one for good.
func (e *env) holdWith(overlaps bool, faults ...drivertest.Fault) (*holdfast.Lease, *slowStore) {
	c, s := e.openSlow(overlaps, faults...)
	return e.lock(c, "k", nil), s
}

func (e *env) openSlow(overlaps bool, faults ...drivertest.Fault) (*client, *slowStore) {
	s := &slowStore{Faulty: drivertest.NewFaulty(e.srv.Store()), overlaps: overlaps}
	var renewals atomic.Int32
	s.Plan(func(c drivertest.Call) drivertest.Fault {
		if c.Method != drivertest.Renew {
			return drivertest.Fault{}
		}
		return faults[min(int(renewals.Add(1)), len(faults))-1]
	})
	c, err := holdfast.New(s, nil)
	e.noErr(err)
	e.Cleanup(func() { _ = c.Close(context.Background()) })
	return &client{Client: c}, s
}

func TestLateRenewalCountsFromItsSending(t *testing.T) {
	inBubble(t, func(e *env) {
		l, _ := e.holdWith(true, drivertest.Fault{After: 16 * time.Second}, drivertest.Fault{LoseRequest: true})
		first := l.Deadline()
		time.Sleep(27 * time.Second)
		if moved := l.Deadline().Sub(first); moved != 10*time.Second {
			e.Errorf("the deadline has moved by %v, want 10s", moved)
		}
		e.unlock(l)
	})
}

func TestRenewalAfterTheDeadlineRevivesNoLease(t *testing.T) {
	inBubble(t, func(e *env) {
		l, s := e.holdWith(true, drivertest.Fault{After: 17 * time.Second})
		time.Sleep(31 * time.Second)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		if left, most := s.inFlight.Load(), s.most.Load(); left != 0 || most != 2 {
			e.Errorf("%d renewals are in flight, and up to %d were; want 0 and 2", left, most)
		}
	})
}

func TestDeadConnectionsAreReplacedEarly(t *testing.T) {
	inBubble(t, func(e *env) {
		dead := drivertest.Fault{LoseRequest: true}
		l, s := e.holdWith(true, dead, dead, drivertest.Fault{})
		first := l.Deadline()
		time.Sleep(13900 * time.Millisecond)
		if !l.Deadline().After(first) || s.inFlight.Load() != 0 {
			e.Errorf("the deadline has moved by %v, with %d renewals in flight", l.Deadline().Sub(first), s.inFlight.Load())
		}
		e.unlock(l)
	})
}

func TestRenewalsOverlapOnlyIfTheStoreAgrees(t *testing.T) {
	inBubble(t, func(e *env) {
		l, s := e.holdWith(false, drivertest.Fault{After: 5 * time.Second})
		time.Sleep(2 * time.Minute)
		if e.unlock(l); s.most.Load() != 1 {
			e.Errorf("%d renewals were in flight at once", s.most.Load())
		}
	})
}

func TestManyHoldsShareFewPatientRenewals(t *testing.T) {
	inBubble(t, func(e *env) {
		c, _ := e.openSlow(true, drivertest.Fault{After: 5 * time.Second})
		var leases []*holdfast.Lease
		for i := range 40 {
			leases = append(leases, e.lock(c, fmt.Sprint(i), nil))
			time.Sleep(300 * time.Millisecond)
		}
		for range 40 {
			_ = leases[0].Extend(e.Context(), time.Minute) // It times out, and must not replace the renewals.
		}
		for _, l := range leases {
			e.unlock(l)
		}
	})
}
