package api

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestFairOrderAcrossClients(t *testing.T) {
	inBubble(t, func(e *env) {
		fair := &holdfast.MutexOptions{Fair: true}
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", fair)
		canceled := e.startCall(b, fair)
		var calls []call
		for _, c := range []*client{a, a, b, a, b, b, a} {
			calls = append(calls, e.startCall(c, fair))
		}
		canceled.cancel()
		time.Sleep(5 * time.Minute)
		e.unlock(l)
		e.wantGrants(calls, time.Second, len(calls))
		synctest.Wait()
		if n := queuesOf(a.Client) + queuesOf(b.Client); n != 0 {
			e.Errorf("%d queues remain", n)
		}
	})
}

func TestFairCallsCountForMaxWaiters(t *testing.T) {
	inBubble(t, func(e *env) {
		o := &holdfast.MutexOptions{Fair: true, MaxWaiters: 1, Wait: time.Minute}
		a := e.open(nil)
		l := e.lock(a, "k", o)
		next := e.startCall(a, o)
		_, err := a.Mutex("k", o).Lock(e.Context())
		e.wantErr(err, holdfast.ErrTooManyWaiters)
		e.unlock(l)
		e.unlock(next.lease())
	})
}

func TestFairNeedsQueue(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(withProfile{e.srv.Store(), func(p *driver.Profile) { p.Fair = false }}, nil)
		_, err := a.Mutex("k", &holdfast.MutexOptions{Fair: true}).Lock(e.Context())
		e.wantErr(err, holdfast.ErrInvalid)
	})
}

func TestSlowFairCallKeepsItsPlace(t *testing.T) {
	inBubble(t, func(e *env) {
		a, fair := e.open(nil), &holdfast.MutexOptions{Fair: true}
		a.net.Next(drivertest.Try, drivertest.Fault{Before: time.Second})
		first, canceled, last := e.startCall(a, fair), e.startCall(a, fair), e.startCall(a, fair)
		canceled.cancel()
		time.Sleep(time.Second)
		e.wantGrants([]call{first, last}, 0, 2)
	})
}

// A hundred calls do not wait for a hundred replies or timeouts in a row.
func TestFairBurstKeepsItsWaitLimit(t *testing.T) {
	for _, c := range []struct {
		fault drivertest.Fault
		want  error
	}{
		{drivertest.Fault{After: 300 * time.Millisecond}, holdfast.ErrHeld},
		{drivertest.Fault{After: 2 * time.Second}, holdfast.ErrHeld},
		{drivertest.Fault{LoseRequest: true}, holdfast.ErrUnavailable},
	} {
		for _, contacted := range []bool{true, false} {
			inBubble(t, func(e *env) {
				defer e.unlock(e.lock(e.open(nil), "k", nil))
				a, start := e.open(nil), time.Now()
				if contacted {
					e.unlock(e.lock(a, "other", nil))
				}
				a.net.Plan(func(drivertest.Call) drivertest.Fault { return c.fault })
				var callers sync.WaitGroup
				for range 100 {
					callers.Go(func() {
						_, err := a.Mutex("k", &holdfast.MutexOptions{Fair: true, Wait: time.Second}).Lock(e.Context())
						e.wantErr(err, c.want)
					})
				}
				callers.Wait()
				synctest.Wait()
				if took, n := time.Since(start), queuesOf(a.Client); took > 6*time.Second || n > 0 {
					e.Errorf("%+v: the calls took %v and left %d queues", c.fault, took, n)
				}
			})
		}
	}
}
