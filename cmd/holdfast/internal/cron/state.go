package cron

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// statePatience is how long a tick waits for a state that is unavailable, and how long a write may take.
const statePatience = 15 * time.Second

// readState returns the job's state. During an outage, it returns the last one that this replica has read.
func (f *follower) readState(ctx context.Context) (*admin.JobState, error) {
	state, err := f.store.JobState(ctx, f.name)
	switch {
	case err == nil:
		return &state, nil
	case ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable):
		f.store.WarnAboutState(f.name, "pauses are ignored", err)
		return nil, err
	}
	return f.store.KnownPauses(f.name), err
}

// checkState returns due if an attempt may start.
func (f *follower) checkState() verdict {
	state, err := f.readState(f.daemonCtx)
	if errors.Is(err, holdfast.ErrUnavailable) {
		if f.stateFailed.IsZero() {
			f.stateFailed = time.Now()
		}
		// A pause that may have ended must neither start the job nor hide a missed tick.
		if state.Paused() || time.Since(f.stateFailed) < min(statePatience, f.gap()/3) {
			f.blockedBy(unreachable)
			return pending
		}
	}
	if f.reportSkipped(state) {
		return settled
	}
	if err == nil && state.Group == "" {
		f.Member.RequestPass()
	}
	if f.job().Overlap {
		f.reportSilentRuns(state)
	}
	return due
}

// reportSkipped reports whether a pause covers the tick.
func (f *follower) reportSkipped(state *admin.JobState) bool {
	if !state.Skips(f.tick.Time) {
		return false
	}
	f.logf("paused", "skipped, because the job was paused at %s", state.Pauses[0].Since.Format(time.RFC3339))
	return true
}
