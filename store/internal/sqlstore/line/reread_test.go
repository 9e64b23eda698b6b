package line

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A junior waiter that acquired without reading its place would take the lock that it should leave to the senior one.
func TestJuniorWaiterReadsItsPlaceBeforeEachRequest(t *testing.T) {
	for name, tc := range map[string]struct {
		seniority time.Duration // of the oldest waiter ahead
		sinceRead time.Duration
		want      bool
	}{
		"a junior that has just read":      {2 * seniority, time.Millisecond, true},
		"an equal that has just read":      {seniority / 2, time.Millisecond, false},
		"an equal that read a second back": {seniority / 2, time.Second, true},
	} {
		c, read := newContender(), time.Unix(1000, 0)
		c.Record(&sqlstore.Place{Arrival: 2, Counts: true, Ahead: 1, Seniority: tc.seniority, Row: heldRow}, read)
		next := driver.Request{Name: c.Name, Owner: c.Owner, After: c.Busy(heldRow)}
		if _, got := c.client.For(next, read.Add(tc.sinceRead)); got != tc.want {
			t.Errorf("%s: mustRead is %v, want %v", name, got, tc.want)
		}
	}
}
