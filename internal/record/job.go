package record

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// JobPrefix comes before a job's name in that of its state. The state is a record of its own,
// because released clients would drop it from the record of the ticks.
const JobPrefix = "holdfast:job:"

// OverlapText marks a run that has only claimed its tick. Its outcome is Succeeded, which keeps
// released clients from repeating it, and its true outcome is in the job's state.
const OverlapText = "started with --overlap; the outcome is recorded separately"

// MaxOutput is the limit of JobRun.Output in bytes.
const MaxOutput = 2000

// MaxLateness is how late the run of a tick may be before its job is overdue.
const MaxLateness = 5 * time.Minute

const (
	maxPauses = 10
	maxAlerts = 32
)

// JobState is the content of a record of the kind Job.
type JobState struct {
	Schedule   string    `json:"schedule,omitempty"`
	Registered time.Time `json:"registered,omitzero"`

	// Due is the first tick after Since, when the job got its schedule or was resumed.
	Since time.Time `json:"since,omitzero"`
	Due   time.Time `json:"due,omitzero"`
	Next  time.Time `json:"next,omitzero"` // the tick after Due

	Pauses  []Pause   `json:"pauses,omitempty"` // the latest first
	Runs    []JobRun  `json:"runs,omitempty"`   // likewise
	Success time.Time `json:"success,omitzero"` // the latest end of one of them that succeeded
	Failure JobRun    `json:"failure,omitzero"`
	Alerts  []Alert   `json:"alerts,omitempty"`

	// A state that v0.5.0 stored lacks these fields. The job then has no known replicas.
	Group    string    `json:"group,omitempty"`
	Origin   Origin    `json:"origin,omitzero"`
	Crontabs []string  `json:"crontabs,omitempty"` // the digests of those that have the job
	Removed  time.Time `json:"removed,omitzero"`   // when that was found; it outlasts the group's evidence
	Wait     Wait      `json:"wait,omitzero"`      // the latest

	// Returned is the first tick that needs a run after the job's last removal.
	Returned time.Time `json:"returned,omitzero"`

	// These marks keep a replica from taking an operator's change for a loss of data; see Lacks.
	Forgotten time.Time `json:"forgotten,omitzero"` // the latest reset
	Resumed   time.Time `json:"resumed,omitzero"`   // the latest resume that found no pause to end
}

// A Wait says that a replica has a tick that needs an attempt, and keeps trying it.
type Wait struct {
	Tick     time.Time `json:"tick"`
	Attempts int       `json:"attempts,omitempty"` // those that the tick has had
	Since    time.Time `json:"since"`              // on the clock of Host
	Until    time.Time `json:"until"`              // when the replicas give it up
	Host     string    `json:"host,omitempty"`     // of the replica that recorded the wait first
	Reason   string    `json:"reason,omitempty"`   // the obstacle at that time
}

// IsFor reports whether the wait is for the attempt of tick that follows the given number.
func (w Wait) IsFor(tick time.Time, attempts int) bool {
	return w.Tick.Equal(tick) && w.Attempts == attempts
}

// NoteWait records w, unless that wait or a later one is on record.
func (s *JobState) NoteWait(w Wait, now time.Time) {
	known := cmp.Or(s.Wait.Tick.Compare(w.Tick), cmp.Compare(s.Wait.Attempts, w.Attempts)) >= 0
	if known && !s.Wait.Tick.After(now) { // A wrong clock must not keep later waits out.
		return
	}
	w.Tick, w.Since, w.Until = w.Tick.UTC(), Stamp(w.Since), Stamp(w.Until)
	w.Host, w.Reason = Cut(w.Host, maxEarlierText), Cut(MaskSecrets(w.Reason), 2*maxEarlierText)
	s.Wait = w
}

// A Pause has no Until while it lasts.
type Pause struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"`
	Host  string    `json:"host,omitempty"`
}

// An Alert says who has taken on the report of a failure.
type Alert struct {
	Key   string `json:"key"`
	Claim string `json:"claim"`
}

// HashAlertKey returns a key as an Alert has it.
func HashAlertKey(key string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(key))) }

// A JobRun is a run, or a failure to start if its Attempt is 0.
type JobRun struct {
	Token       int64         `json:"token,omitempty"`
	Tick        time.Time     `json:"tick,omitzero"`
	Attempt     int           `json:"attempt,omitempty"`
	Manual      bool          `json:"manual,omitempty"`
	Overlapping bool          `json:"overlapping,omitempty"`
	Host        string        `json:"host,omitempty"`
	Started     time.Time     `json:"started"`
	Ran         time.Duration `json:"ran_ns,omitempty"`
	Expires     time.Time     `json:"expires,omitzero"` // of a run without an outcome
	Outcome     string        `json:"outcome,omitempty"`
	Text        string        `json:"text,omitempty"`
	Output      string        `json:"output,omitempty"` // only in JobState.Failure
}

// IsTickRun reports whether the run is in the record of the ticks.
func (r JobRun) IsTickRun() bool { return r.Attempt > 0 && !r.Manual && !r.Overlapping }

// End returns when the run ended, or when it counts as interrupted.
func (r JobRun) End() time.Time { return cmp.Or(r.Expires, r.Started.Add(r.Ran)) }

func (r JobRun) is(other JobRun) bool {
	switch {
	case r.Token != other.Token || r.Manual != other.Manual || !r.Tick.Equal(other.Tick):
		return false
	case r.Token == 0 && r.Manual:
		return r.Host == other.Host && r.Started.Equal(other.Started)
	}
	return true
}

// Paused reports whether the latest pause lasts.
func (s *JobState) Paused() bool { return len(s.Pauses) > 0 && s.Pauses[0].Until.IsZero() }

// Pause begins a pause, unless one lasts.
func (s *JobState) Pause(now time.Time, host string) {
	if !s.Paused() {
		s.Pauses = prepend(Pause{Since: now, Host: Cut(host, maxEarlierText)}, s.Pauses, maxPauses)
	}
}

// Claim gives the alert to the caller unless another has it, and reports whether the caller has it.
func (s *JobState) Claim(a Alert) bool {
	if i := slices.IndexFunc(s.Alerts, func(b Alert) bool { return a.Key == b.Key }); i >= 0 {
		return s.Alerts[i] == a
	}
	s.Alerts = prepend(a, s.Alerts, maxAlerts)
	return true
}

// IsClaimed reports whether the key, which is not hashed yet, is among the latest alerts.
func (s *JobState) IsClaimed(key string) bool {
	hash := HashAlertKey(key)
	return slices.ContainsFunc(s.Alerts, func(a Alert) bool { return a.Key == hash })
}

// Add records the latest news of a run.
func (s *JobState) Add(run JobRun, now time.Time) {
	run.Host, run.Text = Cut(run.Host, maxEarlierText), Cut(MaskSecrets(run.Text), 2*maxEarlierText)
	switch same := s.Failure.Outcome != "" && s.Failure.is(run); {
	case run.Outcome == "":
	case run.Outcome == Succeeded:
		if same { // It had only seemed to be interrupted.
			s.Failure = JobRun{}
		}
		if run.End().After(Rank(s.Success, now)) {
			s.Success = run.End()
		}
	case same && run.Output != "", !same && !run.End().Before(Rank(s.Failure.End(), now)):
		s.Failure = run
		s.Failure.Output = Cut(run.Output, MaxOutput)
	}
	if run.IsTickRun() {
		return
	}
	run.Output, run.Text = "", Cut(run.Text, maxEarlierText)
	if i := slices.IndexFunc(s.Runs, run.is); i < 0 {
		s.Runs = append(s.Runs, run)
	} else if run.Outcome != "" || s.Runs[i].Outcome == "" {
		s.Runs[i] = run
	}
	slices.SortStableFunc(s.Runs, func(a, b JobRun) int { return Rank(b.Started, now).Compare(Rank(a.Started, now)) })
	kept := s.Runs[:0]
	for i, r := range s.Runs { // A long run stays for a while, so that its crash is noticed.
		if i < MaxRuns || len(kept) < 2*MaxRuns && r.Outcome == "" && now.Sub(r.Expires) < IdleTTL {
			kept = append(kept, r)
		}
	}
	s.Runs = kept
}

// Abandon makes the manual run that a silent host has begun between two times count as interrupted now.
// It adds a run if the host has reported none. A later report of the host corrects that of its own.
func (s *JobState) Abandon(host string, from, to, now time.Time) {
	run := JobRun{Attempt: 1, Manual: true, Host: host, Started: from}
	for _, r := range s.Runs {
		inTime := !r.Started.Before(from) && !r.Started.After(to)
		if r.Manual && r.Host == host && inTime {
			run = r
		}
	}
	if run.Outcome == "" {
		run.Expires = now.Add(-time.Millisecond)
		s.Add(run, now)
	}
}

// TTL returns how long the store must keep the state.
func (s *JobState) TTL(now time.Time) time.Duration {
	switch wait := max(s.Due.Sub(now), 0); {
	case s.Paused() || wait > driver.MaxValueTTL-tickRetention:
		return 0
	case s.IsEmpty() && s.mark().IsZero():
		return IdleTTL
	default:
		return wait + tickRetention
	}
}

// IsEmpty reports whether the state has nothing to show.
func (s *JobState) IsEmpty() bool {
	return s.Schedule == "" && len(s.Pauses) == 0 && len(s.Runs) == 0 && s.Failure.Outcome == ""
}

// SplitStates takes the states of jobs and groups out of a list, and returns them by name. It sorts
// the rest by name. A job that has only a state gets a record without a kind.
func SplitStates(all []Record) (rest []Record, states map[string]*JobState, groups map[string]*GroupState) {
	states, groups, named := map[string]*JobState{}, map[string]*GroupState{}, map[string]bool{}
	for _, r := range all {
		job, isJob := strings.CutPrefix(r.Name, JobPrefix)
		group, isGroup := strings.CutPrefix(r.Name, GroupPrefix)
		switch {
		case isGroup && r.Kind == Group:
			groups[group] = r.Group
		case !isJob || r.Kind != Job:
			rest, named[r.Name] = append(rest, r), true
		case r.Job != nil && !r.Job.IsEmpty():
			states[job] = r.Job
		}
	}
	for name := range states {
		if !named[name] {
			rest = append(rest, Record{Name: name})
		}
	}
	slices.SortStableFunc(rest, func(a, b Record) int { return strings.Compare(a.Name, b.Name) })
	return rest, states, groups
}

func prepend[T any](first T, rest []T, limit int) []T {
	return slices.Concat([]T{first}, rest[:min(len(rest), limit-1)])
}
