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
	"github.com/holdfast-go/holdfast/internal/admin"
)

// holder returns the holder of name or fails the test.
func (e *env) holder(c *client, name string) holdfast.Holder {
	e.Helper()
	h, err := c.Holder(e.Context(), name)
	if err != nil {
		e.Fatal(err)
	}
	return h
}

// revoke revokes h or fails the test.
func (e *env) revoke(c *client, h holdfast.Holder, o *holdfast.RevokeOptions) {
	e.Helper()
	if err := c.Revoke(e.Context(), h, o); err != nil {
		e.Fatal(err)
	}
}

var revokeNow = &holdfast.RevokeOptions{Now: true}

// Revoke notifies the holder immediately. The lock stays held until the holder
// releases it.
func TestRevoke(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		e.revoke(b, e.holder(b, "k"), nil)
		synctest.Wait()
		if cause := context.Cause(l.Context()); !errors.Is(cause, holdfast.ErrRevoked) {
			t.Errorf("the lease ended with %v, want ErrRevoked", cause)
		}
		if e.free("k") {
			t.Error("lock is free before the holder has unlocked it")
		}
		if h := e.holder(b, "k"); !h.Revoked || h.Token != l.Token() {
			t.Errorf("Holder = %+v, want the revoked hold", h)
		}
		e.unlock(l)
		if !e.free("k") {
			t.Error("lock is still held after the holder has unlocked it")
		}
	})
}

// An unreachable holder's lease ends at its deadline, before the lock becomes free.
func TestRevokeUnreachableHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", nil)
		a.net.Partition(nil)
		e.revoke(b, e.holder(b, "k"), nil)
		e.sleepTo(start, 29*time.Second)
		if l.Context().Err() == nil {
			t.Error("lease is still valid after its deadline")
		}
		if e.free("k") {
			t.Error("lock is free before its TTL")
		}
		e.sleepTo(start, 30*time.Second)
		if !e.free("k") {
			t.Error("lock is still held after its TTL")
		}
	})
}

// RevokeOptions.Now frees the lock immediately, even if it is already revoked or in
// its minimum hold.
func TestRevokeNow(t *testing.T) {
	for name, before := range map[string]func(e *env, l *holdfast.Lease, b *client){
		"held":    func(*env, *holdfast.Lease, *client) {},
		"revoked": func(e *env, _ *holdfast.Lease, b *client) { e.revoke(b, e.holder(b, "k"), nil) },
		"minimum hold": func(e *env, l *holdfast.Lease, b *client) {
			e.unlock(l)
			e.revoke(b, e.holder(b, "k"), nil)
			if e.free("k") {
				t.Error("Revoke without Now ended the minimum hold")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.open(nil), e.open(nil)
				l := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: time.Minute})
				before(e, l, b)
				e.revoke(b, e.holder(b, "k"), revokeNow)
				synctest.Wait()
				if l.Context().Err() == nil {
					t.Error("lease is still valid after Revoke")
				}
				if !e.free("k") {
					t.Error("lock is still held")
				}
			})
		})
	}
}

// Revoking a hold again succeeds without a second Break request.
func TestRevokeTwice(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		h := e.holder(b, "k")
		e.revoke(b, h, nil)
		e.revoke(b, h, nil)
		if n := len(b.calls(drivertest.Break)); n != 1 {
			t.Errorf("got %d Break requests, want 1", n)
		}
		e.unlock(l)
	})
}

// Revoke affects only the given hold, no matter when the holder changes.
func TestRevokeOnlyGivenHold(t *testing.T) {
	for name, c := range map[string]struct {
		next bool // another client acquires the lock
		late bool // the change happens between Inspect and Break
	}{
		"released before Inspect":   {},
		"new holder before Inspect": {next: true},
		"released after Inspect":    {late: true},
		"new holder after Inspect":  {next: true, late: true},
	} {
		for _, o := range []*holdfast.RevokeOptions{nil, revokeNow} {
			t.Run(fmt.Sprint(name, o), func(t *testing.T) {
				inBubble(t, func(e *env) {
					a, b, op := e.open(nil), e.open(&holdfast.Options{Label: "the next"}), e.open(nil)
					l := e.lock(a, "k", nil)
					h := e.holder(op, "k")
					var next *holdfast.Lease
					change := func() {
						e.unlock(l)
						if c.next {
							next = e.lock(b, "k", nil)
						}
					}
					if c.late {
						op.net.Next(drivertest.Break, drivertest.Fault{Before: time.Second})
						time.AfterFunc(time.Second/2, change)
					} else {
						change()
					}
					err := op.Revoke(e.Context(), h, o)
					synctest.Wait() // wait for change to return
					e.wantErr(err, holdfast.ErrNotHeld)
					want := "nobody holds it"
					if c.next {
						want = fmt.Sprintf(`("the next") holds it, with token %d`, next.Token())
					}
					if err == nil || !strings.Contains(err.Error(), want) {
						t.Errorf("error %v does not contain %q", err, want)
					}
					if n := len(op.calls(drivertest.Break)); c.late != (n == 1) {
						t.Errorf("unexpected number of Break requests: %d", n)
					}
					if c.next {
						if err := next.Check(); err != nil {
							t.Errorf("the next holder's lease: %v", err)
						}
						e.unlock(next)
					}
				})
			})
		}
	}
}

// Revoke compares both the owner and the token, because either can repeat in a store
// that does not issue its own tokens.
func TestRevokeCompares(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		h := e.holder(b, "k")
		h.Token++
		e.wantErr(b.Revoke(e.Context(), h, revokeNow), holdfast.ErrNotHeld)
		h = e.holder(b, "k")
		h.Fingerprint = strings.Repeat("0", len(h.Fingerprint))
		e.wantErr(b.Revoke(e.Context(), h, revokeNow), holdfast.ErrNotHeld)
		if err := l.Check(); err != nil {
			t.Error(err)
		}
		e.unlock(l)
	})
}

// goneStore is a store whose Break returns ErrGone, as the driver contract allows if
// another operator revoked the hold first. If skipBreak is set, the hold is not
// revoked.
type goneStore struct {
	*drivertest.Faulty
	skipBreak bool
}

func (s goneStore) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	if !s.skipBreak {
		if err := s.Faulty.Break(ctx, name, owner, token, now); err != nil {
			return err
		}
	}
	return driver.ErrGone
}

// If Break returns ErrGone, Revoke succeeds only if another operator has revoked the
// hold.
func TestRevokeConcurrently(t *testing.T) {
	for _, skipBreak := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lock(a, "k", nil)
			op, err := holdfast.New(goneStore{drivertest.NewFaulty(e.srv.Store()), skipBreak}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer op.Close(context.Background())
			err = op.Revoke(e.Context(), e.holder(a, "k"), nil)
			if want := map[bool]error{true: holdfast.ErrNotHeld}[skipBreak]; !errors.Is(err, want) {
				t.Errorf("skipBreak = %v: Revoke = %v, want %v", skipBreak, err, want)
			}
			e.unlock(l)
		})
	}
}

// Revoke returns store errors with the operation and the lock name.
func TestRevokeErrors(t *testing.T) {
	for _, c := range []struct{ storeErr, is error }{
		{driver.ErrKind, holdfast.ErrKind},
		{driver.ErrCorrupt, holdfast.ErrCorrupt},
		{driver.ErrRefused, holdfast.ErrRefused},
		{driver.ErrUnavailable, holdfast.ErrUnavailable},
		{driver.ErrUnknown, holdfast.ErrUnavailable},
	} {
		for _, m := range []drivertest.Method{drivertest.Inspect, drivertest.Break} {
			t.Run(fmt.Sprint(c.storeErr, m), func(t *testing.T) {
				inBubble(t, func(e *env) {
					a, b := e.open(nil), e.open(nil)
					l := e.lock(a, "k", nil)
					h := e.holder(b, "k")
					b.net.Next(m, drivertest.Fault{LoseRequest: true, Err: c.storeErr})
					err := b.Revoke(e.Context(), h, nil)
					e.wantErr(err, c.is)
					if err != nil && !strings.HasPrefix(err.Error(), `revoke "k": `) {
						t.Errorf("%q does not name the lock", err)
					}
					e.unlock(l)
				})
			})
		}
	}
}

func TestRevokeAll(t *testing.T) {
	inBubble(t, func(e *env) {
		a, operator := e.open(nil), e.open(nil)
		var readers []*holdfast.Lease
		for range 4 {
			readers = append(readers, e.must(a.rw().RLock(e.Context())))
		}
		holders, err := operator.HoldersOf(e.Context(), "k")
		e.noErr(err)
		e.unlock(readers[0])
		later := e.must(a.rw().RLock(e.Context()))
		defer e.unlock(later)

		operator.net.Forget()
		gone, down := drivertest.Fault{LoseRequest: true, Err: driver.ErrGone}, drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable}
		operator.net.Next(drivertest.Break, gone, drivertest.Fault{}, down)
		revoked, err := admin.Of(operator.Client).RevokeAll(e.Context(), holders, nil)
		if e.wantErr(err, holdfast.ErrUnavailable); len(revoked) != 1 || revoked[0] != holders[2] {
			e.Errorf("revoked %+v, want the third reader", revoked)
		}
		if revoked, err = admin.Of(operator.Client).RevokeAll(e.Context(), holders, nil); err != nil || len(revoked) != 3 {
			e.Errorf("the second call revoked %+v, %v; want three readers", revoked, err)
		}
		if n := len(operator.calls(drivertest.Inspect)); n != 2 {
			e.Errorf("two calls looked the lock up %d times", n)
		}
		e.noErr(later.Check())
		for _, l := range readers[1:] {
			e.wantErr(l.Check(), holdfast.ErrRevoked)
			e.unlock(l)
		}
	})
}
