package engine_test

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
)

// holder returns who holds name, which somebody does.
func (w *world) holder(c *client, name string) holdfast.Holder {
	w.Helper()
	h, err := c.Holder(w.Context(), name)
	if err != nil {
		w.Fatal(err)
	}
	return h
}

// revokes takes the lock from h.
func (w *world) revokes(c *client, h holdfast.Holder, o *holdfast.RevokeOptions) {
	w.Helper()
	if err := c.Revoke(w.Context(), h, o); err != nil {
		w.Fatal(err)
	}
}

var now = &holdfast.RevokeOptions{Now: true}

// The holder is told at once, and others enter when it has unlocked.
func TestRevoke(t *testing.T) {
	inBubble(t, func(w *world) {
		a, b := w.open(nil), w.open(nil)
		l := w.lock(a, "k", nil)
		w.revokes(b, w.holder(b, "k"), nil)
		synctest.Wait()
		if cause := context.Cause(l.Context()); !errors.Is(cause, holdfast.ErrRevoked) {
			t.Errorf("the lease ended with %v, want ErrRevoked", cause)
		}
		if w.free("k") {
			t.Error("the name is free before the holder has unlocked it")
		}
		if h := w.holder(b, "k"); !h.Revoked || h.Token != l.Token() {
			t.Errorf("%+v", h)
		}
		w.unlock(l)
		if !w.free("k") {
			t.Error("the name is taken after the holder has unlocked it")
		}
	})
}

// A holder that nothing reaches ends by its own clock, before the name is free.
func TestRevokeUnreachableHolder(t *testing.T) {
	inBubble(t, func(w *world) {
		a, b := w.open(nil), w.open(nil)
		start := time.Now()
		l := w.lock(a, "k", nil)
		a.net.Partition(nil)
		w.revokes(b, w.holder(b, "k"), nil)
		w.sleepTo(start, 29*time.Second)
		if l.Context().Err() == nil {
			t.Error("the lease goes on past its deadline")
		}
		if w.free("k") {
			t.Error("the name is free before its TTL")
		}
		w.sleepTo(start, 30*time.Second)
		if !w.free("k") {
			t.Error("the name is taken after its TTL")
		}
	})
}

// Now frees the name at once, of a revoked or a resting hold too.
func TestRevokeNow(t *testing.T) {
	for name, before := range map[string]func(w *world, l *holdfast.Lease, b *client){
		"held":    func(*world, *holdfast.Lease, *client) {},
		"revoked": func(w *world, _ *holdfast.Lease, b *client) { w.revokes(b, w.holder(b, "k"), nil) },
		"resting": func(w *world, l *holdfast.Lease, b *client) {
			w.unlock(l)
			w.revokes(b, w.holder(b, "k"), nil)
			if w.free("k") {
				t.Error("a resting name was freed without Now")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *world) {
				a, b := w.open(nil), w.open(nil)
				l := w.lock(a, "k", &holdfast.MutexOptions{AtLeast: time.Minute})
				before(w, l, b)
				w.revokes(b, w.holder(b, "k"), now)
				synctest.Wait()
				if l.Context().Err() == nil {
					t.Error("the lease goes on")
				}
				if !w.free("k") {
					t.Error("the name is still taken")
				}
			})
		})
	}
}

// What has been revoked already needs nothing more.
func TestRevokeTwice(t *testing.T) {
	inBubble(t, func(w *world) {
		a, b := w.open(nil), w.open(nil)
		l := w.lock(a, "k", nil)
		h := w.holder(b, "k")
		w.revokes(b, h, nil)
		w.revokes(b, h, nil)
		if n := len(b.calls(drivertest.Break)); n != 1 {
			t.Errorf("%d requests to take it away, want 1", n)
		}
		w.unlock(l)
	})
}

// Only the hold that the operator saw is taken, whenever the holder changes.
func TestRevokeTakesWhatWasShown(t *testing.T) {
	for name, c := range map[string]struct {
		next bool // another holds it meanwhile
		late bool // between the look at the store and the taking
	}{
		"free before the look":    {},
		"another before the look": {next: true},
		"free after the look":     {late: true},
		"another after the look":  {next: true, late: true},
	} {
		for _, o := range []*holdfast.RevokeOptions{nil, now} {
			t.Run(fmt.Sprint(name, o), func(t *testing.T) {
				inBubble(t, func(w *world) {
					a, b, op := w.open(nil), w.open(&holdfast.Options{Label: "the next"}), w.open(nil)
					l := w.lock(a, "k", nil)
					h := w.holder(op, "k")
					var next *holdfast.Lease
					change := func() {
						w.unlock(l)
						if c.next {
							next = w.lock(b, "k", nil)
						}
					}
					if c.late {
						op.net.Next(drivertest.Break, drivertest.Fault{Before: time.Second})
						time.AfterFunc(time.Second/2, change)
					} else {
						change()
					}
					err := op.Revoke(w.Context(), h, o)
					synctest.Wait() // the change is over as well
					w.is(err, holdfast.ErrNotHeld)
					want := "nobody holds it"
					if c.next {
						want = fmt.Sprintf(`("the next") holds it, with token %d`, next.Token())
					}
					if err == nil || !strings.Contains(err.Error(), want) {
						t.Errorf("error %v does not say %q", err, want)
					}
					if n := len(op.calls(drivertest.Break)); c.late != (n == 1) {
						t.Errorf("%d requests to take it away", n)
					}
					if c.next {
						if err := next.Check(); err != nil {
							t.Errorf("the next holder's lease: %v", err)
						}
						w.unlock(next)
					}
				})
			})
		}
	}
}

// A hold is its owner and its token: not one of them alone, which stores without
// tokens of their own repeat.
func TestRevokeCompares(t *testing.T) {
	inBubble(t, func(w *world) {
		a, b := w.open(nil), w.open(nil)
		l := w.lock(a, "k", nil)
		h := w.holder(b, "k")
		h.Token++
		w.is(b.Revoke(w.Context(), h, now), holdfast.ErrNotHeld)
		h = w.holder(b, "k")
		h.Fingerprint = strings.Repeat("0", len(h.Fingerprint))
		w.is(b.Revoke(w.Context(), h, now), holdfast.ErrNotHeld)
		if err := l.Check(); err != nil {
			t.Error(err)
		}
		w.unlock(l)
	})
}

// evasive is a store that says of what it broke that it is gone, as the contract
// allows of what another operator has broken; or it says so and does nothing.
type evasive struct {
	*drivertest.Faulty
	idle bool
}

func (e evasive) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	if !e.idle {
		if err := e.Faulty.Break(ctx, name, owner, token, now); err != nil {
			return err
		}
	}
	return driver.ErrGone
}

// Two operators at once both succeed; a hold that goes on was not taken.
func TestRevokeBehindAnother(t *testing.T) {
	for _, idle := range []bool{false, true} {
		inBubble(t, func(w *world) {
			a := w.open(nil)
			l := w.lock(a, "k", nil)
			op, err := holdfast.New(evasive{drivertest.NewFaulty(w.srv.Store()), idle}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer op.Close(context.Background())
			err = op.Revoke(w.Context(), w.holder(a, "k"), nil)
			if want := map[bool]error{true: holdfast.ErrNotHeld}[idle]; !errors.Is(err, want) {
				t.Errorf("idle %v: %v, want %v", idle, err, want)
			}
			w.unlock(l)
		})
	}
}

// A store that shows or takes away nothing says so.
func TestRevokeUnsupported(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		l := w.lock(a, "k", nil)
		c, err := holdfast.New(struct{ driver.Store }{w.srv.Store()}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(context.Background())
		_, all := c.Holders(w.Context())
		_, of := c.HoldersOf(w.Context(), "k")
		for want, err := range map[string]error{
			"list the holders: store refused: this store cannot show": all,
			`look up "k": store refused: this store cannot show`:      of,
			`revoke "k": store refused: this store cannot revoke`:           c.Revoke(w.Context(), w.holder(a, "k"), nil),
		} {
			w.is(err, holdfast.ErrRefused)
			if err != nil && !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%q does not start with %q", err, want)
			}
		}
		w.unlock(l)
	})
}

// What the store answers comes through, with the name and what to do.
func TestRevokeErrors(t *testing.T) {
	for _, c := range []struct{ says, is error }{
		{driver.ErrKind, holdfast.ErrKind},
		{driver.ErrCorrupt, holdfast.ErrCorrupt},
		{driver.ErrRefused, holdfast.ErrRefused},
		{driver.ErrUnavailable, holdfast.ErrUnavailable},
		{driver.ErrUnknown, holdfast.ErrUnavailable},
	} {
		for _, m := range []drivertest.Method{drivertest.Inspect, drivertest.Break} {
			t.Run(fmt.Sprint(c.says, m), func(t *testing.T) {
				inBubble(t, func(w *world) {
					a, b := w.open(nil), w.open(nil)
					l := w.lock(a, "k", nil)
					h := w.holder(b, "k")
					b.net.Next(m, drivertest.Fault{LoseRequest: true, Err: c.says})
					err := b.Revoke(w.Context(), h, nil)
					w.is(err, c.is)
					if err != nil && !strings.HasPrefix(err.Error(), `revoke "k": `) {
						t.Errorf("%q does not name the lock", err)
					}
					w.unlock(l)
				})
			})
		}
	}
}
