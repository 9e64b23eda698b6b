package engine_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// openUnobserved returns a client with neither an observer nor a monitor.
func (e *env) openUnobserved() *client {
	c, err := holdfast.New(e.srv.Store(), nil)
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		c.Close(ctx)
	})
	return &client{Client: c}
}

// wantWarnings fails the test unless the log has one warning for each text, in order.
func (e *env) wantWarnings(log *testutil.Log, texts ...string) {
	e.Helper()
	lines := log.Lines()
	if len(lines) != len(texts) {
		e.Fatalf("the log has %q, want %d lines", lines, len(texts))
	}
	for i, text := range texts {
		if !strings.Contains(lines[i], "WARN") || !strings.Contains(lines[i], text) {
			e.Errorf("the log has %q, want a warning with %q", lines[i], text)
		}
	}
}

func TestDroppedLeaseIsLoggedOnceBeforeItsLockExpires(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, log := testutil.CaptureLog(e.Context())
		c := e.openUnobserved()
		for _, name := range []string{"single", "second"} {
			_, err := c.Mutex(name, nil).TryLock(ctx)
			e.noErr(err)
			collectGarbage()
			time.Sleep(11 * time.Second)
			e.wantWarnings(log, "garbage collected without Unlock")
			e.wantWarnings(log, "lock=single")
			if e.free(name) {
				e.Error("the lock has expired already")
			}
			time.Sleep(time.Hour)
		}
	})
}

func TestDroppedLeaseIsNotLoggedIfNothingIsLostOrAnObserverHearsOfIt(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, log := testutil.CaptureLog(e.Context())
		c, observed := e.openUnobserved(), e.open(nil)
		ended, err := c.Mutex("ended", &holdfast.MutexOptions{MaxHold: time.Second}).Lock(ctx)
		e.noErr(err)
		time.Sleep(2 * time.Second)
		e.wantErr(ended.Check(), holdfast.ErrMaxHold)
		_, err = c.Mutex("cooldown", &holdfast.MutexOptions{NoRenew: true}).Lock(ctx)
		e.noErr(err)
		_, err = observed.Mutex("observed", nil).Lock(ctx)
		e.noErr(err)
		collectGarbage()
		time.Sleep(time.Minute)
		e.wantWarnings(log)
		if events := observed.events.of(holdfast.Leaked); len(events) != 1 || !events[0].Ends {
			e.Errorf("the observer got %+v, want one Leaked that ends the hold", events)
		}
	})
}
