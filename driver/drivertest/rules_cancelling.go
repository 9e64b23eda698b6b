package drivertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var cancelling = promise{"cancelling", []rule{
	{"ended", "a call with a canceled context returns an error immediately", cancelEnded},
	{"try-ended", "a Try with a canceled context acquires nothing that Release cannot free", cancelTryEnded},
	{"release-ended", "a Release that returns ErrUnavailable has changed nothing", cancelReleaseEnded},
	{"midway", "whenever a Try is canceled, a Release after its NotAfter leaves the lock free", cancelMidway},
}}

// wantError returns an error unless got matches one of errs.
func wantError(got error, errs ...error) error {
	for _, err := range errs {
		if errors.Is(got, err) {
			return nil
		}
	}
	return fmt.Errorf("returned %v, want %v", got, errors.Join(errs...))
}

// wantCanceled returns an error unless err is a valid result for a call with a
// canceled context.
func wantCanceled(err error) error { return wantError(err, driver.ErrUnavailable, driver.ErrUnknown) }

func (e *env) canceledContext() context.Context {
	ctx, cancel := context.WithCancel(e.ctx)
	cancel()
	return ctx
}

func cancelEnded(e *env) {
	name, ctx := e.newName(), e.canceledContext()
	g := e.first.mustAcquire(e.newName(), e.longTTL)
	limit := e.slack + e.tolerance()
	e.checkReturns("Try", limit, func() error {
		_, err := e.first.Try(ctx, e.first.newRequest(name, e.longTTL))
		return wantCanceled(err)
	})
	e.checkReturns("Renew", limit, func() error {
		results := renewAll(ctx, e.first, []driver.Hold{g.Hold, g.Hold})
		return cmp.Or(wantCanceled(results[0].err), wantCanceled(results[1].err))
	})
	e.checkReturns("Release", limit, func() error {
		_, err := e.first.Release(ctx, g.Hold)
		return wantCanceled(err)
	})
}

func cancelTryEnded(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	r.NotAfter = time.Now().Add(e.unit)
	_, err := e.first.Try(e.canceledContext(), r)
	if errors.Is(err, driver.ErrUnavailable) {
		other.mustBeFree(name) // ErrUnavailable means that the request was never sent
	}
	e.sleep(2 * e.unit)
	e.first.release(driver.Hold{Name: name, Kind: r.Kind, Owner: r.Owner})
	other.mustBeFree(name)
}

func cancelReleaseEnded(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	_, err := e.first.Release(e.canceledContext(), g.Hold)
	if errors.Is(err, driver.ErrUnavailable) {
		other.mustBeHeldBy(name, g.Hold.Owner)
	}
	e.first.release(g.Hold)
	other.mustBeFree(name)
}

func cancelMidway(e *env) {
	name, other := e.newName(), e.newClient()
	for range 20 {
		r := e.first.newRequest(name, e.longTTL)
		r.NotAfter = time.Now().Add(e.unit / 10)
		ctx, cancel := context.WithTimeout(e.ctx, time.Duration(rand.Int64N(int64(e.unit/100))))
		_, err := e.first.Try(ctx, r) // any result is valid
		cancel()
		e.sleep(e.unit / 5)
		h := driver.Hold{Name: name, Kind: r.Kind, Owner: r.Owner}
		freed := e.first.release(h).Freed
		g, b := other.try(other.newRequest(name, e.longTTL))
		if b != nil {
			if freed || !errors.Is(err, driver.ErrUnknown) || !e.committedSlowly(r, b) {
				e.fatalf("Try on a free lock returned Busy: owner %q, Left %v", b.Owner, b.Left)
			}
			e.first.mustRelease(h)
			g = other.mustAcquire(name, e.longTTL)
		}
		other.mustRelease(g.Hold)
	}
}

// committedSlowly reports whether b shows a hold that r was granted before its NotAfter. A
// server that stalls before its commit hides such a hold from a Release.
func (e *env) committedSlowly(r driver.Request, b *busy) bool {
	if e.harness.Virtual || e.profile.Has(driver.LateDuplicates) || e.hidesExpiry(b) {
		return false
	}
	return b.Owner == r.Owner && !e.before(interval{r.NotAfter, r.NotAfter}, b.expiry().add(-r.TTL))
}
