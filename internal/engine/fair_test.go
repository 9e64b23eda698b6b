package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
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
		if n := engineOf(a.Client).Queues() + engineOf(b.Client).Queues(); n != 0 {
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
