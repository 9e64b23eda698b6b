package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"pgregory.net/rapid"
)

// storeErrors includes errors that the driver contract does not allow. With nil, a
// dropped request gets no reply.
var storeErrors = []error{
	nil, errFull, errLoading, driver.ErrUnavailable, driver.ErrUnknown, driver.ErrRefused, driver.ErrKind,
	driver.ErrCorrupt, driver.ErrNotReplicated, driver.ErrGone, driver.ErrTemporary,
	errors.New("unclassified"), context.Canceled, context.DeadlineExceeded,
	fmt.Errorf("%w: %w", driver.ErrUnknown, context.DeadlineExceeded),
}

// brokenStore fails the methods that Faulty does not cover.
type brokenStore struct {
	*drivertest.Faulty
	err     error
	patient int
}

func (s *brokenStore) PatientRenewals() int                               { return s.patient }
func (s *brokenStore) Ping(context.Context) error                         { return s.err }
func (s *brokenStore) Diagnose(context.Context) ([]driver.Finding, error) { return nil, s.err }
func (s *brokenStore) Close(ctx context.Context) error {
	return errors.Join(s.Faulty.Close(ctx), s.err)
}

// openErrorKey is the context key of the error with which the scheme "broken" fails.
type openErrorKey struct{}

func init() {
	holdfast.Register("broken", func(ctx context.Context, _ string, _ *holdfast.Options) (*holdfast.Client, error) {
		err, _ := ctx.Value(openErrorKey{}).(error)
		return nil, err
	})
}

// faultyCall is one call of a public method, with the fault that its requests meet.
type faultyCall struct {
	Method         string
	Fault          drivertest.Fault
	Options        holdfast.MutexOptions
	Timeout, Sleep time.Duration
}

var faultyCalls = rapid.Custom(func(t *rapid.T) faultyCall {
	duration := rapid.SampledFrom([]time.Duration{0, 0, time.Millisecond, time.Second, time.Minute})
	lose := rapid.IntRange(0, 3).Draw(t, "lose")
	return faultyCall{
		Method: rapid.SampledFrom(strings.Fields("Lock TryLock Unlock Extend Do Check Ping Holder Holders Revoke Diagnose Open Close")).Draw(t, "method"),
		Fault: drivertest.Fault{
			Before: duration.Draw(t, "before"), After: duration.Draw(t, "after"),
			LoseRequest: lose == 2, LoseReply: lose == 3, Err: rapid.SampledFrom(storeErrors).Draw(t, "err"),
		},
		Options: holdfast.MutexOptions{
			Wait: duration.Draw(t, "wait"), Patience: duration.Draw(t, "patience"), MaxHold: duration.Draw(t, "maxHold"),
		},
		Timeout: rapid.SampledFrom([]time.Duration{2 * time.Minute, 2 * time.Minute, time.Second, 0}).Draw(t, "timeout"),
		Sleep:   duration.Draw(t, "sleep"),
	}
})

// run makes the call. It keeps the latest lease in *held.
func (f faultyCall) run(ctx context.Context, c *holdfast.Client, held **holdfast.Lease) error {
	keep := func(l *holdfast.Lease, err error) error {
		if err == nil {
			*held = l
		}
		return err
	}
	switch m, l := c.Mutex("k", &f.Options), *held; f.Method {
	case "Lock":
		return keep(m.Lock(ctx))
	case "TryLock":
		return keep(m.TryLock(ctx))
	case "Unlock":
		return l.Unlock()
	case "Extend":
		return l.Extend(ctx, time.Minute)
	case "Do":
		return m.Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			time.Sleep(f.Sleep)
			return ctx.Err()
		})
	case "Check":
		return l.Check()
	case "Ping":
		return c.Ping(ctx)
	case "Holder":
		return errorOf(c.Holder(ctx, "k"))
	case "Holders":
		return errorOf(c.Holders(ctx))
	case "Revoke":
		return c.Revoke(ctx, holdfast.Holder{Name: "k", Fingerprint: l.Fingerprint(), Token: l.Token()}, nil)
	case "Diagnose":
		return errorOf(c.Diagnose(ctx))
	case "Open":
		return errorOf(holdfast.Open(context.WithValue(ctx, openErrorKey{}, f.Fault.Err), "broken:", nil))
	}
	return c.Close(ctx)
}

func matchesSentinel(err error) bool {
	for name, s := range sentinels {
		if strings.HasPrefix(name, "Err") && errors.Is(err, s) {
			return true
		}
	}
	return false
}

// Whatever the store does, an error matches a sentinel or reports the end of the caller's
// context, and Wait is exceeded by at most the request in flight and the caller's own.
func TestEveryErrorMatchesSentinel(t *testing.T) {
	checkSteps(t, rapid.SliceOfN(faultyCalls, 5, 30), func(e *env, calls []faultyCall) (violation error) {
		s := &brokenStore{Faulty: drivertest.NewFaulty(e.srv.Store()), patient: e.interfaces.PatientRenewals}
		c, err := holdfast.New(s, nil)
		e.noErr(err)
		defer c.Close(context.Background())
		var held *holdfast.Lease
		for _, call := range calls {
			s.err = call.Fault.Err
			s.Plan(func(drivertest.Call) drivertest.Fault { return call.Fault })
			ctx, cancel := context.WithTimeout(e.Context(), call.Timeout)
			start := time.Now()
			err := call.run(ctx, c, &held)
			if err != nil && !matchesSentinel(err) && !errors.Is(err, ctx.Err()) {
				violation = fmt.Errorf("%s returned %q, which matches no sentinel", call.Method, err)
			}
			if took, wait := time.Since(start), call.Options.Wait; call.Method == "Lock" && wait > 0 && took > wait+6*time.Second {
				violation = fmt.Errorf("Lock with Wait %v took %v", wait, took)
			}
			cancel()
			time.Sleep(call.Sleep)
		}
		return violation
	})
}
