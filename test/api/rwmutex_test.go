package api

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func (c *client) rw() *holdfast.RWMutex { return c.RWMutex("k", nil) }

// must returns the lease of a call that has to succeed.
func (e *env) must(l *holdfast.Lease, err error) *holdfast.Lease {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
	return l
}

// readable reports whether another client can acquire "k" for reading now.
func (e *env) readable() bool { return e.open(nil).rw().TryRDo(e.Context(), noop) == nil }

// wantMessage fails the test unless err's message contains text.
func (e *env) wantMessage(err error, text string) {
	e.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		e.Errorf("error = %v, want one with %q", err, text)
	}
}

func TestReadLockTakesOneRequestEachWay(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.noErr(a.rw().RDo(e.Context(), noop))
		e.noErr(a.rw().Do(e.Context(), noop))
		synctest.Wait()
		if calls := a.net.Calls(); len(calls) != 4 {
			e.Errorf("got %+v, want four requests", calls)
		}
	})
}

func TestReadersOfOneClientAcquireTogether(t *testing.T) {
	inBubble(t, func(e *env) {
		a, start := e.open(nil), time.Now()
		a.net.Plan(func(c drivertest.Call) drivertest.Fault { return drivertest.Fault{After: time.Second} })
		var readers sync.WaitGroup
		leases := make([]*holdfast.Lease, 200)
		for i := range leases {
			readers.Go(func() { leases[i], _ = a.rw().RLock(e.Context()) })
		}
		readers.Wait()
		if took := time.Since(start); took != 4*time.Second {
			e.Errorf("200 readers took %v, want four round trips of 64 requests", took)
		}
		a.net.Plan(nil)
		for _, l := range leases {
			e.unlock(l)
		}
		synctest.Wait() // An acquisition removes its queue after it has woken the last reader.
		if n := queuesOf(a.Client); n != 0 {
			e.Errorf("%d queues remain", n)
		}
	})
}

func TestWaitingWriterHoldsBackReaders(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		for _, write := range []func(context.Context) (*holdfast.Lease, error){b.rw().Lock, a.rw().Lock, b.Mutex("k", nil).Lock} {
			first := e.must(a.rw().RLock(e.Context()))
			writer := e.start(write)
			_, err := a.rw().TryRLock(e.Context())
			if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || !held.WriterWaiting || held.Kind != "read" {
				e.Fatalf("TryRLock behind a writer returned %#v", err)
			}
			e.wantMessage(err, "a writer is waiting")
			readers := []call{e.start(a.rw().RLock), e.start(b.rw().RLock), e.start(a.rw().RLock)}
			time.Sleep(5 * time.Minute)
			e.unlock(first)
			e.unlock(writer.lease())
			for _, l := range []*holdfast.Lease{readers[0].lease(), readers[1].lease(), readers[2].lease()} {
				e.unlock(l)
			}
		}
	})
}

func TestHeldErrorNamesReadersAndWriters(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.noErr(a.rw().RDo(e.Context(), func(context.Context, *holdfast.Lease) error {
			e.wantMessage(b.rw().TryDo(e.Context(), noop), `lock "k": held by reader `+a.ID()[:8])
			return nil
		}))
		e.noErr(a.rw().Do(e.Context(), func(context.Context, *holdfast.Lease) error {
			err := b.RWMutex("k", &holdfast.RWMutexOptions{Wait: time.Second}).RDo(e.Context(), noop)
			e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
			e.wantMessage(err, `lock "k": held by writer `+a.ID()[:8])
			return nil
		}))
	})
}

func TestUpgradeIsDeadlock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		rw := a.RWMutex("k", &holdfast.RWMutexOptions{Reentrant: true})
		refuse := func(ctx context.Context, _ *holdfast.Lease) error {
			for _, err := range []error{rw.Do(ctx, noop), rw.TryDo(ctx, noop), a.Mutex("k", &holdfast.MutexOptions{Reentrant: true}).Do(ctx, noop)} {
				e.wantErr(err, holdfast.ErrDeadlock, holdfast.ErrHeld)
				e.wantMessage(err, "cannot be upgraded")
			}
			return nil
		}
		e.noErr(rw.RDo(e.Context(), refuse))
		e.noErr(rw.Do(e.Context(), func(ctx context.Context, l *holdfast.Lease) error {
			e.wantMessage(a.rw().Do(ctx, noop), "set Reentrant")
			e.noErr(rw.RDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error { return rw.Do(ctx, noop) }))
			e.noErr(l.Downgrade(ctx))
			return refuse(ctx, l)
		}))
	})
}

func TestNestedReaderPassesWaitingWriter(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		outer := e.must(a.rw().RLock(e.Context()))
		writer := e.start(b.rw().Lock)
		inner := e.must(a.RWMutex("k", &holdfast.RWMutexOptions{MaxHold: time.Minute}).TryRLock(outer.Context()))
		e.unlock(outer)
		if e.noErr(inner.Check()); len(writer.result) > 0 || inner.Token() != outer.Token() {
			e.Error("the nested reader does not keep the outer hold")
		}
		e.unlock(inner)
		e.unlock(writer.lease())
	})
}

func TestRWMutexNeedsSupport(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(withProfile{e.srv.Store(), func(p *driver.Profile) { p.Kinds, p.KindHint = nil, "try this" }}, nil)
		for _, err := range []error{a.rw().Do(e.Context(), noop), a.rw().RDo(e.Context(), noop)} {
			e.wantErr(err, holdfast.ErrInvalid)
			e.wantMessage(err, "the memory store has no read-write locks; try this")
		}
	})
}

func TestWaitersAreListedInOrder(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(&holdfast.Options{Label: "a"}), e.open(&holdfast.Options{Label: "b"})
		l, start := e.must(a.rw().RLock(e.Context())), time.Now()
		calls := []call{e.start(b.rw().Lock), e.start(a.rw().RLock), e.startCall(b, nil)}
		time.Sleep(time.Minute)
		waiters, err := a.Waiters(e.Context(), "k")
		e.noErr(err)
		var got []string
		for _, w := range waiters {
			if got = append(got, w.Label+" "+w.Kind); !w.Since.Equal(start) || len(w.Owner) != 8 {
				e.Errorf("got %+v", w)
			}
		}
		if got, want := strings.Join(got, ", "), "b write, a read, b mutex"; got != want {
			e.Errorf("got %q, want %q", got, want)
		}
		e.unlock(l)
		e.wantGrants(calls, 0, len(calls))
	})
}
