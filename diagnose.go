package holdfast

import (
	"cmp"
	"context"
	"errors"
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
	findings := []Finding{{Check: "settings", Severity: Fine, Found: "the " + c.profile.Name + " store has no settings that could lose locks"}}
	if doctor, ok := c.store.(driver.Doctor); ok {
		var err error
		start := time.Now()
		if findings, err = doctor.Diagnose(ctx); err != nil {
			return nil, wrapContext(ctx, op, "", requestError(ctx, lockerr.Explain(ctx, start, err)))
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
