// Package state has the record of a name and the rules that change it. It does no I/O and
// reads no clock, so the same rules decide both what to write and when to wake a waiter.
package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Format is the version of the stored form.
const Format = 1

// Limits of a record. Every change rewrites all of it.
const (
	MaxHolders = 128
	MaxTickets = 128
	MaxLoose   = 32 // of the tickets
	MaxBytes   = 200 << 10

	maxWrites = 16
)

// A Time is a reading of the server's clock, in microseconds since 1970.
type Time int64

// TimeOf converts t. The zero time becomes 0.
func TimeOf(t time.Time) Time {
	if t.IsZero() {
		return 0
	}
	return Time(t.UnixMicro())
}

// Add returns t+d, rounded up.
func (t Time) Add(d time.Duration) Time { return t + Time((d+time.Microsecond-1)/time.Microsecond) }

// Sub returns t-u.
func (t Time) Sub(u Time) time.Duration { return t.Time().Sub(u.Time()) }

// Time converts t.
func (t Time) Time() time.Time { return time.UnixMicro(int64(t)) }

// A Record is all that is stored for a lock, or for a value.
type Record struct {
	Format  int      `json:"holdfast"`
	Name    string   `json:"name"`
	Serial  int64    `json:"serial"`  // counts the writes
	Writes  []string `json:"writes"`  // the random IDs of the latest writes, by which a client finds its own
	Written Time     `json:"written"` // the time of the last write

	Token   int64             `json:"token,omitempty"` // the latest one granted
	Holds   []Entry           `json:"holds,omitempty"` // in order of token
	Tickets []Entry           `json:"tickets,omitempty"`
	Foreign Entry             `json:"foreign,omitzero"` // another library's hold, as a client has observed it
	Clients map[string]Client `json:"clients,omitempty"`

	Turn  Term `json:"turn,omitzero"`  // see Tx.updateTurn
	Pause Term `json:"pause,omitzero"` // see Tx.updatePause and Tx.updateRush
	Rush  Rush `json:"rush,omitzero"`

	Value Value `json:"value,omitzero"`
}

// A Term is a period that is over once a client has seen its Stamp for TTL, or the server's
// clock has reached End. The zero Term stands for none.
type Term struct {
	Stamp string        `json:"stamp"` // new with each renewal
	TTL   time.Duration `json:"ttl"`
	End   Time          `json:"end"` // 0 in an observed hold that was not written yet

	Passed uint `json:"passed,omitempty"` // the writes of Try since a hold's renewal became overdue

	// Rough means that End is set from Now.Rough and compared with it. No holder may rely on such a term.
	Rough bool `json:"rough,omitempty"`
}

func (t Term) exists() bool { return t.Stamp != "" }

// An Entry is a hold or a ticket.
type Entry struct {
	Owner string      `json:"owner"`
	Kind  driver.Kind `json:"kind"`
	Since Time        `json:"since"`
	Term

	Permits  int `json:"permits,omitempty"`
	Capacity int `json:"capacity,omitempty"`

	Token    int64 `json:"token,omitempty"`
	Resting  bool  `json:"resting,omitempty"`
	Revoked  bool  `json:"revoked,omitempty"`
	Detached bool  `json:"detached,omitempty"`

	// Loose is the time for which a loose ticket keeps a free lock. It is 0 in a fair ticket.
	Loose time.Duration `json:"loose,omitempty"`
}

// Decode parses a record. Its errors match driver.ErrKind or driver.ErrCorrupt, and do not
// quote the data, which may be anyone's.
func Decode(key string, data []byte) (Record, error) {
	var r Record
	err := json.Unmarshal(data, &r)
	switch {
	case r.Format <= 0:
		return r, fmt.Errorf("%w: %q is not a Holdfast record; choose another name, or delete it", driver.ErrKind, key)
	case r.Format > Format:
		return r, fmt.Errorf("%w: %q has format %d, and this version reads %d; upgrade Holdfast", driver.ErrCorrupt, key, r.Format, Format)
	case err != nil:
		err = errors.New("a field has the wrong type")
	default:
		err = r.check()
	}
	if err != nil {
		return r, fmt.Errorf("%w: in %q, %w; delete it while nobody holds the lock", driver.ErrCorrupt, key, err)
	}
	return r, nil
}

func (r *Record) check() error {
	incomplete := func(e Entry) bool {
		return e.Owner == "" || e.Kind < driver.Mutex || e.Kind > driver.Permit || !e.exists() || e.TTL <= 0 || e.End <= 0 ||
			e.Token > r.Token || e.Kind == driver.Permit && driver.CheckPermits(e.Permits, e.Capacity) != nil
	}
	switch {
	case driver.CheckName(r.Name) != nil:
		return errors.New("the name is invalid")
	case slices.ContainsFunc(r.Holds, incomplete):
		return errors.New("a hold is invalid")
	case slices.ContainsFunc(r.Tickets, incomplete):
		return errors.New("a ticket is invalid")
	}
	return nil
}

// Encode returns the stored form of r.
func (r *Record) Encode() []byte {
	data, _ := json.Marshal(r) // no field can fail
	if len(data) > MaxBytes {
		r.Clients = nil // they only inform operators, and nothing else can be so large
		data, _ = json.Marshal(r)
	}
	return data
}

// terms yields all terms of r.
func (r *Record) terms(yield func(Term) bool) {
	for _, entries := range [][]Entry{r.Holds, r.Tickets} {
		for i := range entries {
			if !yield(entries[i].Term) {
				return
			}
		}
	}
	for _, t := range []Term{r.Foreign.Term, r.Turn, r.Pause, r.Rush.Term} {
		if t.exists() && !yield(t) {
			return
		}
	}
}

// InUse reports whether r has a hold or a ticket.
func (r *Record) InUse() bool { return len(r.Holds) > 0 || len(r.Tickets) > 0 || r.Foreign.exists() }

// IdleTime is how long an unused record is kept. It must far exceed any delay of a request,
// and any error of the clock from which the name's tokens then continue.
const IdleTime = 24 * time.Hour

// Idle reports whether r may be deleted at the time now.
func (r *Record) Idle(now Time) bool {
	last := max(r.Written, Time(r.Token))
	for t := range r.terms {
		last = max(last, t.End)
	}
	return now.Sub(last) > IdleTime && !r.Value.live(now)
}
