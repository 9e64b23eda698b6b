package output

import (
	"fmt"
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
}

func newWaiter(w holdfast.Waiter) Waiter {
	client := &Holder{Host: w.Host, PID: w.PID, Program: w.Program, Label: w.Label, Owner: w.Owner, Since: jsonTime(w.Since)}
	return Waiter{Kind: w.Kind, Client: client, Foreign: w.Foreign}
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
	if len(ws) >= driver.MaxTickets {
		return table(rows, 0) + fmt.Sprintf("(only the first %d waiters are listed)\n", len(ws))
	}
	return table(rows, 0)
}
