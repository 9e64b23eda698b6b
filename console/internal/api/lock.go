package api

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
)

// An entry is a hold or a record without a hold, as in the output of "holdfast ls --json".
type entry struct {
	Name         string    `json:"name"`
	Key          string    `json:"key,omitempty"`
	Kind         string    `json:"kind"`
	State        string    `json:"state"`
	Token        int64     `json:"token,omitempty"`
	Holder       *process  `json:"holder,omitempty"`
	Fingerprint  string    `json:"fingerprint,omitempty"`
	Foreign      bool      `json:"foreign,omitempty"`
	Unrecognized bool      `json:"unrecognized,omitempty"`
	Until        time.Time `json:"until,omitzero"`
	Left         *float64  `json:"left,omitempty"`
	Session      bool      `json:"session,omitempty"`
	Waiters      *int      `json:"waiters,omitempty"`
	Votes        string    `json:"votes,omitempty"`
	Unsure       bool      `json:"unsure,omitempty"`
	Permits      int       `json:"permits,omitempty"`
	InUse        int       `json:"permits_in_use,omitempty"`
	Limit        int       `json:"limit,omitempty"`
	Leader       *leader   `json:"leader,omitempty"`
	LastRun      *run      `json:"last_run,omitempty"`
	Count        int       `json:"count,omitempty"`
	Deadlock     []member  `json:"deadlock,omitempty"`
}

type process struct {
	Host     string    `json:"host,omitempty"`
	PID      int       `json:"pid,omitempty"`
	Program  string    `json:"program,omitempty"`
	Label    string    `json:"label,omitempty"`
	Owner    string    `json:"owner,omitempty"`
	Since    time.Time `json:"since,omitzero"`
	Resting  bool      `json:"resting,omitempty"`
	Detached bool      `json:"detached,omitempty"`
}

type leader struct {
	Value string `json:"value"`
	Token int64  `json:"token"`
	Host  string `json:"host,omitempty"`
	PID   int    `json:"pid,omitempty"`
}

type run struct {
	Outcome holdfast.Outcome `json:"outcome"`
	Details string           `json:"details,omitempty"`
	Started time.Time        `json:"started"`
	Took    float64          `json:"took,omitempty"`
	Period  float64          `json:"period"`
	Due     time.Time        `json:"due"`
	Token   int64            `json:"token"`
	Host    string           `json:"host,omitempty"`
	PID     int              `json:"pid,omitempty"`
}

func newEntries(l *snapshot.Lock, cycles map[string][]member) []entry {
	entries := make([]entry, 0, len(l.Holds))
	for _, h := range l.Holds {
		e := entry{
			Name: h.Name, Key: h.Key, Kind: h.Kind, State: snapshot.HoldState(h), Token: h.Token, Holder: newProcess(h),
			Fingerprint: h.Fingerprint, Foreign: h.Foreign, Until: utc(h.Until), Session: h.Session, Votes: h.Votes,
			Unsure: h.Unsure, Permits: h.Permits, InUse: l.InUse, Limit: l.Limit, Deadlock: cycles[h.Fingerprint],
			Unrecognized: h.Unrecognized,
		}
		if !h.Until.IsZero() {
			e.Left = new(seconds(max(h.Until.Sub(l.ReadAt), 0)))
		}
		if h.Waiters >= 0 {
			e.Waiters = new(h.Waiters)
		}
		if l.HeldForRecord() {
			e.setRecord(l.Record)
		}
		entries = append(entries, e)
	}
	if l.Record != nil && !l.HeldForRecord() {
		e := entry{Name: l.Name, Kind: l.Record.Kind, State: snapshot.RecordState(l.Record)}
		e.setRecord(l.Record)
		entries = append(entries, e)
	}
	return entries
}

func (e *entry) setRecord(r *holdfast.Record) {
	e.Count = r.Count
	switch last := r.LastRun; r.Kind {
	case "election":
		e.Leader = &leader{Value: r.Leader.Value, Token: r.Leader.Token, Host: r.Leader.Host, PID: r.Leader.PID}
	case "once":
		e.LastRun = &run{
			Outcome: last.Outcome, Details: last.Details, Started: utc(last.Started), Took: seconds(last.Took),
			Period: seconds(last.Period), Due: utc(last.Due), Token: last.Token, Host: last.Host, PID: last.PID,
		}
	}
}

func newProcess(h holdfast.Holder) *process {
	return &process{
		Host: h.Host, PID: h.PID, Program: h.Program, Label: h.Label, Owner: h.Owner,
		Since: utc(h.Since), Resting: h.Resting, Detached: h.Detached,
	}
}

func utc(t time.Time) time.Time { return t.UTC().Round(time.Millisecond) }

func seconds(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }
