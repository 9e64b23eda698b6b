package output

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// Waiter is one place in a lock's queue, in JSON.
type Waiter struct {
	Kind    string  `json:"kind"`
	Client  *Holder `json:"client"`            // its Since is the time of arrival
	Foreign bool    `json:"foreign,omitempty"` // it waits through another library
	Permits int     `json:"permits,omitempty"` // the permits that it waits for
}

func newWaiter(w holdfast.Waiter) Waiter {
	client := &Holder{Host: w.Host, PID: w.PID, Program: w.Program, Label: w.Label, Owner: w.Owner, Since: jsonTime(w.Since)}
	return Waiter{Kind: w.Kind, Client: client, Foreign: w.Foreign, Permits: w.Permits}
}

// NewQueue converts ws for JSON.
func NewQueue(ws []holdfast.Waiter) []Waiter {
	var queue []Waiter
	for _, w := range ws {
		queue = append(queue, newWaiter(w))
	}
	return queue
}

// QueueTable formats the waiters for "holdfast show".
func QueueTable(ws []holdfast.Waiter) string {
	now := time.Now()
	rows := [][]string{{"WAITER", "KIND", "HOST", "PID", "WHAT", "SINCE"}}
	for i, w := range ws {
		rows = append(rows, []string{
			strconv.Itoa(i + 1), w.Kind, quoteField(w.Host), formatInt(w.PID, 0), newWaiter(w).Client.what(), formatSince(w.Since, now),
		})
	}
	if slices.ContainsFunc(ws, func(w holdfast.Waiter) bool { return w.Kind == KindPermit }) {
		insertPermits(rows, func(i int) int { return ws[i].Permits })
	}
	if len(ws) >= driver.MaxTickets {
		return table(rows, 0) + fmt.Sprintf("(only the first %d waiters are listed)\n", len(ws))
	}
	return table(rows, 0)
}
