package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestLockUnlock(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "invoice:42", nil)
		_, err := b.Mutex("invoice:42", nil).TryLock(e.Context())
		e.wantErr(err, holdfast.ErrHeld)
		e.unlock(l)
		l2 := e.lock(b, "invoice:42", nil)
		if l2.Token() <= l.Token() {
			t.Errorf("token %d does not exceed %d", l2.Token(), l.Token())
		}
		e.unlock(l2)
		e.wantErr(l2.Unlock(), holdfast.ErrNotHeld)
	})
}

// A lease ends at sent + TTL − (TTL/100 + 2 ms + TTL/10) on the client's clock.
func TestDeadlineWithoutNetwork(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		sent := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 10 * time.Second})
		want := sent.Add(10*time.Second - 100*time.Millisecond - 2*time.Millisecond - time.Second)
		if !l.Deadline().Equal(want) {
			t.Errorf("deadline %v after sending, want %v", l.Deadline().Sub(sent), want.Sub(sent))
		}
		a.net.Partition(nil)
		<-l.Context().Done()
		if got := time.Now(); !got.Equal(want) {
			t.Errorf("context ended %v after sending, want %v", got.Sub(sent), want.Sub(sent))
		}
		e.wantErr(context.Cause(l.Context()), holdfast.ErrLost)
		e.wantErr(l.Check(), holdfast.ErrLost)
		if e.free("k") {
			t.Error("lock is free at the deadline, leaving no margin")
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		a.net.Heal()
	})
}

// Renewals are sent every third of the TTL and keep the lease valid indefinitely.
func TestRenewal(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 30 * time.Second})
		synctest.Sleep(time.Hour)
		if err := l.Check(); err != nil {
			t.Fatal(err)
		}
		calls := a.calls(drivertest.Renew)
		if len(calls) != 360 {
			t.Errorf("%d renewals in an hour, want 360", len(calls))
		}
		for i, c := range calls {
			if want := time.Duration(i+1) * 10 * time.Second; c.At.Sub(start) != want {
				t.Fatalf("renewal %d was sent after %v, want %v", i, c.At.Sub(start), want)
			}
		}
		e.unlock(l)
	})
}
