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
)

// sentinels lists the errors that callers can match with errors.Is.
var sentinels = map[string]error{
	"ErrHeld": holdfast.ErrHeld, "ErrTooManyWaiters": holdfast.ErrTooManyWaiters, "ErrLost": holdfast.ErrLost,
	"ErrMaxHold": holdfast.ErrMaxHold, "ErrRevoked": holdfast.ErrRevoked, "ErrNotHeld": holdfast.ErrNotHeld,
	"ErrDeadlock": holdfast.ErrDeadlock, "ErrKind": holdfast.ErrKind, "ErrUnavailable": holdfast.ErrUnavailable,
	"ErrRefused": holdfast.ErrRefused, "ErrNoQuorum": holdfast.ErrNoQuorum, "ErrNotReplicated": holdfast.ErrNotReplicated,
	"ErrUnknown": holdfast.ErrUnknown, "ErrCorrupt": holdfast.ErrCorrupt, "ErrInvalid": holdfast.ErrInvalid,
	"ErrClosed": holdfast.ErrClosed, "Canceled": context.Canceled, "DeadlineExceeded": context.DeadlineExceeded,
}

func TestSentinelsDiffer(t *testing.T) {
	for a, x := range sentinels {
		for b, y := range sentinels {
			if a != b && errors.Is(x, y) {
				t.Errorf("%s matches %s", a, b)
			}
		}
	}
}

// Each failure matches exactly the expected sentinels. Its message names the lock
// and gives the expected cause or remedy.
func TestErrors(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(e *env, a, b *client) error
		is   []string
		text []string // expected substrings, in addition to the lock name
	}{
		{"held", func(e *env, a, b *client) error {
			e.lock(b, "k", nil)
			return a.Mutex("k", nil).TryDo(e.Context(), noop)
		}, []string{"ErrHeld"}, []string{"held by ", "for up to 30s"}},
		{"wait timed out", func(e *env, a, b *client) error {
			e.lock(b, "k", nil)
			return a.Mutex("k", &holdfast.MutexOptions{Wait: time.Second}).Do(e.Context(), noop)
		}, []string{"ErrHeld", "DeadlineExceeded"}, []string{"held by ", "waited 1s"}},
		{"canceled", func(e *env, a, b *client) error {
			e.lock(b, "k", nil)
			ctx, cancel := context.WithCancel(e.Context())
			time.AfterFunc(time.Second, cancel)
			return a.Mutex("k", nil).Do(ctx, noop)
		}, []string{"ErrHeld", "Canceled"}, []string{"held by ", "waited 1s", "canceled"}},
		{"already canceled", func(e *env, a, b *client) error {
			ctx, cancel := context.WithCancel(e.Context())
			cancel()
			return a.Mutex("k", nil).Do(ctx, noop)
		}, []string{"Canceled"}, nil},
		{"context ends during an outage", func(e *env, a, b *client) error {
			e.warmUp(a)
			a.net.Partition(driver.ErrUnavailable)
			ctx, cancel := context.WithTimeout(e.Context(), time.Second)
			defer cancel()
			return a.Mutex("k", nil).Do(ctx, noop)
		}, []string{"DeadlineExceeded", "ErrUnavailable"}, []string{"unreachable"}},
		{"minimum hold", func(e *env, a, b *client) error {
			e.unlock(e.lock(b, "k", &holdfast.MutexOptions{AtLeast: time.Minute}))
			return a.Mutex("k", nil).TryDo(e.Context(), noop)
		}, []string{"ErrHeld"}, []string{"AtLeast", "1m0s"}},
		{"too many waiters", func(e *env, a, b *client) error {
			e.lock(b, "k", nil)
			go a.Mutex("k", nil).Lock(e.Context())
			synctest.Wait()
			return a.Mutex("k", &holdfast.MutexOptions{MaxWaiters: 1}).Do(e.Context(), noop)
		}, []string{"ErrHeld", "ErrTooManyWaiters"}, []string{"MaxWaiters"}},
		{"deadlock", func(e *env, a, b *client) error {
			l := e.lock(a, "k", nil)
			return a.Mutex("k", nil).Do(l.Context(), noop)
		}, []string{"ErrHeld", "ErrDeadlock"}, []string{"Reentrant"}},
		{"lost", func(e *env, a, b *client) error {
			l := e.lock(a, "k", &holdfast.MutexOptions{NoRenew: true})
			time.Sleep(30 * time.Second)
			return l.Check()
		}, []string{"ErrLost"}, []string{"fencing token"}},
		{"maximum hold", func(e *env, a, b *client) error {
			l := e.lock(a, "k", &holdfast.MutexOptions{MaxHold: time.Second})
			time.Sleep(time.Second)
			return l.Check()
		}, []string{"ErrMaxHold"}, []string{"raise MaxHold"}},
		{"revoked", func(e *env, a, b *client) error {
			l := e.lock(a, "k", nil)
			b.net.Break(e.Context(), "k", a.calls(drivertest.Try)[0].Owner, l.Token(), false)
			return l.Check()
		}, []string{"ErrRevoked"}, []string{"operator"}},
		{"unlocked twice", func(e *env, a, b *client) error {
			l := e.lock(a, "k", nil)
			e.unlock(l)
			return l.Unlock()
		}, []string{"ErrNotHeld"}, []string{"already unlocked"}},
		{"not held", func(e *env, a, b *client) error {
			_, err := a.Holder(e.Context(), "k")
			return err
		}, []string{"ErrNotHeld"}, []string{"nobody"}},
		{"kind", storeFails(driver.ErrKind), []string{"ErrKind"}, []string{"another name"}},
		{"corrupt", storeFails(driver.ErrCorrupt), []string{"ErrCorrupt"}, []string{"inspect"}},
		{"refused", storeFails(driver.ErrRefused), []string{"ErrRefused"}, nil},
		{"unreachable", storeFails(driver.ErrUnavailable), []string{"ErrUnavailable"}, []string{"unreachable"}},
		{
			"dial timeout",
			storeFails(fmt.Errorf("%w: dial: %w", driver.ErrUnavailable, context.DeadlineExceeded)),
			[]string{"ErrUnavailable"},
			[]string{"dial: context deadline exceeded", "unreachable"},
		},
		{
			"outcome unknown",
			storeFails(fmt.Errorf("%w: read: %w", driver.ErrUnknown, context.DeadlineExceeded)),
			[]string{"ErrUnavailable"},
			[]string{"read: context deadline exceeded", "unreachable"},
		},
		{"unclassified store error", storeFails(errors.New("oops")), []string{"ErrUnavailable"}, []string{"oops"}},
		{"no quorum", storeFails(fmt.Errorf("%w: %w", driver.ErrUnavailable, holdfast.ErrNoQuorum)), []string{"ErrUnavailable", "ErrNoQuorum"}, nil},
		{"not replicated", storeFails(fmt.Errorf("%w: %w", driver.ErrRefused, holdfast.ErrNotReplicated)), []string{"ErrRefused", "ErrNotReplicated"}, nil},
		{"inspection", func(e *env, a, b *client) error {
			a.net.Partition(fmt.Errorf("%w: %w", driver.ErrUnavailable, context.Canceled))
			_, err := a.Holder(e.Context(), "k")
			return err
		}, []string{"ErrUnavailable"}, []string{"unreachable"}},
		{"inspection canceled", func(e *env, a, b *client) error {
			a.net.Partition(nil)
			ctx, cancel := context.WithTimeout(e.Context(), time.Second)
			defer cancel()
			_, err := a.Holder(ctx, "k")
			return err
		}, []string{"DeadlineExceeded", "ErrUnavailable"}, nil},
		{"release unconfirmed", func(e *env, a, b *client) error {
			l := e.lock(a, "k", nil)
			a.net.Partition(driver.ErrUnknown)
			return l.Unlock()
		}, []string{"ErrUnavailable"}, []string{"not confirmed"}},
		{"release unknown", func(e *env, a, b *client) error {
			l := e.lock(a, "k", nil)
			a.net.Partition(driver.ErrUnavailable)
			l.Unlock()
			e.lock(b, "k", nil) // after the expiry
			a.net.Heal()
			return l.Unlock()
		}, []string{"ErrUnknown"}, []string{"fencing token"}},
		{"invalid", func(e *env, a, b *client) error {
			return a.Mutex("k", &holdfast.MutexOptions{TTL: -time.Second}).Do(e.Context(), noop)
		}, []string{"ErrInvalid"}, []string{"-1s", "negative", "use 0"}},
		{"closed", func(e *env, a, b *client) error {
			a.Close(e.Context())
			return a.Mutex("k", nil).Do(e.Context(), noop)
		}, []string{"ErrClosed"}, []string{"new client"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.open(nil), e.open(nil)
				err := c.do(e, a, b)
				a.net.Heal()
				if err == nil {
					t.Fatal("got nil, want an error")
				}
				t.Log(err)
				want := map[string]bool{}
				for _, name := range c.is {
					want[name] = true
				}
				for name, s := range sentinels {
					if got := errors.Is(err, s); got != want[name] {
						t.Errorf("errors.Is(%q, %s) = %v", err, name, got)
					}
				}
				for _, part := range append(c.text, `"k"`) {
					if !strings.Contains(err.Error(), part) {
						t.Errorf("%q does not contain %q", err, part)
					}
				}
				if s := err.Error(); s != strings.TrimSpace(s) || strings.Contains(s, "\n") || strings.ToLower(s[:1]) != s[:1] {
					t.Errorf("error %q must be one line that starts in lower case", s)
				}
			})
		})
	}
}

// storeFails returns a scenario in which every store call fails with err.
func storeFails(err error) func(*env, *client, *client) error {
	return func(e *env, a, _ *client) error {
		a.net.Partition(err)
		return a.Mutex("k", nil).Do(e.Context(), noop)
	}
}

// The full owner ID authorizes a release, so errors, holders and events never expose
// it.
func TestOwnerStaysSecret(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		owner := a.calls(drivertest.Try)[0].Owner
		_, secret, _ := strings.Cut(owner, ":")
		_, err := b.Mutex("k", nil).TryLock(e.Context())
		h, _ := b.Holder(e.Context(), "k")
		for _, shown := range []string{fmt.Sprintf("%+v", err), fmt.Sprintf("%+v", h), fmt.Sprintf("%+v", a.events.of(holdfast.Acquired))} {
			if strings.Contains(shown, secret) {
				t.Errorf("%s exposes the owner ID %s", shown, owner)
			}
		}
		if h.Fingerprint != l.Fingerprint() || len(h.Fingerprint) != 16 {
			t.Errorf("fingerprints = %q and %q, want the same 16 characters", h.Fingerprint, l.Fingerprint())
		}
		e.unlock(l)
	})
}

// Holder describes the current hold.
func TestHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(&holdfast.Options{Label: "nightly"}), e.open(nil)
		if _, err := b.Holder(e.Context(), "k"); err == nil || err.Error() != `look up "k": nobody holds it` {
			t.Errorf("Holder of a free lock: unexpected error %v", err)
		}
		start := time.Now()
		l := e.lock(a, "k", nil)
		e.sleepTo(start, time.Second)
		h, err := b.Holder(e.Context(), "k")
		if err != nil {
			t.Fatal(err)
		}
		if h.Name != "k" || h.Kind != "mutex" || h.Owner != a.ID()[:8] || h.Token != l.Token() || h.Label != "nightly" ||
			!h.Since.Equal(start) || !h.Until.Equal(start.Add(30*time.Second)) || h.PID == 0 || h.Program == "" ||
			h.Resting || h.Revoked || h.Waiters != 0 {
			t.Errorf("unexpected Holder %+v", h)
		}
		b.net.Break(e.Context(), "k", a.calls(drivertest.Try)[0].Owner, l.Token(), false)
		if h, err = b.Holder(e.Context(), "k"); err != nil || !h.Revoked {
			t.Errorf("Holder = %+v, %v; want a revoked hold", h, err)
		}
		e.unlock(l)
	})
}

// Ping does not report a timeout inside the store as the end of the caller's
// context.
func TestPingError(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(e.srv.Store(), nil)
		storeErr := fmt.Errorf("%w: dial: %w", driver.ErrUnavailable, context.DeadlineExceeded)
		c, err := holdfast.New(&pingStore{Store: a.net, err: storeErr}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(context.Background())
		err = c.Ping(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)
		if errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("error %v matches DeadlineExceeded, but the caller's context has not ended", err)
		}
		canceled, cancel := context.WithCancel(e.Context())
		cancel()
		e.wantErr(c.Ping(canceled), context.Canceled, holdfast.ErrUnavailable)
	})
}
