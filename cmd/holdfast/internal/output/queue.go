package output

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// QueueTable formats the waiters for "holdfast show".
func QueueTable(ws []holdfast.Waiter) string {
	now := time.Now()
	rows := [][]string{{"WAITER", "KIND", "HOST", "PID", "WHAT", "SINCE"}}
	for i, w := range ws {
		rows = append(rows, []string{
			strconv.Itoa(i + 1), listing.Kind(w.Kind), quoteField(w.Host), formatInt(w.PID), newWaiter(w).what(), formatSince(w.Since, now),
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
