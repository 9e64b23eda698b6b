//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

// The jobs of holdfast cron in the fixtures.
const (
	pausedJob      = "shop/paused"      // has had manual runs but no tick, and is in its second pause
	overlappingJob = "shop/overlapping" // has failed, which was reported
)

// A listedState is what jobs prints about a job of holdfast cron.
type listedState struct {
	Registered  string `json:"registered_schedule"`
	Failed      bool
	PausedSince time.Time       `json:"paused_since,omitzero"`
	LastSuccess time.Time       `json:"last_success,omitzero"`
	LastFailure listedOutcome   `json:"last_failure"`
	LastRun     listedOutcome   `json:"last_run,omitzero"`
	OtherRuns   []listedOutcome `json:"other_runs,omitempty"`

	// Since v0.6.0.
	Cron    listedOrigin
	Removed bool        `json:",omitempty"`
	Waiting record.Wait `json:",omitzero"`

	// Since v0.7.0.
	Orphaned bool `json:",omitempty"`
}

type listedOutcome struct {
	Outcome, Details, Host string
	Token                  int64
	Attempt                int
	Tick                   time.Time `json:",omitzero"`
	Manual, Overlapping    bool      `json:",omitempty"`
	Output                 string    `json:",omitempty"`
}

func outcomeOf(r holdfast.RunInfo) listedOutcome {
	return listedOutcome{string(r.Outcome), r.Details, r.Host, r.Token, r.Attempt, r.Tick.UTC(), r.Manual, r.Overlapping, r.Output}
}

// checkStates checks that c sees the states of jobs as the release did, and can change them without loss.
func checkStates(t *testing.T, c *holdfast.Client, states map[string]listedState) {
	ctx := t.Context()
	for name, want := range states {
		checkState(t, c, name, want)
	}

	paused := admin.Of(c).Job(pausedJob)
	state, err := paused.State(ctx)
	must(t, err)
	if len(state.Pauses) != 2 || state.Pauses[1].Until.IsZero() || state.Due.IsZero() || state.Registered.IsZero() {
		t.Fatalf("State of %s = %+v, want an earlier pause, a due tick and the time of its registration", pausedJob, state)
	}
	must(t, paused.Resume(ctx, holdfast.Tick{}))
	resumed := states[pausedJob]
	resumed.PausedSince = time.Time{}
	checkState(t, c, pausedJob, resumed)

	// A replica must not report a failure that one of the release has reported.
	tick := states[overlappingJob].LastFailure.Tick
	if first, err := admin.Of(c).Job(overlappingJob).ClaimAlert(ctx, fmt.Sprint(tick.Unix(), true)); first || err != nil {
		t.Errorf("ClaimAlert for the tick %v = %v, %v; want false", tick, first, err)
	}
}

func checkState(t *testing.T, c *holdfast.Client, name string, want listedState) {
	t.Helper()
	r, err := admin.Of(c).Record(t.Context(), name)
	must(t, err)
	if r.State == nil {
		t.Fatalf("%s has no state", name)
	}
	var pausedSince time.Time
	if r.State.Paused() {
		pausedSince = r.State.Pauses[0].Since
	}
	if r.State.Schedule != want.Registered || r.Failed != want.Failed || !sameTime(pausedSince, want.PausedSince) || !sameTime(r.LastSuccess, want.LastSuccess) {
		t.Errorf("Record(%q) = %+v with the state %+v, want %+v", name, r, r.State, want)
	}
	checkSame(t, "the last run and failure of "+name,
		[]listedOutcome{outcomeOf(r.LastRun), outcomeOf(r.LastFailure)}, []listedOutcome{want.LastRun, want.LastFailure})
	for _, run := range want.OtherRuns {
		if !slices.ContainsFunc(r.State.Runs, func(r holdfast.RunInfo) bool { return outcomeOf(r) == run }) {
			t.Errorf("the runs of %s are %+v, want one like %+v", name, r.State.Runs, run)
		}
	}
}

func sameTime(stored, printed time.Time) bool { return stored.Sub(printed).Abs() < time.Millisecond }
