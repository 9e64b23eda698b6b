package snapshot

import (
	"slices"

	"github.com/holdfast-go/holdfast"
)

// A Client is what a snapshot knows about one client.
type Client struct {
	Owner                string
	Host, Program, Label string
	PID                  int

	Holds      []ClientHold // those with problems first
	Waits      []ClientWait // the longest first
	Deadlocked bool
}

// A ClientHold is a hold with its lock.
type ClientHold struct {
	*holdfast.Holder
	Lock *Lock
}

// A ClientWait is a waiter with its lock.
type ClientWait struct {
	*holdfast.Waiter
	Lock  *Lock
	Place int // from 1
}

// Client returns the holds and waits of the client with the given ID. The waits of its nested
// runs are known only in a deadlock.
func (s *Snapshot) Client(owner string) *Client {
	c := &Client{Owner: owner}
	var members []holdfast.DeadlockMember
	for _, d := range s.Deadlocks {
		members = append(members, d.Members...)
	}
	members = slices.DeleteFunc(members, func(m holdfast.DeadlockMember) bool { return m.Owner != owner })
	c.Deadlocked = len(members) > 0
	nested := func(w *holdfast.Waiter) bool {
		return slices.ContainsFunc(members, func(m holdfast.DeadlockMember) bool { return w.PID != 0 && w.PID == m.NestedPID && w.Host == m.Host })
	}
	for _, l := range s.Locks {
		for i := range l.Holds {
			if h := &l.Holds[i]; h.Owner == owner {
				c.Holds = append(c.Holds, ClientHold{h, l})
				c.describe(h.Host, h.PID, h.Program, h.Label)
			}
		}
		for i := range l.Queue {
			if w := &l.Queue[i]; w.Owner == owner {
				c.Waits = append(c.Waits, ClientWait{w, l, i + 1})
				c.describe(w.Host, w.PID, w.Program, w.Label)
			} else if nested(w) {
				c.Waits = append(c.Waits, ClientWait{w, l, i + 1})
			}
		}
	}
	slices.SortStableFunc(c.Holds, func(a, b ClientHold) int { return byProblem(a.Lock, b.Lock) })
	slices.SortStableFunc(c.Waits, func(a, b ClientWait) int { return a.Since.Compare(b.Since) })
	return c
}

// describe keeps the first description. A store may lack one for a hold or a wait.
func (c *Client) describe(host string, pid int, program, label string) {
	if c.PID == 0 {
		c.Host, c.PID, c.Program, c.Label = host, pid, program, label
	}
}
