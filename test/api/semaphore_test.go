package api

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func (c *client) semaphore(limit int) *holdfast.Semaphore { return c.Semaphore("k", limit, nil) }

func (e *env) startAcquire(s *holdfast.Semaphore, n int) call {
	return e.start(func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, n) })
}

func TestPermitsTakeOneRequestEachWay(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.noErr(a.semaphore(5).Do(e.Context(), 3, noop))
		synctest.Wait()
		if calls := a.net.Calls(); len(calls) != 2 {
			e.Errorf("got %+v, want two requests", calls)
		}
	})
}

func TestPermitsOfOneClientAreAcquiredTogether(t *testing.T) {
	inBubble(t, func(e *env) {
		a, start := e.open(nil), time.Now()
		a.net.Plan(func(c drivertest.Call) drivertest.Fault { return drivertest.Fault{After: time.Second} })
		var callers sync.WaitGroup
		leases := make([]*holdfast.Lease, 128)
		for i := range leases {
			callers.Go(func() { leases[i], _ = a.semaphore(len(leases)).Acquire(e.Context(), 1) })
		}
		callers.Wait()
		if took := time.Since(start); took != 2*time.Second {
			e.Errorf("128 calls took %v, want two round trips of 64 requests", took)
		}
		a.net.Plan(nil)
		for _, l := range leases {
			e.unlock(l)
		}
	})
}

func TestInvalidPermitsSendNoRequest(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		for _, c := range []struct {
			limit, n int
			message  string
		}{
			{0, 1, "limit 0 is out of range; use 1 to 10000"},
			{holdfast.MaxLimit + 1, 1, "limit 10001 is out of range"},
			{3, 4, "4 permits exceed the limit of 3"},
			{3, 0, "cannot acquire 0 permits at once; ask for 1 to 3"},
			{3, -1, "cannot acquire -1 permits"},
			{holdfast.MaxLimit, holdfast.MaxPermits + 1, "ask for 1 to 1000"},
		} {
			err := a.semaphore(c.limit).Do(e.Context(), c.n, noop)
			e.wantErr(err, holdfast.ErrInvalid)
			e.wantMessage(err, c.message)
		}
		if calls := a.net.Calls(); len(calls) != 0 {
			e.Errorf("got %+v, want no request", calls)
		}
		mutexOnly := e.openOn(withoutKinds{e.srv.Store()}, nil)
		e.wantMessage(mutexOnly.semaphore(1).Do(e.Context(), 1, noop), "the memory store has no semaphores")
	})
}

type withoutKinds struct{ driver.Store }

func (s withoutKinds) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Kinds = nil
	return p
}

func TestSemaphoreErrorsNameBothSides(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b, ctx := e.open(nil), e.open(nil), e.Context()
		l := e.must(a.semaphore(3).Acquire(ctx, 2))
		err := b.semaphore(5).Do(ctx, 1, noop)
		if limit, ok := errors.AsType[*holdfast.LimitError](err); !ok || limit.InUse != 3 || limit.Wanted != 5 {
			e.Errorf("got %v, want a LimitError with 3 and 5", err)
		}
		e.wantMessage(err, `lock "k": the semaphore is in use with a limit of 3, not 5`)
		e.wantMessage(b.rw().RDo(ctx, noop), "in use as a semaphore, not as a read-write lock")
		if err := b.semaphore(3).TryDo(ctx, 2, noop); err == nil || err.Error() != `lock "k": not enough free permits` {
			e.Errorf("got %v, want a lack of permits", err)
		}
		e.wantErr(l.Downgrade(ctx), holdfast.ErrInvalid)
		e.unlock(l)

		l = e.lock(a, "k", nil)
		e.wantMessage(b.semaphore(3).Do(ctx, 1, noop), "in use as a mutex, not as a semaphore")
		e.unlock(l)
	})
}

func TestNestedCallsNeverSharePermits(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		outer := e.must(a.semaphore(2).Acquire(e.Context(), 1))
		inner := e.must(a.semaphore(2).Acquire(outer.Context(), 1))
		e.wantErr(a.semaphore(2).TryDo(inner.Context(), 1, noop), holdfast.ErrHeld)
		e.unlock(inner)
		e.wantErr(a.rw().RDo(outer.Context(), noop), holdfast.ErrKind)
		e.wantErr(a.Mutex("k", &holdfast.MutexOptions{Reentrant: true}).Do(outer.Context(), noop), holdfast.ErrKind)
		e.unlock(outer)

		outer = e.lock(a, "k", nil)
		e.wantErr(a.semaphore(2).Do(outer.Context(), 1, noop), holdfast.ErrKind)
		e.unlock(outer)
	})
}

func TestCallForPermitsDoesNotWaitForItself(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		s := a.Semaphore("k", 4, &holdfast.SemaphoreOptions{Wait: time.Minute})
		outer := e.must(s.Acquire(e.Context(), 1))
		inner := e.must(s.Acquire(outer.Context(), 2))
		ctx := outer.Bind(inner.Context()) // carries outer twice
		e.wantErr(s.Do(ctx, 2, noop), holdfast.ErrDeadlock, holdfast.ErrHeld)
		e.wantErr(s.TryDo(ctx, 2, noop), holdfast.ErrDeadlock)
		e.noErr(s.Do(ctx, 1, noop))
		e.wantErr(a.semaphore(2).Do(ctx, 2, noop), holdfast.ErrKind)

		// Another holder's permits, and those of an unlocked lease, can become free.
		other := e.must(b.semaphore(4).Acquire(e.Context(), 1))
		e.unlock(outer)
		time.AfterFunc(time.Second, func() { e.unlock(other) })
		e.noErr(s.Do(inner.Context(), 2, noop))

		// So can those of a lease that the caller outlasts.
		time.AfterFunc(time.Second, func() { e.unlock(inner) })
		background, cancel := context.WithTimeout(context.WithoutCancel(inner.Context()), time.Minute)
		defer cancel()
		e.noErr(s.Do(background, 4, func(ctx context.Context, _ *holdfast.Lease) error {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			e.wantErr(s.Do(ctx, 1, noop), holdfast.ErrDeadlock)
			return nil
		}))
	})
}

func TestPermitsSurviveLostAndRepeatedRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.warmUp(a)
		a.net.Next(drivertest.Try, drivertest.Fault{LoseReply: true, Again: []time.Duration{time.Second}})
		l := e.must(a.semaphore(4).Acquire(e.Context(), 2))
		e.noErr(b.semaphore(4).TryDo(e.Context(), 2, noop))
		e.unlock(l)

		a.net.Next(drivertest.Try, drivertest.Fault{Before: time.Second})
		e.startAcquire(a.semaphore(4), 2).cancel()
		time.Sleep(2 * time.Second)
		e.noErr(b.semaphore(4).TryDo(e.Context(), 4, noop))
	})
}

func TestOperatorsSeePermits(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		revoked, kept := e.must(a.semaphore(3).Acquire(e.Context(), 2)), e.must(a.semaphore(3).Acquire(e.Context(), 1))
		waiter := e.startAcquire(b.semaphore(3), 2)
		h := e.holder(b, "k")
		if h.Kind != "permit" || h.Permits != 2 || h.Limit != 3 {
			e.Errorf("got the holder %+v, want 2 of 3 permits", h)
		}
		if ws, err := a.Waiters(e.Context(), "k"); err != nil || len(ws) != 1 || ws[0].Kind != "permit" || ws[0].Permits != 2 {
			e.Errorf("got %+v, %v; want one waiter for 2 permits", ws, err)
		}
		e.revoke(b, h, nil)
		e.wantErr(revoked.Check(), holdfast.ErrRevoked)
		e.unlock(revoked)
		e.unlock(waiter.lease())
		e.unlock(kept)
	})
}
