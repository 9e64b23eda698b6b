package wakeup

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// The lock stays free for that pause if the waiter ahead has left before it could see the ticket.
func TestNewTicketBehindABriefTurnSoonReadsItsPlaceAgain(t *testing.T) {
	const latency = 2 * time.Millisecond
	place := &sqlstore.Place{Row: sqlstore.Row{Token: 7}, Ahead: 1, First: sqlstore.Row{Left: time.Second}, Chained: true}
	var c pace
	now := time.Now()
	c.record(place, 1, now.Add(-latency), now)
	if pause := c.pause(place, true, 0); pause > 5*latency {
		t.Errorf("the first pause is %v, want a few requests of %v", pause, latency)
	}
	c.record(place, 1, now, now.Add(latency))
	if pause := c.pause(place, true, 0); pause < beat {
		t.Errorf("the second pause is %v, although the waiter will be called", pause)
	}
}
