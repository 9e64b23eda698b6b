package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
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

const (
	probeName = "holdfast:doctor"
	probeTTL  = 10 * time.Second
)

// Diagnose checks the store for settings and conditions that could make it lose or
// refuse locks. It returns all findings, including passed checks, the most severe first.
// Its only write is a lock named "holdfast:doctor", which it acquires, renews and
// releases. It does not create a store that is missing.
//
// An error means that the store did not reply. A failure to lock is a finding.
func (c *Client) Diagnose(ctx context.Context) ([]Finding, error) {
	if err := c.checkOpened(); err != nil {
		return nil, wrap("diagnose", "", err)
	}
	op := "diagnose the " + c.profile.Name + " store"
	findings := []Finding{{Check: "settings", Severity: Fine, Found: "the " + c.profile.Name + " store has no settings that could lose locks"}}
	if doctor, ok := c.store.(driver.Doctor); ok {
		var err error
		if findings, err = doctor.Diagnose(ctx); err != nil {
			return nil, wrapContext(ctx, op, "", requestError(ctx, err))
		}
	}
	if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Check == driver.ProbeCheck }) {
		slowest, err := c.runProbe(ctx)
		if errors.Is(err, ErrClosed) || err != nil && ctx.Err() != nil { // the store is not at fault
			return nil, wrapContext(ctx, op, "", err)
		}
		findings = append(findings, c.probeFinding(slowest, err)) // last, so that a failure follows its cause
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return findings, nil
}

// probeFinding describes the result of runProbe.
func (c *Client) probeFinding(slowest time.Duration, err error) Finding {
	f := Finding{Check: driver.ProbeCheck}
	switch {
	case errors.Is(err, ErrHeld):
		f.Severity, f.Found = Unchecked, "the test lock is in use: "+err.Error()
	case err != nil:
		f.Severity, f.Found = Critical, "the test lock failed: "+err.Error()
		f.Risk = "No lock can be acquired."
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

// runProbe acquires, renews and releases a lock, and times the slowest step.
func (c *Client) runProbe(ctx context.Context) (slowest time.Duration, err error) {
	timed := func(step func() error) error {
		start := time.Now()
		err := step()
		slowest = max(slowest, time.Since(start))
		return err
	}
	ttl := max(probeTTL, c.profile.MinTTL)
	if c.profile.MaxTTL > 0 {
		ttl = min(ttl, c.profile.MaxTTL)
	}
	m := c.Mutex(probeName, &MutexOptions{TTL: ttl, NoRenew: true, Wait: c.opts.Timeout, Patience: c.opts.Timeout})
	var lease *Lease
	err = timed(func() (err error) {
		lease, err = m.TryLock(ctx) // Lock would retry and hide the store's error
		return err
	})
	if errors.Is(err, ErrHeld) { // another probe is running
		lease, err = m.Lock(ctx)
	}
	if err != nil {
		return slowest, err
	}
	err = timed(func() error { return c.renewOnce(ctx, *lease.handle.Record()) })
	return slowest, lockerr.Join(err, timed(lease.Unlock))
}

// renewOnce renews a NoRenew hold directly, in order to see the store's own error.
func (c *Client) renewOnce(ctx context.Context, h driver.Hold) (err error) {
	reqCtx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	c.store.Renew(reqCtx, []driver.Hold{h}, func(_ int, _ driver.Validity, result error) { err = result })
	if err != nil {
		return wrap("renew", h.Name, requestError(ctx, err))
	}
	return nil
}
