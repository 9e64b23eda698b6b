// Package lockjson has the JSON objects that the command and the console share. Their field
// names are a compatibility promise. Fields that are unknown or do not apply are omitted.
package lockjson

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Time converts t for a JSON field.
func Time(t time.Time) time.Time { return record.Stamp(t.Round(time.Millisecond)) }

// Seconds converts d for a JSON field, with millisecond precision.
func Seconds(d time.Duration) *float64 { return new(float64(d.Milliseconds()) / 1000) }

// SecondsIfAny is like Seconds, but returns nil unless d is positive.
func SecondsIfAny(d time.Duration) *float64 {
	if d <= 0 {
		return nil
	}
	return Seconds(d)
}

// A Client is the process that holds a lock or waits for it.
type Client struct {
	Host     string    `json:"host,omitempty"`
	PID      int       `json:"pid,omitempty"`
	Program  string    `json:"program,omitempty"`
	Label    string    `json:"label,omitempty"`
	Owner    string    `json:"owner,omitempty"` // short form of the owner ID
	Since    time.Time `json:"since,omitzero"`
	Resting  bool      `json:"resting,omitempty"`  // released, but the minimum hold has not passed
	Detached bool      `json:"detached,omitempty"` // the other fields describe the client that detached the lock

	SilentSince time.Time `json:"silent_since,omitzero"` // the holder's last renewal, if the next is overdue
}

// NewClient returns the client of h.
func NewClient(h holdfast.Holder) *Client {
	return &Client{
		Host: h.Host, PID: h.PID, Program: h.Program, Label: h.Label, Owner: h.Owner,
		Since: Time(h.Since), Resting: h.Resting, Detached: h.Detached, SilentSince: Time(h.SilentSince),
	}
}

// A Hold is one holder of a lock.
type Hold struct {
	Name        string    `json:"name"`
	Key         string    `json:"key,omitempty"` // the full key or node path, if the store has one
	Kind        string    `json:"kind"`
	State       string    `json:"state"` // held, resting, revoked or, from unlock, free
	Token       int64     `json:"token,omitempty"`
	Holder      *Client   `json:"holder"`
	Fingerprint string    `json:"fingerprint"`
	Foreign     bool      `json:"foreign,omitempty"` // held through another library
	Until       time.Time `json:"until,omitzero"`    // the expiry time unless renewed
	Left        *float64  `json:"left,omitempty"`    // seconds
	Session     bool      `json:"session,omitempty"` // ZooKeeper only: the hold ends with a session
	Waiters     *int      `json:"waiters,omitempty"` // absent if unknown
	Votes       string    `json:"votes,omitempty"`   // quorum only: the servers that have the hold
	Unsure      bool      `json:"unsure,omitempty"`  // quorum only: too few servers replied
	Store       string    `json:"store,omitempty"`   // show only: the kind of store
	Scope       string    `json:"scope,omitempty"`   // show only: the user and directory, or the URL
	Place       string    `json:"place,omitempty"`   // show only: what the defaults resolved to
	Queue       []Waiter  `json:"queue,omitempty"`   // show only, in the first hold: the waiters in order
	Readers     int       `json:"readers,omitempty"` // unlock only: the readers that still hold the lock
	Permits     int       `json:"permits,omitempty"` // the permits of this hold
	Usage                 // of the whole semaphore
	Stored                // of a leader or a run per period

	Deadlock []DeadlockMember  `json:"deadlock,omitempty"`
	Group    *shardgroup.Group `json:"group,omitempty"` // show only, in the first hold

	Unrecognized   bool `json:"unrecognized,omitempty"`    // it may be other data than a lock
	WaitersUnknown bool `json:"waiters_unknown,omitempty"` // the store cannot count them
}

// NewHold converts h. The time that is left counts from now.
func NewHold(h holdfast.Holder, now time.Time) Hold {
	hold := Hold{
		Name: h.Name, Key: h.Key, Kind: h.Kind, State: HoldState(h), Token: h.Token, Holder: NewClient(h),
		Fingerprint: h.Fingerprint, Foreign: h.Foreign, Until: Time(h.Until), Votes: h.Votes, Unsure: h.Unsure,
		Session: h.Session, Permits: h.Permits, Limit: h.Limit, Unrecognized: h.Unrecognized,
	}
	if !h.Until.IsZero() {
		hold.Left = Seconds(max(h.Until.Sub(now), 0))
	}
	if hold.WaitersUnknown = h.Waiters < 0; !hold.WaitersUnknown {
		hold.Waiters = new(h.Waiters)
	}
	return hold
}

// HoldState returns "held", "revoked" or "resting".
func HoldState(h holdfast.Holder) string {
	switch {
	case h.Revoked:
		return "revoked"
	case h.Resting:
		return "resting"
	}
	return "held"
}

// Usage is the state of a semaphore. It is zero for any other lock.
type Usage struct {
	InUse int `json:"permits_in_use,omitempty"`
	Limit int `json:"limit,omitempty"` // 0 if only other libraries' clients hold permits
}

// UsageOf adds up the permits of a lock's holds.
func UsageOf(hs []holdfast.Holder) (u Usage) {
	for _, h := range hs {
		u.InUse, u.Limit = u.InUse+h.Permits, max(u.Limit, h.Limit)
	}
	return u
}

// A Waiter is one place in a lock's queue.
type Waiter struct {
	Kind    string  `json:"kind"`
	Client  *Client `json:"client"`            // its Since is the time of arrival
	Foreign bool    `json:"foreign,omitempty"` // it waits through another library
	Permits int     `json:"permits,omitempty"` // the permits that it waits for
}

// NewWaiter converts w.
func NewWaiter(w holdfast.Waiter) Waiter {
	client := &Client{Host: w.Host, PID: w.PID, Program: w.Program, Label: w.Label, Owner: w.Owner, Since: Time(w.Since)}
	return Waiter{Kind: w.Kind, Client: client, Foreign: w.Foreign, Permits: w.Permits}
}

// NewQueue converts ws. The result is not nil.
func NewQueue(ws []holdfast.Waiter) []Waiter {
	queue := make([]Waiter, len(ws))
	for i, w := range ws {
		queue[i] = NewWaiter(w)
	}
	return queue
}

// A DeadlockMember is one holder in a deadlock.
type DeadlockMember struct {
	Host     string    `json:"host,omitempty"`
	PID      int       `json:"pid,omitempty"`
	Program  string    `json:"program,omitempty"`
	Label    string    `json:"label,omitempty"`
	Owner    string    `json:"owner"`
	Holds    string    `json:"holds"`
	WaitsFor string    `json:"waits_for"`
	Kind     string    `json:"kind"`
	Since    time.Time `json:"since,omitzero"` // the start of the wait

	NestedPID int `json:"nested_pid,omitempty"` // the nested run that waits
}

// NewDeadlock converts d.
func NewDeadlock(d holdfast.Deadlock) (members []DeadlockMember) {
	for _, m := range d.Members {
		members = append(members, DeadlockMember{
			Host: m.Host, PID: m.PID, Program: m.Program, Label: m.Label, Owner: m.Owner,
			Holds: m.Holds, WaitsFor: m.WaitsFor, Kind: m.Kind, Since: Time(m.Since), NestedPID: m.NestedPID,
		})
	}
	return members
}

// Deadlocks maps the fingerprint of each hold in a deadlock to that deadlock.
type Deadlocks map[string]*holdfast.Deadlock

// NewDeadlocks indexes ds.
func NewDeadlocks(ds []holdfast.Deadlock) Deadlocks {
	index := make(Deadlocks)
	for i, d := range ds {
		for _, m := range d.Members {
			index[m.Fingerprint] = &ds[i]
		}
	}
	return index
}

// Of returns the deadlocks that any of the holds is in.
func (index Deadlocks) Of(hs []holdfast.Holder) (ds []*holdfast.Deadlock) {
	for _, h := range hs {
		if d := index[h.Fingerprint]; d != nil && !slices.Contains(ds, d) {
			ds = append(ds, d)
		}
	}
	return ds
}

// Annotate adds its deadlock to r, if it is in one.
func (index Deadlocks) Annotate(r *Hold) {
	if d := index[r.Fingerprint]; d != nil {
		r.Deadlock = NewDeadlock(*d)
	}
}
