package record

import (
	"cmp"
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

// Add records the latest news of a run.
func (s *JobState) Add(run JobRun, now time.Time) {
	run.Host, run.Text = Cut(run.Host, maxEarlierText), Cut(MaskSecrets(run.Text), 2*maxEarlierText)
	switch same := s.Failure.Outcome != "" && s.Failure.is(run); {
	case run.Outcome == "":
	case run.Outcome == Succeeded:
		if same { // It had only seemed to be interrupted.
			s.Failure = JobRun{}
		}
		if run.End().After(s.Success) {
			s.Success = run.End()
		}
	case run.Manual && run.Output == "" && s.Failure.Output != "": // An operator still needs that.
	case same && run.Output != "", !same && !run.End().Before(s.Failure.End()):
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
	slices.SortStableFunc(s.Runs, func(a, b JobRun) int { return b.Started.Compare(a.Started) })
	kept := s.Runs[:0]
	for i, r := range s.Runs { // A long run stays for a while, so that its crash is noticed.
		if i < MaxRuns || len(kept) < 2*MaxRuns && r.Outcome == "" && now.Sub(r.Expires) < IdleTTL {
			kept = append(kept, r)
		}
	}
	s.Runs = kept
}

// TTL returns how long the store must keep the state.
func (s *JobState) TTL(now time.Time) time.Duration {
	switch wait := max(s.Due.Sub(now), 0); {
	case s.Paused() || wait > driver.MaxValueTTL-tickRetention:
		return 0
	case s.IsEmpty():
		return IdleTTL
	default:
		return wait + tickRetention
	}
}

// IsEmpty reports whether the state has nothing to show.
func (s *JobState) IsEmpty() bool {
	return s.Schedule == "" && len(s.Pauses) == 0 && len(s.Runs) == 0 && s.Failure.Outcome == ""
}

// SplitStates takes the states of jobs out of a sorted list, and returns them by the job's name. A job
// that has only a state gets a record without a kind.
func SplitStates(all []Record) (rest []Record, states map[string]*JobState) {
	states, named := map[string]*JobState{}, map[string]bool{}
	for _, r := range all {
		if name, ok := strings.CutPrefix(r.Name, JobPrefix); !ok || r.Kind != Job {
			rest, named[r.Name] = append(rest, r), true
		} else if r.Job != nil && !r.Job.IsEmpty() {
			states[name] = r.Job
		}
	}
	for name := range states {
		if !named[name] {
			rest = append(rest, Record{Name: name})
		}
	}
	slices.SortStableFunc(rest, func(a, b Record) int { return strings.Compare(a.Name, b.Name) })
	return rest, states
}

func prepend[T any](first T, rest []T, limit int) []T {
	return slices.Concat([]T{first}, rest[:min(len(rest), limit-1)])
}
