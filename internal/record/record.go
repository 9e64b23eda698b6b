// Package record reads, writes and watches the state that elections, runs per period and
// latches keep in a store's values. The root package builds those kinds from it.
package record

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Kind is the use of a name.
type Kind string

// The kinds that have a record.
const (
	Election Kind = "election"
	Once     Kind = "once"
	Latch    Kind = "latch"
	Waits    Kind = "waits" // see package deadlock
	Job      Kind = "job"   // the state of a scheduled job; see JobPrefix
	Group    Kind = "group" // the replicas of "holdfast cron"; see GroupPrefix

	Requests Kind = "requests" // for manual runs of one job; see RequestPrefix
	Inbox    Kind = "inbox"    // the latest of those requests in one group
)

// Record is the decoded form of a driver.Value. It is stored as JSON, and readers ignore the
// fields that they do not know.
type Record struct {
	Name    string        `json:"-"`
	Version int64         `json:"-"` // 0 if the name has no record
	Age     time.Duration `json:"-"`

	Kind Kind `json:"kind"`

	// The leader or the last run. Token is 0 if there is none.
	Token int64  `json:"token,omitempty"`
	Text  string `json:"text,omitempty"` // the leader's value, or the details of a run's outcome
	Host  string `json:"host,omitempty"`
	PID   int    `json:"pid,omitempty"`

	// The last run only.
	Period  time.Duration `json:"period_ns,omitempty"`
	Outcome string        `json:"outcome,omitempty"` // empty until it has finished
	Took    time.Duration `json:"took_ns,omitempty"` // from its first record to this one

	// Runs only. A record that an earlier release stored may lack these fields.
	Starting bool          `json:"starting,omitempty"` // the work has not begun, so the run may still be undone
	Program  string        `json:"program,omitempty"`
	Schedule string        `json:"schedule,omitempty"`
	Tick     time.Time     `json:"tick,omitzero"`
	Next     time.Time     `json:"next,omitzero"`      // the tick after Tick
	Retries  int           `json:"retries,omitempty"`  // the earlier attempts of this tick or period
	Delay    time.Duration `json:"delay_ns,omitempty"` // from the start of the first of them to that of this one
	Started  time.Time     `json:"started,omitzero"`   // on the clock of Host
	Ran      time.Duration `json:"ran_ns,omitempty"`   // from its start to its end
	Success  time.Time     `json:"success,omitzero"`   // the end of the latest success before the last run
	Earlier  []EarlierRun  `json:"earlier,omitempty"`  // the latest first

	// A latch only.
	Count   int64  `json:"count,omitempty"`
	Round   int64  `json:"round,omitempty"`
	Updates []byte `json:"updates,omitempty"` // the IDs of the latest updates, 8 bytes each
	Unset   bool   `json:"-"`                 // as in driver.Latch; only ReadLatch sets it

	// A store's own latch only, as in driver.Latch.
	Stamp  int64   `json:"-"`
	Stamps []int64 `json:"-"`

	// A record of waits only.
	Waits json.RawMessage `json:"waits,omitempty"`

	// The state of a job only.
	Job *JobState `json:"job,omitempty"`

	// A group only.
	Group *GroupState `json:"group,omitempty"`

	// A job's requests and a group's inbox only. The latest comes first.
	Requests []RunRequest `json:"requests,omitempty"`
	Notices  []Notice     `json:"notices,omitempty"`
	Recheck  Recheck      `json:"recheck,omitzero"`
}

// IdleTTL is how long the record of a reset job or an election without a leader is kept. It
// makes the store reject a late copy of an earlier write.
const IdleTTL = time.Hour

func decode(v driver.Value) (Record, error) {
	r := Record{Name: v.Name, Version: v.Version, Age: v.Age}
	if v.Version == 0 {
		return r, nil
	}
	if err := json.Unmarshal(v.Data, &r); err != nil || r.Kind == "" || r.Count < 0 || r.Retries < 0 || r.Retries > math.MaxInt16 {
		return r, fmt.Errorf("%w: the value of %q is not a Holdfast record; delete it from the store", driver.ErrCorrupt, v.Name)
	}
	if r.Kind == Once { // Earlier releases stored the texts as they were.
		r.Text = MaskSecrets(r.Text)
		for i, e := range r.Earlier {
			r.Earlier[i].Text = MaskSecrets(e.Text)
		}
	}
	return r, nil
}

func (r Record) encode() []byte {
	data, _ := json.Marshal(r) // cannot fail for these types
	return data
}

// Check returns an error unless the name is unused or has the wanted kind.
func (r Record) Check(wanted Kind) error {
	switch {
	case r.Version == 0 || r.Kind == wanted:
		return nil
	case r.Kind == Latch && r.Count == 0 && r.Age >= IdleTTL: // A latch set by mistake would block a job for months.
		return nil
	case r.Token == 0 && r.Count == 0:
		return fmt.Errorf("%w, or wait until an hour after its last use", KindError(r.Kind.String(), wanted))
	}
	return KindError(r.Kind.String(), wanted)
}

// NextVersion returns the version of the record that replaces r by compare-and-set, as those
// of runs and latches do. A first version comes from the clock, so that it is above those of an
// earlier record that has expired. A leader's versions follow from its token instead.
//
// All versions of runs follow the clock. After a restored backup, a new run then outranks one that
// the store has lost, whose report may still be on its way.
func (r Record) NextVersion() int64 {
	if r.Version == 0 || r.Kind == Once {
		return max(time.Now().UnixMicro(), r.Version+1)
	}
	return r.Version + 1
}

// String returns the kind with an article, for messages.
func (k Kind) String() string {
	switch k {
	case Election:
		return "an election"
	case Once:
		return "a scheduled job or a run per period"
	case Latch:
		return "a latch"
	}
	return fmt.Sprintf("a %q", string(k))
}

// KindError returns an ErrKind that names both kinds.
func KindError(inUse string, wanted Kind) error {
	return lockerr.Matching(fmt.Errorf("the name is in use as %s, not as %v; choose another name", inUse, wanted), driver.ErrKind)
}
