package api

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

// diagnoseStore is a store whose Diagnose returns fixed results.
type diagnoseStore struct {
	driver.Store
	found []driver.Finding
	err   error
}

func (p diagnoseStore) Diagnose(context.Context) ([]driver.Finding, error) { return p.found, p.err }

// Findings are sorted by decreasing severity. The probe comes last within its
// severity.
func TestDiagnose(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(diagnoseStore{Store: e.srv.Store(), found: []driver.Finding{
			{Check: "a", Severity: driver.Fine},
			{Check: "b", Severity: driver.Critical},
			{Check: "c", Severity: driver.Unchecked},
			{Check: "d", Severity: driver.Warning},
			{Check: "e", Severity: driver.Critical},
		}}, nil)
		if err != nil {
			e.Fatal(err)
		}
		defer c.Close(e.Context())
		found, err := c.Diagnose(e.Context())
		if err != nil {
			e.Fatal(err)
		}
		if got, want := checks(found), []string{"b", "e", "d", "c", "a", "probe"}; !slices.Equal(got, want) {
			t.Errorf("checks = %v, want %v", got, want)
		}
		if hs, err := e.open(nil).Holders(e.Context()); err != nil || len(hs) > 0 {
			t.Errorf("Holders after Diagnose = %+v, %v; want none", hs, err)
		}
	})
}

func checks(found []holdfast.Finding) (names []string) {
	for _, f := range found {
		names = append(names, f.Check)
	}
	return names
}

// Diagnose distinguishes an unreachable store from a canceled context.
func TestDiagnoseUnreachable(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(diagnoseStore{Store: e.srv.Store(), err: driver.ErrUnknown}, nil)
		if err != nil {
			e.Fatal(err)
		}
		defer c.Close(e.Context())
		_, err = c.Diagnose(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)
		ctx, cancel := context.WithCancel(e.Context())
		cancel()
		_, err = c.Diagnose(ctx)
		e.wantErr(err, context.Canceled)
	})
}

// The probe reports a failing step, a slow request, or another holder of its lock.
func TestProbe(t *testing.T) {
	down := fmt.Errorf("%w: no room", driver.ErrRefused)
	for _, c := range []struct {
		name string
		do   func(e *env, c *client)
		want holdfast.Severity
		text string
	}{
		{"healthy", func(*env, *client) {}, holdfast.Fine, "each within 10µs"},
		{"lock", func(_ *env, c *client) {
			c.net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true, Err: down})
		}, holdfast.Critical, `lock "holdfast:doctor": store refused: no room`},
		{"renewal", func(_ *env, c *client) {
			c.net.Next(drivertest.Renew, drivertest.Fault{LoseRequest: true, Err: down})
		}, holdfast.Critical, `renew "holdfast:doctor": store refused: no room`},
		{"slow", func(_ *env, c *client) {
			c.net.Next(drivertest.Renew, drivertest.Fault{After: 2 * time.Second})
		}, holdfast.Warning, "a request took 2s"},
		{"held", func(e *env, _ *client) {
			e.lock(e.open(nil), "holdfast:doctor", nil)
		}, holdfast.Unchecked, "held by"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				x := e.open(nil)
				c.do(e, x)
				found, err := x.Diagnose(e.Context())
				if err != nil {
					e.Fatal(err)
				}
				i := slices.Index(checks(found), "probe")
				if f := found[i]; f.Severity != c.want || !strings.Contains(f.Found, c.text) || strings.Contains(f.Found, "\n") {
					t.Errorf("probe finding = %v %q, want %v containing %q", f.Severity, f.Found, c.want, c.text)
				}
			})
		})
	}
}
