package output

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Record is one hold in the JSON output of ls, show and unlock. Fields that are
// unknown or do not apply are omitted.
type Record struct {
	Name        string     `json:"name"`
	Key         string     `json:"key,omitempty"` // the full key or node path, if the store has one
	Kind        string     `json:"kind"`
	State       string     `json:"state"` // held, resting, revoked or, from unlock, free
	Token       int64      `json:"token,omitempty"`
	Holder      *Holder    `json:"holder"`
	Fingerprint string     `json:"fingerprint"`
	Foreign     bool       `json:"foreign,omitempty"` // held through another library
	Until       *time.Time `json:"until,omitempty"`   // the expiry time unless renewed
	Left        *float64   `json:"left,omitempty"`    // seconds
	Session     bool       `json:"session,omitempty"` // ZooKeeper only: the hold ends with a session
	Waiters     *int       `json:"waiters,omitempty"` // waiting clients
	Votes       string     `json:"votes,omitempty"`   // quorum only: the servers that have the hold
	Unsure      bool       `json:"unsure,omitempty"`  // quorum only: too few servers replied
	Store       string     `json:"store,omitempty"`   // show only: the kind of store
	Scope       string     `json:"scope,omitempty"`   // show only: the user and directory, or the URL
	Queue       []Waiter   `json:"queue,omitempty"`   // show only, in the first record: the waiters in order
	Readers     int        `json:"readers,omitempty"` // unlock only: the readers that still hold the lock
	Permits     int        `json:"permits,omitempty"` // the permits of this hold
	Usage                  // of the whole semaphore
	Stored                 // of a leader or a run per period

	Deadlock []DeadlockMember `json:"deadlock,omitempty"` // ls and show only

	Unrecognized bool `json:"unrecognized,omitempty"` // it may be other data than a lock
}

// NewRecord converts h for JSON.
func NewRecord(h holdfast.Holder) Record {
	r := Record{
		Name: h.Name, Key: h.Key, Kind: h.Kind, State: holdState(h), Token: h.Token,
		Holder: NewHolder(h), Fingerprint: h.Fingerprint, Foreign: h.Foreign, Votes: h.Votes, Unsure: h.Unsure,
		Session: h.Session, Permits: h.Permits, Usage: Usage{Limit: h.Limit}, Unrecognized: h.Unrecognized,
	}
	if !h.Until.IsZero() {
		r.Until, r.Left = jsonTime(h.Until), Seconds(timeLeft(h))
	}
	if h.Waiters >= 0 {
		r.Waiters = &h.Waiters
	}
	return r
}

func holdState(h holdfast.Holder) string {
	switch {
	case h.Revoked:
		return "revoked"
	case h.Resting:
		return "resting"
	}
	return "held"
}

// NewRecords converts hs, which is sorted by name, for JSON.
func NewRecords(hs []holdfast.Holder) []Record {
	rs := make([]Record, 0, len(hs))
	for _, group := range GroupShared(hs) {
		usage := UsageOf(group)
		for _, h := range group {
			r := NewRecord(h)
			r.Usage = usage
			rs = append(rs, r)
		}
	}
	return rs
}

// WriteRecords writes each record as a line of JSON to standard output.
func WriteRecords[T any](rs ...T) error {
	var b strings.Builder
	for _, r := range rs {
		line, err := jsonLine(r)
		if err != nil {
			return err
		}
		b.WriteString(line)
	}
	return Write(b.String())
}

// jsonLine encodes v as one line that is safe to print on a terminal.
func jsonLine(v any) (string, error) {
	b, err := json.Marshal(v)
	return string(escapeJSON(b)) + "\n", err
}
