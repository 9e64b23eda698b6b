package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestDowngradeKeepsTheLease(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.must(a.rw().Lock(e.Context()))
		ctx, token := l.Context(), l.Token()
		reader, writer := e.start(b.rw().RLock), e.start(a.rw().Lock)
		e.noErr(l.Downgrade(ctx))
		e.noErr(l.Downgrade(ctx))
		e.unlock(reader.lease())
		time.Sleep(5 * time.Minute)
		if ctx.Err() != nil || l.Token() != token || l.Kind() != "read" || len(a.calls(drivertest.Downgrade)) != 1 {
			e.Errorf("the lease is a %s lease with token %d and error %v", l.Kind(), l.Token(), ctx.Err())
		}
		if len(writer.result) > 0 || e.readable() {
			e.Error("the client's next writer does not wait in the queue")
		}
		e.unlock(l)
		e.unlock(writer.lease())
		e.wantErr(l.Downgrade(e.Context()), holdfast.ErrNotHeld)
	})
}

func TestUnlockOfWriterLeavesNestedReader(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		write := e.must(a.rw().Lock(e.Context()))
		read := e.must(a.rw().RLock(write.Context()))
		if e.readable() {
			e.Error("a nested reader downgraded the lock")
		}
		e.unlock(write)
		if e.noErr(read.Check()); !e.readable() || e.free("k") {
			e.Error("the lock is not a read lock")
		}
		e.unlock(read)
	})
}

func TestDowngradeWaitsForNestedWriter(t *testing.T) {
	inBubble(t, func(e *env) {
		rw := e.open(nil).RWMutex("k", &holdfast.RWMutexOptions{Reentrant: true})
		outer := e.must(rw.Lock(e.Context()))
		inner := e.must(rw.Lock(outer.Context()))
		if e.noErr(outer.Downgrade(e.Context())); e.readable() {
			e.Error("a reader was admitted beside the nested writer")
		}
		if e.unlock(inner); !e.readable() {
			e.Error("the lock is not a read lock")
		}
		e.unlock(outer)
	})
}

func TestMutexIsNeverDowngraded(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		e.wantErr(l.Downgrade(e.Context()), holdfast.ErrInvalid)
		read := e.must(a.rw().RLock(l.Context()))
		e.unlock(l)
		if e.noErr(read.Downgrade(e.Context())); e.readable() {
			e.Error("a reader was admitted beside the mutex")
		}
		e.unlock(read)
	})
}

func TestUnconfirmedDowngrade(t *testing.T) {
	for _, fault := range []drivertest.Fault{
		{LoseRequest: true},
		{LoseReply: true},
		{LoseRequest: true, Err: driver.ErrUnavailable},
		{Before: 4 * time.Second, Again: []time.Duration{2 * time.Minute}},
	} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.must(a.rw().Lock(e.Context()))
			a.net.Next(drivertest.Downgrade, fault)
			e.wantErr(l.Downgrade(e.Context()), holdfast.ErrUnavailable)
			time.Sleep(time.Minute)
			if e.noErr(l.Check()); l.Kind() != "read" {
				e.Errorf("%+v: the lease may still write", fault)
			}
			if e.noErr(l.Downgrade(e.Context())); !e.readable() {
				e.Errorf("%+v: the second call did not downgrade the lock", fault)
			}
			e.unlock(l)
			next := e.must(a.rw().Lock(e.Context()))
			if time.Sleep(2 * time.Minute); e.readable() {
				e.Errorf("%+v: a late request downgraded the next writer", fault)
			}
			e.unlock(next)
		})
	}
}

func TestCanceledDowngrade(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.must(a.rw().Lock(e.Context()))
		a.net.Next(drivertest.Downgrade, drivertest.Fault{LoseReply: true})
		ctx, cancel := context.WithCancel(e.Context())
		time.AfterFunc(time.Second, cancel)
		e.wantErr(l.Downgrade(ctx), context.Canceled)
		e.unlock(l)
	})
}

func TestDowngradeFindsLoss(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.must(a.rw().Lock(e.Context()))
		e.srv.Forget()
		e.wantErr(l.Downgrade(e.Context()), holdfast.ErrLost)
		e.wantErr(context.Cause(l.Context()), holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		synctest.Wait()

		write := e.must(a.rw().Lock(e.Context()))
		read := e.must(a.rw().RLock(write.Context()))
		e.srv.Forget()
		e.wantErr(write.Unlock(), holdfast.ErrLost)
		e.wantErr(read.Unlock(), holdfast.ErrLost)
	})
}
