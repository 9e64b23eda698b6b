package deadlock

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

// callsSuffix follows the name of an agent's record of waits in that of its calls. The record has
// the same kind, so that released clients do not list it.
const callsSuffix = ":calls"

// callsInterval is how often an agent looks at its calls, and how old they must be to be recorded.
const callsInterval = 2 * time.Second

// An Agent lets operators see the processes for which a client acquires locks, instead of the
// client's own. It has Program and PID, or Calls, or all three.
type Agent struct {
	// Program and PID name the only process that the client serves. That process may outlive
	// the client, so SQLite then keeps a dead client's locks until they expire.
	Program string
	PID     int

	// Calls returns the current calls in a new slice. The client asks every two seconds, and records
	// the oldest hundred in the store, unless that is a quorum. With a PID, it records only the calls that
	// wait for its own leases, because the store already shows all others.
	Calls func() []Call
}

// Serves reports whether the client acquires locks for other processes.
func (a Agent) Serves() bool { return a.PID != 0 || a.Calls != nil }

// A Call is the stored form of a wait or a hold that an agent has for another process.
type Call struct {
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid"`
	Program string `json:"program"`
	Label   string `json:"label,omitempty"`

	Name   string `json:"name"`
	Kind   string `json:"kind"`
	Ticket bool   `json:"ticket,omitempty"` // it waits with a ticket of its own
	Since  int64  `json:"since_ms"`
	Hold   string `json:"hold,omitempty"` // the fingerprint, once it has been granted
}

// HolderOf returns the call that has a hold, or the zero Call.
func HolderOf(calls []Call, fingerprint string) Call {
	for _, c := range calls {
		if c.Hold != "" && c.Hold == fingerprint {
			return c
		}
	}
	return Call{}
}

// Describe overwrites the description of an agent with that of the caller, if it is known.
func (c Call) Describe(host *string, pid *int, program, label *string) {
	if c.PID != 0 {
		*host, *pid, *program, *label = cmp.Or(c.Host, *host), c.PID, c.Program, c.Label
	}
}

// Calls returns the recorded calls of an agent, oldest first, or nothing if they cannot be read.
func (s *Store) Calls(ctx context.Context, owner string) (calls []Call) {
	r, err := s.records.Get(ctx, recordPrefix+owner+callsSuffix, 0)
	if err != nil || r.Kind != record.Waits || r.Age > staleAfter || json.Unmarshal(r.Waits, &calls) != nil {
		return nil
	}
	return calls
}

// RecordCalls keeps the record of an agent's calls up to date until ctx is done. Short calls cost
// no request. After a failed write it pauses, because a store that refuses the record may go on doing so.
func (s *Store) RecordCalls(ctx context.Context, owner string, current func() []Call) {
	var written []Call
	var at time.Time
	for backoff.Sleep(ctx, callsInterval); ctx.Err() == nil; backoff.Sleep(ctx, callsInterval) {
		calls := oldest(current())
		if slices.Equal(calls, written) && (len(calls) == 0 || time.Since(at) < refreshAfter) {
			continue
		}
		if s.writeCalls(ctx, owner, calls) {
			written, at = calls, time.Now()
		} else {
			backoff.Sleep(ctx, refreshAfter)
		}
	}
}

// oldest selects the calls to record. Holds come first, because each of them explains many waits.
func oldest(calls []Call) []Call {
	limit := time.Now().Add(-callsInterval).UnixMilli()
	calls = slices.DeleteFunc(calls, func(c Call) bool { return c.Since > limit })
	slices.SortFunc(calls, func(a, b Call) int {
		return cmp.Or(cmp.Compare(len(b.Hold), len(a.Hold)), cmp.Compare(a.Since, b.Since), cmp.Compare(a.Name, b.Name), cmp.Compare(a.PID, b.PID), cmp.Compare(a.Hold, b.Hold))
	})
	return calls[:min(len(calls), maxCalls)]
}

func (s *Store) writeCalls(ctx context.Context, owner string, calls []Call) bool {
	name := recordPrefix + owner + callsSuffix
	old, err := s.records.Get(ctx, name, 0)
	if err != nil || old.Check(record.Waits) != nil {
		return false
	}
	r := record.Record{Name: name, Version: old.NextVersion(), Kind: record.Waits, Waits: encodeFitting(calls)}
	result, err := s.records.Put(ctx, r, old.Version, driver.MinValueTTL, 0)
	return err == nil && result.Written
}
