package line

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

var heldRow = sqlstore.Row{State: sqlstore.Held, Token: 1, Left: time.Minute}

func newContender() *Contender {
	cs := &Contenders{Disconnects: func() bool { return false }, HurryNote: func(string) bool { return true }}
	return cs.New(driver.Request{Name: "a", Owner: "waiter"})
}

func TestWaiterWhoseNoteNeverAppearsRacesAgain(t *testing.T) {
	c, began := newContender(), time.Now()
	for i, want := range []Step{ReadPlace, ReadPlace, WatchRow} {
		row, waited := heldRow, time.Duration(i)*noteDelay/2
		row.Token += int64(i) // Behind one long hold, it would race anyway.
		if step, _ := c.Record(&sqlstore.Place{Ahead: 20, Row: row}, began.Add(waited)).Next(); step != want {
			t.Errorf("%v after it asked for its note, the step is %d, want %d", waited, step, want)
		}
	}
}

func TestWaiterReportsThoseThatLeftTheLockUnused(t *testing.T) {
	for unused, want := range map[time.Duration]bool{time.Millisecond: false, time.Second: true} {
		c := newContender()
		place := &sqlstore.Place{Arrival: 30, Counts: true, Ahead: 20, Row: sqlstore.Row{State: sqlstore.Free, Left: -unused}}
		c.Record(place, time.Now())
		if got := c.Passed() == place; got != want {
			t.Errorf("after the lock was unused for %v, Passed returned %+v", unused, c.Passed())
		}
	}
}
