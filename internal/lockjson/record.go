package lockjson

import (
	"time"

	"github.com/holdfast-go/holdfast"
)

// Unheld is a [holdfast.Record] without a hold. Its kind is never that of a [Hold].
type Unheld struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`
	State string `json:"state"`
	Stored
}

// NewUnheld converts r.
func NewUnheld(r holdfast.Record) Unheld {
	return Unheld{Name: r.Name, Kind: r.Kind, State: RecordState(r), Stored: NewStored(r)}
}

// RecordState returns the state of a record that has no hold, such as "closed".
func RecordState(r holdfast.Record) string {
	switch {
	case r.Kind == "election":
		return "leading"
	case r.Kind == "once":
		return string(r.LastRun.Outcome)
	case r.Count == 0:
		return "open"
	}
	return "closed"
}

// Stored is the content of a [holdfast.Record].
type Stored struct {
	Leader  *Leader `json:"leader,omitempty"`
	LastRun *Run    `json:"last_run,omitempty"`
	Count   int     `json:"count,omitempty"` // of a closed latch
}

// NewStored converts r, which may be zero.
func NewStored(r holdfast.Record) Stored {
	s := Stored{Leader: NewLeader(r.Leader), Count: r.Count}
	if run := r.LastRun; r.Kind == "once" {
		s.LastRun = &Run{
			Outcome: run.Outcome, Details: run.Details, Started: Time(run.Started), Period: Seconds(run.Period),
			Due: Time(run.Due), Token: run.Token, Host: run.Host, PID: run.PID,
		}
		if run.Took > 0 {
			s.LastRun.Took = Seconds(run.Took)
		}
	}
	return s
}

// A Run is the last run of a period.
type Run struct {
	Outcome holdfast.Outcome `json:"outcome"`
	Details string           `json:"details,omitempty"`
	Started time.Time        `json:"started"`
	Took    *float64         `json:"took,omitempty"` // seconds
	Period  *float64         `json:"period"`         // seconds
	Due     time.Time        `json:"due"`
	Token   int64            `json:"token"`
	Host    string           `json:"host,omitempty"`
	PID     int              `json:"pid,omitempty"`
}

// A Leader is the leader of an election.
type Leader struct {
	Value string `json:"value"`
	Token int64  `json:"token"`
	Host  string `json:"host,omitempty"`
	PID   int    `json:"pid,omitempty"`
}

// NewLeader converts l. It returns nil if there is no leader.
func NewLeader(l holdfast.Leader) *Leader {
	if l.Token == 0 {
		return nil
	}
	return &Leader{Value: l.Value, Token: l.Token, Host: l.Host, PID: l.PID}
}
