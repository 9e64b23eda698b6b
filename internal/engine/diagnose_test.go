package engine_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// patient is a store whose doctor finds what it is told to.
type patient struct {
	driver.Store
	found []driver.Finding
	err   error
}

func (p patient) Diagnose(context.Context) ([]driver.Finding, error) { return p.found, p.err }

// The worst comes first, and the probe behind what is as bad.
func TestDiagnose(t *testing.T) {
	inBubble(t, func(w *world) {
		c, err := holdfast.New(patient{Store: w.srv.Store(), found: []driver.Finding{
			{Check: "a", Severity: driver.Fine},
			{Check: "b", Severity: driver.Critical},
			{Check: "c", Severity: driver.Unchecked},
			{Check: "d", Severity: driver.Warning},
			{Check: "e", Severity: driver.Critical},
		}}, nil)
		if err != nil {
			w.Fatal(err)
		}
		defer c.Close(w.Context())
		found, err := c.Diagnose(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		if got, want := checks(found), []string{"b", "e", "d", "c", "a", "probe"}; !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
		if hs, err := w.open(nil).Holders(w.Context()); err != nil || len(hs) > 0 {
			t.Errorf("it left %+v, %v", hs, err)
		}
	})
}

func checks(found []holdfast.Finding) (names []string) {
	for _, f := range found {
		names = append(names, f.Check)
	}
	return names
}

// A store that gives no answer is an error, which is told from the caller's end.
func TestDiagnoseUnreachable(t *testing.T) {
	inBubble(t, func(w *world) {
		c, err := holdfast.New(patient{Store: w.srv.Store(), err: driver.ErrUnknown}, nil)
		if err != nil {
			w.Fatal(err)
		}
		defer c.Close(w.Context())
		_, err = c.Diagnose(w.Context())
		w.is(err, holdfast.ErrUnavailable)
		ctx, cancel := context.WithCancel(w.Context())
		cancel()
		_, err = c.Diagnose(ctx)
		w.is(err, context.Canceled)
	})
}

// The probe says which step of a lock's life fails, how slow they are, and that
// somebody else is in its way.
func TestProbe(t *testing.T) {
	down := fmt.Errorf("%w: no room", driver.ErrRefused)
	for _, c := range []struct {
		what string
		do   func(w *world, c *client)
		want holdfast.Severity
		says string
	}{
		{"all is well", func(*world, *client) {}, holdfast.Fine, "each within 10µs"},
		{"lock", func(_ *world, c *client) {
			c.net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true, Err: down})
		}, holdfast.Critical, `lock "holdfast:doctor": store refused: no room`},
		{"renewal", func(_ *world, c *client) {
			c.net.Next(drivertest.Renew, drivertest.Fault{LoseRequest: true, Err: down})
		}, holdfast.Critical, `renew "holdfast:doctor": store refused: no room`},
		{"slow", func(_ *world, c *client) {
			c.net.Next(drivertest.Renew, drivertest.Fault{After: 2 * time.Second})
		}, holdfast.Warning, "a request took 2s"},
		{"held", func(w *world, _ *client) {
			w.lock(w.open(nil), "holdfast:doctor", nil)
		}, holdfast.Unchecked, "held by"},
	} {
		t.Run(c.what, func(t *testing.T) {
			inBubble(t, func(w *world) {
				x := w.open(nil)
				c.do(w, x)
				found, err := x.Diagnose(w.Context())
				if err != nil {
					w.Fatal(err)
				}
				i := slices.Index(checks(found), "probe")
				if f := found[i]; f.Severity != c.want || !strings.Contains(f.Found, c.says) || strings.Contains(f.Found, "\n") {
					t.Errorf("%v %q, want %v and %q", f.Severity, f.Found, c.want, c.says)
				}
			})
		})
	}
}
