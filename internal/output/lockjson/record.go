package lockjson

import (
	"cmp"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// Unheld is a [admin.Record] without a hold. Its kind is never that of a [Hold].
type Unheld struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`
	State string `json:"state"`
	Stored
}

// NewUnheld converts r.
func NewUnheld(r admin.Record) Unheld {
	return Unheld{Name: r.Name, Kind: r.Kind, State: RecordState(r), Stored: NewStored(r)}
}

// A Job is a line of "holdfast jobs --json", or an entry of the console's list of jobs.
type Job struct {
	Unheld
	NextTick  time.Time   `json:"next_tick,omitzero"` // the console only
	NextTicks []time.Time `json:"next_ticks,omitempty"`
	Abandoned bool        `json:"abandoned,omitempty"`
}

// RecordState returns the state of a record that has no hold, such as "closed".
func RecordState(r admin.Record) string {
	switch {
	case r.Kind == "election":
		return "leading"
	case r.Kind == "once":
		return string(cmp.Or(r.LastRun.Outcome, timeline.NoRun))
	case r.Count == 0:
		return "open"
	}
	return "closed"
}

// Stored is the content of a [admin.Record].
type Stored struct {
	Leader *Leader `json:"leader,omitempty"`
	Count  int     `json:"count,omitempty"` // of a closed latch

	// A job only.
	LastRun     *Run        `json:"last_run,omitempty"`
	Schedule    string      `json:"schedule,omitempty"`
	Registered  string      `json:"registered_schedule,omitempty"`
	Overdue     bool        `json:"overdue,omitempty"`
	Failed      bool        `json:"failed,omitempty"`
	Paused      bool        `json:"paused,omitempty"`
	PausedSince time.Time   `json:"paused_since,omitzero"`
	LastSuccess time.Time   `json:"last_success,omitzero"`
	LastFailure *Run        `json:"last_failure,omitempty"`
	Removed     bool        `json:"removed,omitempty"`
	Orphaned    bool        `json:"orphaned,omitempty"`
	SilentSince time.Time   `json:"silent_since,omitzero"` // of the holder of a run in progress
	Waiting     WaitingTick `json:"waiting,omitzero"`
	Cron        Origin      `json:"cron,omitzero"`

	// The latest first; only where one job is shown.
	Runs      []Run `json:"runs,omitempty"`
	OtherRuns []Run `json:"other_runs,omitempty"`
}

// NewStored converts r, which may be zero. It leaves out the runs and the output, which would
// swell a list.
func NewStored(r admin.Record) Stored {
	s := Stored{
		Leader: NewLeader(r.Leader), Count: r.Count, Schedule: r.Schedule, Overdue: r.Overdue, Failed: r.Failed,
		Paused: timeline.IsPaused(r), PausedSince: Time(timeline.PausedSince(r)), LastSuccess: Time(r.LastSuccess),
		Removed: r.Removed, Orphaned: r.Orphaned, SilentSince: Time(r.SilentSince),
		Waiting: WaitingTick{Tick: Time(r.Waiting.Tick), Since: Time(r.Waiting.Since), Host: r.Waiting.Host, Reason: r.Waiting.Reason},
	}
	if timeline.HasRun(r) {
		s.LastRun, s.Schedule = new(NewRun(r.LastRun)), r.LastRun.Schedule
	}
	if r.State != nil {
		s.Registered = r.State.Schedule
		s.Cron = Origin{Group: r.State.Group, File: r.State.File, Line: r.State.Line}
	}
	if r.LastFailure.Outcome != "" {
		s.LastFailure = new(NewRun(r.LastFailure))
	}
	return s
}

// NewStoredInFull is like NewStored, but leaves nothing out.
func NewStoredInFull(r admin.Record) Stored {
	s := NewStored(r)
	s.Runs, s.OtherRuns = newRuns(r.Runs()), newRuns(timeline.OtherRuns(r))
	if s.LastFailure != nil {
		s.LastFailure.Output = r.LastFailure.Output
	}
	return s
}

// A Run is one run of a job.
type Run struct {
	Outcome holdfast.Outcome `json:"outcome"`
	Details string           `json:"details,omitempty"`
	Tick    time.Time        `json:"tick,omitzero"`
	Attempt int              `json:"attempt"`
	Started time.Time        `json:"started"`
	Took    *float64         `json:"took,omitempty"`   // seconds
	Period  *float64         `json:"period,omitempty"` // seconds; the last run only
	Due     time.Time        `json:"due,omitzero"`
	Token   int64            `json:"token"`
	Host    string           `json:"host,omitempty"`
	PID     int              `json:"pid,omitempty"`

	Manual      bool   `json:"manual,omitempty"`
	Overlapping bool   `json:"overlapping,omitempty"`
	Output      string `json:"output,omitempty"` // the last failure only
}

// NewRun converts r.
func NewRun(r holdfast.RunInfo) Run {
	return Run{
		Outcome: r.Outcome, Details: r.Details, Tick: Time(r.Tick), Attempt: r.Attempt, Started: Time(r.Started),
		Due: Time(r.Due), Token: r.Token, Host: r.Host, PID: r.PID, Manual: r.Manual, Overlapping: r.Overlapping,
		Took: SecondsIfAny(r.Took), Period: SecondsIfAny(r.Period),
	}
}

func newRuns(all []holdfast.RunInfo) (runs []Run) {
	for _, run := range all {
		runs = append(runs, NewRun(run))
	}
	return runs
}

// A Leader is the leader of an election.
type Leader struct {
	Value       string `json:"value"`
	Token       int64  `json:"token"`
	TokenString string `json:"token_string,omitempty"`
	Host        string `json:"host,omitempty"`
	PID         int    `json:"pid,omitempty"`
}

// NewLeader converts l. It returns nil if there is no leader.
func NewLeader(l holdfast.Leader) *Leader {
	if l.Token == 0 {
		return nil
	}
	return &Leader{Value: l.Value, Token: l.Token, TokenString: epoch.Text(l.Token), Host: l.Host, PID: l.PID}
}
