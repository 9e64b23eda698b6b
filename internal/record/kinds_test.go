package record_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
)

func TestKindsDoNotMix(t *testing.T) {
	uses := map[string]func(*env, *client) error{
		"an election":                         func(e *env, c *client) error { return c.Election("k", nil).Do(e.Context(), "", noop) },
		"a scheduled job or a run per period": func(e *env, c *client) error { return errorOf(c.hourly().Do(e.Context(), noop)) },
		"a latch":                             func(e *env, c *client) error { return errorOf(c.Latch("k", nil).Set(e.Context(), 1)) },
	}
	check := func(e *env, err error, first, second string) {
		e.Helper()
		if !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "in use as "+first+", not as "+second) {
			e.Errorf("%s after %s: %v", second, first, err)
		}
	}
	for first := range uses {
		for second := range uses {
			inBubble(t, func(e *env) {
				if e.must(uses[first](e, e.open())); first != second {
					check(e, uses[second](e, e.open()), first, second)
					e.must(e.open().Mutex("k", nil).TryDo(e.Context(), noop))
				}
			})
		}
	}
	inBubble(t, func(e *env) {
		l, err := e.open().Semaphore("k", 2, nil).Acquire(e.Context(), 1)
		e.must(err)
		check(e, uses["a latch"](e, e.open()), "a semaphore", "a latch")
		e.wantErr(uses["an election"](e, e.open()), holdfast.ErrKind)
		e.must(l.Unlock())
	})
}

func TestRecords(t *testing.T) {
	inBubble(t, func(e *env) {
		c, ctx := e.open(), e.Context()
		leader := e.campaign(c, "address")
		defer leader.Unlock()
		e.must(errors.Join(
			errorOf(c.Latch("closed", nil).Set(ctx, 2)), errorOf(c.Once("job", time.Hour, nil).Do(ctx, noop)),
			errorOf(c.Latch("open", nil).Set(ctx, 2)), c.Latch("open", nil).Clear(ctx), c.Election("vacant", nil).Do(ctx, "", noop),
			errorOf(e.server.Store().(driver.ValueStore).Put(ctx, driver.Put{Name: "broken", Version: 1, Data: []byte("{")})),
		))
		all, err := admin.Of(c.Client).Records(ctx)
		if len(all) != 3 || all[0] != (admin.Record{Name: "closed", Kind: "latch", Count: 2}) ||
			all[1].Kind != "once" || all[1].LastRun.Outcome != holdfast.RunSucceeded || all[2].Leader.Value != "address" {
			e.Errorf("Records = %+v, %v", all, err)
		}
		e.wantErr(errorOf(admin.Of(c.Client).Record(ctx, "open")), holdfast.ErrNotHeld)
		e.wantErr(errorOf(admin.Of(c.Client).Record(ctx, "broken")), holdfast.ErrCorrupt)
		e.wantErr(c.Latch("broken", nil).Wait(ctx), holdfast.ErrCorrupt)
	})
}

func TestInvalidCallsSendNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		c, ctx := e.open(), e.Context()
		plain, err := holdfast.New(struct{ driver.Store }{c.net}, nil) // has the profile, but no values
		e.must(err)
		errs := []error{
			errorOf(c.Latch("k", nil).Set(ctx, -1)), errorOf(c.Latch("k", nil).Set(ctx, holdfast.MaxCount+1)),
			c.Latch("", nil).Wait(ctx), c.Latch("k", &holdfast.LatchOptions{Wait: -1}).Wait(ctx),
			errorOf(c.Once("k", holdfast.MinPeriod-1, nil).Do(ctx, noop)), errorOf(c.Once("k", holdfast.MaxPeriod+1, nil).Do(ctx, noop)),
			c.Election("k", nil).Do(ctx, strings.Repeat("x", holdfast.MaxValueBytes+1), noop), c.Election("k", nil).Do(ctx, "\xff", noop),
			c.Election("k", &holdfast.ElectionOptions{TTL: -1}).Do(ctx, "", noop),
			(*holdfast.Latch)(nil).Wait(ctx), (*holdfast.Election)(nil).Do(ctx, "", noop), errorOf((*holdfast.Once)(nil).Do(ctx, noop)),
			errorOf(admin.Of(nil).JobRecords("k")), // A program can pass it to a scheduler's adapter.
		}
		for _, c := range []*holdfast.Client{plain, nil} {
			errs = append(errs, c.Latch("k", nil).Wait(ctx), errorOf(c.Election("k", nil).Leader(ctx)), c.Once("k", time.Hour, nil).Reset(ctx))
		}
		for _, err := range errs {
			e.wantErr(err, holdfast.ErrInvalid)
		}
		if _, err := plain.Election("k", nil).Leader(ctx); !strings.Contains(err.Error(), "driver.ValueStore") {
			e.Errorf("a wrapper without values gave %q, which does not name the interface", err)
		}
		if calls := c.net.Calls(); len(calls) > 0 {
			e.Errorf("requests were sent: %+v", calls)
		}
	})
}

// JSON makes a control character six times as long.
func TestLongestValueFitsTheStore(t *testing.T) {
	inBubble(t, func(e *env) {
		c, value := e.open(), strings.Repeat("\x01", holdfast.MaxValueBytes)
		defer e.campaign(c, value).Unlock()
		stored, _ := c.net.Get(e.Context(), "k")
		if got, err := c.Election("k", nil).Leader(e.Context()); got.Value != value || len(stored.Data) > driver.MaxValueBytes {
			e.Errorf("read %d bytes from a record of %d: %v", len(got.Value), len(stored.Data), err)
		}
	})
}

// Neither kind has the option Reentrant, so the error must not suggest it.
func TestNestedCampaignsAndRunsDoNotWaitForThemselves(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.must(c.Do(e.Context(), "k", func(ctx context.Context, _ *holdfast.Lease) error {
			for _, err := range []error{c.Election("k", nil).Do(ctx, "", noop), errorOf(c.hourly().Do(ctx, noop))} {
				if e.wantErr(err, holdfast.ErrDeadlock); err != nil && strings.Contains(err.Error(), "Reentrant") {
					e.Errorf("error = %v", err)
				}
			}
			return nil
		}))
	})
}
