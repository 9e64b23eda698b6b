package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testlock"
)

// A Finding is the result of one check of a store. It has the name of the Check, a
// Severity, the Node that it concerns, the state that was Found, the Risk, a Remedy, and
// the configuration lines (Settings) that apply the remedy.
type Finding = driver.Finding

// Severity ranks findings. A greater value is more severe.
type Severity = driver.Severity

// The severities.
const (
	Fine      = driver.Fine      // the check passed
	Unchecked = driver.Unchecked // the check could not run
	Warning   = driver.Warning   // a fault, such as a restart, will lose or refuse locks
	Critical  = driver.Critical  // locks are lost or refused without any further fault
)

// Diagnose checks the store for settings and conditions that could make it lose or
// refuse locks. It returns all findings, including passed checks, the most severe first.
// It writes only a few locks whose names start with "holdfast:doctor", which it acquires,
// renews and releases. It does not create a store that is missing.
//
// An error means that the store did not reply. A failure to lock is a finding.
func (c *Client) Diagnose(ctx context.Context) ([]Finding, error) {
	if err := c.checkOpened(); err != nil {
		return nil, wrap("diagnose", "", err)
	}
	op := "diagnose the " + c.profile.Name + " store"
	start := time.Now()
	findings, err := c.store.Diagnose(ctx)
	if err != nil {
		return nil, wrapContext(ctx, op, "", requestError(ctx, lockerr.Explain(ctx, start, err)))
	}
	if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Check == driver.ProbeCheck }) {
		slowest, err := c.runProbe(ctx)
		if errors.Is(err, ErrClosed) || err != nil && ctx.Err() != nil { // the store is not at fault
			return nil, wrapContext(ctx, op, "", err)
		}
		findings = append(findings, c.probeFinding(slowest, err)) // last, so that a failure follows its cause
	}
	for i, f := range findings {
		if f.NeededTTL > 0 {
			findings[i] = compareTTL(f, c.TTL())
		}
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return findings, nil
}

// compareTTL says whether the client's default TTL outlasts the outage that f describes.
func compareTTL(f Finding, ttl time.Duration) Finding {
	if ttl >= f.NeededTTL {
		f.Found += fmt.Sprintf("; the default TTL of %gs outlasts that", ttl.Seconds())
		return f
	}
	f.Severity = max(f.Severity, Warning)
	f.Found += fmt.Sprintf("; the default TTL of %gs is too short for that", ttl.Seconds())
	f.Risk = "Unless a lock has a longer TTL of its own, its holder may have to stop during a failover."
	f.Remedy = "Make the failover faster, or add this parameter to the URL of every client:"
	f.Settings = []driver.Setting{{Where: "URL", Line: fmt.Sprintf("ttl=%gs", f.NeededTTL.Seconds())}}
	return f
}

const probeTTL = 10 * time.Second

// probeFinding describes the result of runProbe.
func (c *Client) probeFinding(slowest time.Duration, err error) Finding {
	f := Finding{Check: driver.ProbeCheck}
	switch {
	case errors.Is(err, ErrHeld):
		f.Severity, f.Found = Unchecked, "the test lock is in use: "+err.Error()
	case err != nil:
		f.Severity, f.Found = Critical, "the test lock failed: "+err.Error()
		f.Risk = "Other locks are likely to fail in the same way."
	case slowest > c.opts.Timeout/3:
		f.Severity, f.Found = Warning, fmt.Sprintf("a request took %v", slowest.Round(time.Millisecond))
		f.Risk = fmt.Sprintf("Requests time out after %v. A lock is lost if its renewals keep failing.", c.opts.Timeout)
		f.Remedy = "Check the store, its machine and the network for delays. Until then, use a long TTL."
	default:
		const unit = 10 * time.Microsecond
		f.Severity, f.Found = Fine, fmt.Sprintf("a lock was acquired, renewed and released, each within %v", slowest.Truncate(unit)+unit)
	}
	return f
}

// runProbe acquires, renews and releases the test locks, and times the slowest step.
func (c *Client) runProbe(ctx context.Context) (slowest time.Duration, err error) {
	timed := func(step func() error) error {
		start := time.Now()
		err := step()
		slowest = max(slowest, time.Since(start))
		return err
	}
	// A request gets at most a third of the TTL. The probe must not time out sooner than a
	// lock with the default TTL would.
	ttl := max(probeTTL, 3*min(c.opts.Timeout, defaultTTL/3), c.profile.MinTTL)
	if c.profile.MaxTTL > 0 {
		ttl = min(ttl, c.profile.MaxTTL)
	}
	m := c.Mutex(testlock.Name, &MutexOptions{TTL: ttl, NoRenew: true, Wait: c.opts.Timeout, Patience: c.opts.Timeout})
	lease, err := m.TryLock(ctx) // Lock would retry and hide the store's error
	if err == nil {
		slowest = lease.handle.Latency() // The call may also have waited for a store that has just started.
	}
	if errors.Is(err, ErrHeld) { // another probe is running
		lease, err = m.Lock(ctx)
	}
	if err != nil {
		return slowest, err
	}
	extra, err := c.lockExtraProbes(ctx, ttl)
	if err == nil {
		err = timed(func() error { return c.renewOnce(ctx, append([]*Lease{lease}, extra...)) })
	}
	unlockErr := timed(lease.Unlock)
	extraErr := inParallel(len(extra), func(i int) error { return extra[i].Unlock() })
	return slowest, lockerr.Join(err, cmp.Or(unlockErr, extraErr))
}

// lockExtraProbes returns the leases that it got, even if it fails. It skips locks that
// another probe still holds.
func (c *Client) lockExtraProbes(ctx context.Context, ttl time.Duration) ([]*Lease, error) {
	leases := make([]*Lease, len(testlock.Extra))
	err := inParallel(len(leases), func(i int) (err error) {
		m := c.Mutex(testlock.Extra[i], &MutexOptions{TTL: ttl, NoRenew: true})
		if leases[i], err = m.TryLock(ctx); errors.Is(err, ErrHeld) {
			return nil
		}
		return err
	})
	return slices.DeleteFunc(leases, func(l *Lease) bool { return l == nil }), err
}

// renewOnce renews NoRenew holds directly and in one batch, in order to see the store's
// own error.
func (c *Client) renewOnce(ctx context.Context, leases []*Lease) error {
	holds, errs := make([]driver.Hold, len(leases)), make([]error, len(leases))
	for i, l := range leases {
		holds[i] = *l.handle.Record()
	}
	start := time.Now()
	reqCtx, cancel := c.engine.RequestLimit().Context(ctx)
	defer cancel()
	c.store.Renew(reqCtx, holds, func(i int, _ driver.Validity, err error) {
		if err != nil {
			errs[i] = wrap("renew", holds[i].Name, requestError(ctx, lockerr.Explain(reqCtx, start, err)))
		}
	})
	return cmp.Or(errs...)
}

// inParallel calls f for 0 to n-1 concurrently, and returns the error of the lowest index.
func inParallel(n int, f func(int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}
