package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"pgregory.net/rapid"
)

func (e *env) detach(l *holdfast.Lease) holdfast.Handle {
	e.Helper()
	h, err := l.Detach(e.Context())
	if err != nil {
		e.Fatalf("detach: %v", err)
	}
	return h
}

type transferStep struct {
	Op   string
	Pick int
}

// transferModel has the lock's one valid lease or handle, and all handles so far.
type transferModel struct {
	*env
	lease   *holdfast.Lease
	valid   holdfast.Handle
	expiry  time.Time
	token   int64
	handles []holdfast.Handle
}

// Only the latest handle works, until it is adopted, released or expires. Requests are repeated.
func TestTransfersMatchModel(t *testing.T) {
	steps := rapid.Custom(func(t *rapid.T) transferStep {
		ops := []string{"lock", "detach", "detach", "adopt", "renew", "release", "unlock", "sleep"}
		return transferStep{rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 5).Draw(t, "pick")}
	})
	checkSteps(t, rapid.SliceOfN(steps, 10, 60), func(e *env, all []transferStep) (violation error) {
		m, clients := &transferModel{env: e}, []*client{e.open(nil), e.open(nil)}
		for i := 0; i < len(all) && violation == nil; i++ {
			c := clients[all[i].Pick%2]
			c.net.Next(drivertest.Transfer, drivertest.Fault{Again: []time.Duration{time.Nanosecond}})
			if err := m.apply(c, all[i]); err != nil || e.free("k") != (m.lease == nil && m.valid == "") {
				violation = fmt.Errorf("step %d: %v; the model has the lease %v and the handle %q", i, err, m.lease.Token(), m.valid)
			}
		}
		_ = m.lease.Unlock()
		return violation
	})
}

func (m *transferModel) apply(c *client, s transferStep) (err error) {
	ctx := m.Context()
	switch s.Op {
	case "lock":
		l, err := c.Mutex("k", nil).TryLock(ctx)
		if err == nil {
			m.lease, m.token = l, l.Token()
		}
	case "detach":
		if m.lease != nil {
			m.valid, m.expiry = m.detach(m.lease), time.Now().Add(30*time.Second)
			m.lease, m.handles = nil, append(m.handles, m.valid)
		}
	case "unlock":
		if m.lease != nil {
			m.lease, err = nil, m.lease.Unlock()
		}
	case "sleep":
		if time.Sleep(time.Duration(s.Pick) * 7 * time.Second); time.Now().After(m.expiry) {
			m.valid = ""
		}
	default:
		if len(m.handles) > 0 {
			err = m.useHandle(c, s.Op, m.handles[max(0, len(m.handles)-1-s.Pick/4)])
		}
	}
	return err
}

func (m *transferModel) useHandle(c *client, op string, h holdfast.Handle) (err error) {
	var l *holdfast.Lease
	switch op {
	case "adopt":
		l, err = c.Adopt(m.Context(), h, nil)
	case "renew":
		_, err = c.Renew(m.Context(), h, 0)
	case "release":
		err = c.Release(m.Context(), h)
	}
	switch {
	case h != m.valid && errors.Is(err, holdfast.ErrLost):
		return nil
	case h != m.valid || err != nil || h.Token() != m.token || l != nil && l.Token() != m.token:
		return fmt.Errorf("%s of a handle (valid: %v) returned token %d, %v; the token is %d", op, h == m.valid, l.Token(), err, m.token)
	case op == "renew":
		m.expiry = time.Now().Add(30 * time.Second)
	default:
		m.lease, m.valid = l, ""
	}
	return nil
}

func TestDetachEndsTheLeaseAndKeepsTheLock(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		l := e.lock(c, "k é", &holdfast.MutexOptions{TTL: time.Hour})
		ctx := l.Context()
		time.Sleep(10 * time.Minute)
		h := e.detach(l)
		e.wantErr(context.Cause(ctx), holdfast.ErrNotHeld)
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.wantErr(errorOf(l.Detach(e.Context())), holdfast.ErrNotHeld)
		e.noErr(c.Close(e.Context()))
		time.Sleep(59 * time.Minute)
		other := e.open(nil)
		if holder, err := other.Holder(e.Context(), h.Name()); !holder.Detached || holder.Token != h.Token() {
			e.Fatalf("the holder is %+v, %v", holder, err)
		}
		adopted, err := other.Adopt(e.Context(), h+"\n", nil)
		time.Sleep(3 * time.Hour)
		e.noErr(errors.Join(err, adopted.Unlock()))
		if n := len(c.events.of(holdfast.Lost)) + len(other.events.of(holdfast.Lost)); n > 0 || len(other.events.of(holdfast.Acquired)) != 1 {
			e.Errorf("the observers got %+v and %+v", c.events.all, other.events.all)
		}
	})
}

// The lease's token is not the last of its block, and the client's other callers must wait.
func TestDetachAfterLocalHandoff(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		first, leases := e.lock(e.open(nil), "k", nil), make(chan *holdfast.Lease, 3)
		for range cap(leases) {
			go func() { leases <- e.lock(c, "k", nil) }()
		}
		synctest.Wait()
		e.unlock(first)
		e.unlock(<-leases)
		l := <-leases
		h := e.detach(l)
		time.Sleep(time.Second)
		holder, _ := c.Holder(e.Context(), "k")
		adopted, err := e.open(nil).Adopt(e.Context(), h, nil)
		if err != nil || adopted.Token() != l.Token() || holder.Token <= l.Token() || len(leases) > 0 {
			e.Fatalf("adopted token %d (%v) from token %d of a block up to %d", adopted.Token(), err, l.Token(), holder.Token)
		}
		e.unlock(adopted)
		e.unlock(<-leases)
	})
}

func TestTransferAfterLostReply(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		c.net.Next(drivertest.Transfer, drivertest.Fault{LoseReply: true}, drivertest.Fault{}, drivertest.Fault{LoseReply: true})
		l, err := c.Adopt(e.Context(), e.detach(e.lock(c, "k", nil)), nil)
		e.noErr(err)
		h := e.detach(l)
		c.net.Next(drivertest.Release, drivertest.Fault{LoseReply: true})
		if e.wantErr(c.Release(e.Context(), h), holdfast.ErrUnknown); !e.free("k") {
			e.Error("the lock is still held")
		}
	})
}

// Adopt and Release keep the token, so an unchanged token does not show who ended the hold.
func TestResentReleaseOfAUsedHandle(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		adopted, released := e.detach(e.lock(a, "adopted", nil)), e.detach(e.lock(a, "released", nil))
		l, err := b.Adopt(e.Context(), adopted, nil)
		e.noErr(err)
		e.noErr(b.Release(e.Context(), released))
		for _, h := range []holdfast.Handle{adopted, released} {
			a.net.Next(drivertest.Release, lostReply())
			e.wantErr(a.Release(e.Context(), h), holdfast.ErrUnknown)
		}
		e.unlock(l)
	})
}

func TestReplyAfterTheTTLConfirmsNoHandle(t *testing.T) {
	inBubble(t, func(e *env) {
		c, short := e.open(nil), &holdfast.MutexOptions{TTL: time.Second}
		late := drivertest.Fault{After: 2 * time.Second}
		h := e.detach(e.lock(c, "renewed", short))
		c.net.Next(drivertest.Renew, late)
		e.wantErr(errorOf(c.Renew(e.Context(), h, 0)), holdfast.ErrLost)

		c.net.Next(drivertest.Transfer, late)
		e.wantErr(errorOf(e.lock(c, "detached", short).Detach(e.Context())), holdfast.ErrUnavailable)
	})
}

// Nobody has a handle after a failed call, so the lock must not stay held for its TTL.
func TestFailedTransferReleasesTheLock(t *testing.T) {
	for _, fault := range []drivertest.Fault{{LoseReply: true}, {LoseRequest: true}, {Before: 2 * time.Second}} {
		inBubble(t, func(e *env) {
			c, opts := e.open(nil), &holdfast.MutexOptions{TTL: time.Hour}
			h := e.detach(e.lock(c, "adopted", opts))
			c.net.Next(drivertest.Transfer, fault, fault)
			for _, call := range []func(context.Context) error{
				func(ctx context.Context) error { return errorOf(e.lock(c, "detached", opts).Detach(ctx)) },
				func(ctx context.Context) error { return errorOf(c.Adopt(ctx, h, nil)) },
			} {
				ctx, cancel := context.WithTimeout(e.Context(), time.Second)
				e.wantErr(call(ctx), context.DeadlineExceeded)
				cancel()
			}
			time.Sleep(10 * time.Second)
			if stillDetached := fault.LoseRequest; !e.free("detached") || e.free("adopted") == stillDetached {
				e.Errorf("with %+v, the locks are free: %v, %v", fault, e.free("detached"), e.free("adopted"))
			}
		})
	}
}

func TestDetachRefusals(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		reader, _ := c.RWMutex("read", nil).RLock(e.Context())
		outer := e.lock(c, "nested", nil)
		inner, _ := c.Mutex("nested", &holdfast.MutexOptions{Reentrant: true}).Lock(outer.Context())
		for _, l := range []*holdfast.Lease{reader, inner, e.lock(c, "rest", &holdfast.MutexOptions{AtLeast: time.Minute})} {
			e.wantErr(errorOf(l.Detach(e.Context())), holdfast.ErrInvalid)
			e.unlock(l)
		}
		e.wantErr(errorOf(inner.Detach(e.Context())), holdfast.ErrNotHeld)
		h := e.detach(outer)

		holder, _ := c.Holder(e.Context(), "nested")
		e.noErr(c.Revoke(e.Context(), holder, nil))
		e.wantErr(errorOf(c.Adopt(e.Context(), h, nil)), holdfast.ErrRevoked)
		e.wantErr(errorOf(c.Renew(e.Context(), h, 0)), holdfast.ErrRevoked)
		e.noErr(c.Release(e.Context(), h))

		for _, bad := range []holdfast.Handle{"", "hf1_", h[:len(h)-2], h[1:], h[:20] + "AAAA" + h[24:], h + holdfast.Handle(strings.Repeat("A", 4000))} {
			err := c.Release(e.Context(), bad)
			if e.wantErr(err, holdfast.ErrInvalid); strings.Contains(err.Error(), "hf1_") || bad.Name() != "" {
				e.Errorf("the handle %q has the name %q and the error %q", bad, bad.Name(), err)
			}
		}
	})
}

// Users store handles, so their format must not change.
func TestHandleFormat(t *testing.T) {
	const h holdfast.Handle = "hf1_NDEgNTAgNjAwMDAwMDAwMDAwIDBmOGZhZDViLWQ5Y2ItNDY5Zi1hMTY1LTcwODY3NzI4OTUwZTo3CmRlcGxveSBwcm9kOvFrVw"
	inBubble(t, func(e *env) {
		c := e.open(nil)
		e.wantErr(errorOf(c.Renew(e.Context(), h, 0)), holdfast.ErrLost)
		want := driver.Hold{Name: "deploy prod", Kind: driver.Mutex, Owner: "0f8fad5b-d9cb-469f-a165-70867728950e:7", Token: 50, TTL: 10 * time.Minute}
		if got := c.calls(drivertest.Renew)[0].Hold; got != want || h.Token() != 41 {
			e.Errorf("the handle has token %d and the hold %+v", h.Token(), got)
		}
	})
}

func TestDetachWithTheLeasesOwnContext(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		var h holdfast.Handle
		e.noErr(c.Do(e.Context(), "k", func(ctx context.Context, l *holdfast.Lease) (err error) {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			h, err = l.Detach(ctx)
			return err
		}))
		l, err := c.Adopt(e.Context(), h, nil)
		e.noErr(err)
		h, err = l.Detach(l.Context())
		e.noErr(errors.Join(err, c.Release(e.Context(), h)))
	})
}

func TestOnlyAMutexCanBeDetached(t *testing.T) {
	inBubble(t, func(e *env) {
		c, ctx := e.open(nil), e.Context()
		detach := func(ctx context.Context, l *holdfast.Lease) error { return errorOf(l.Detach(ctx)) }
		for _, err := range []error{
			c.Election("election", nil).Do(ctx, "", detach), errorOf(c.Once("once", time.Hour, nil).Do(ctx, detach)),
			c.Multi([]string{"a"}, nil).Do(ctx, func(ctx context.Context, l *holdfast.MultiLease) error { return detach(ctx, l.Lease("a")) }),
		} {
			e.wantErr(err, holdfast.ErrInvalid)
		}
	})
}
