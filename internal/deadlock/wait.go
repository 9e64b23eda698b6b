// Package deadlock finds calls that wait for each other's locks, across the clients of a store.
//
// A call that has waited for a few seconds while it holds other locks is recorded as a [Wait]
// in the store. Each client that owns such a hold has one record, so the way from a lock to its
// holder's waits takes two requests, however large the store is.
//
// A record has room for about a hundred waits. Calls that are alike therefore share one, and the
// permits of further holders are only counted.
//
// Records can be stale, and are not read in one step. A cycle therefore counts only after each
// member has found it and has written that into its own record. All members were then waiting
// at the same moment: when the last of them was first recorded.
//
// A cycle counts even if a member will give up later because of its Wait. A call for permits is in one
// only if the holders that are not stuck cannot free enough of them, and not if it only waits behind
// a call that needs more. Some cycles through a client with over 50 different nested waits are missed.
//
// A client with a recorded wait sends a few requests every five seconds. If the store refuses the
// record, locking is unaffected and no cycle is found.
//
// An agent also records which of its callers each long wait or hold belongs to; see [Call].
package deadlock

import (
	"context"
	"time"
)

// Wait is the stored form of a waiting call. Readers ignore the fields that they do not know.
type Wait struct {
	ID      string `json:"id"`
	Client  string `json:"client"` // the short ID of the waiting client
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`

	Name    string `json:"name"`
	Kind    string `json:"kind"`
	Permits int    `json:"permits,omitempty"`
	Limit   int    `json:"limit,omitempty"`

	Since     int64    `json:"since_ms"`
	Written   int64    `json:"written_ms"`
	Holds     []string `json:"holds"`               // fingerprints of the holds of the record's client
	Breakable bool     `json:"breakable,omitempty"` // the call may be made to fail
	Seen      string   `json:"seen,omitempty"`      // the ID of the cycle that the call last found itself in

	// More has the permits, by semaphore, whose holders want the same as this call but have no
	// room in the record.
	More map[string]int `json:"more,omitempty"`
}

// staleAfter is how long a Wait counts without being written again.
const staleAfter = 30 * time.Second

// A Hold is a lock that a waiting call holds.
type Hold struct {
	Name        string
	Fingerprint string
	Owner       string // the short ID of the holding client; empty if it must be looked up
	Permits     int    // zero unless it is this client's hold of a semaphore
}

// A Collector is a context key. Each context that stands for a hold adds it to Holds, and
// passes the key on to its parent.
type Collector struct {
	ClientID string // the leases of other clients may be in other stores, and are left out
	Holds    []Hold
}

// WithHolds returns a context whose calls count as holding the given locks, which belong to
// other processes. Holds that the store does not have are ignored.
func WithHolds(parent context.Context, holds []Hold) context.Context {
	return &holdsContext{parent, holds}
}

type holdsContext struct {
	context.Context
	holds []Hold
}

func (c *holdsContext) Value(key any) any {
	if collector, ok := key.(*Collector); ok {
		collector.Holds = append(collector.Holds, c.holds...)
	}
	return c.Context.Value(key)
}
