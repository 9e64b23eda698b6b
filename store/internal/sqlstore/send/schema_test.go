package send

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

// droppable is a backend whose tables can be dropped.
type droppable struct {
	*fakebackend.Backend
	dropped bool
}

func (d *droppable) statement() error {
	if d.dropped {
		return sqlstore.ErrNoTable
	}
	return nil
}

func (d *droppable) Check(context.Context) (int, error) { return sqlstore.Version, d.statement() }

func (d *droppable) Create(context.Context, bool) error {
	d.dropped = false
	return nil
}

func TestDroppedTablesAreCheckedAgain(t *testing.T) {
	tables := &droppable{Backend: fakebackend.New(t)}
	s := newSender(t, tables)
	reports := 0
	s.OnMissingTables(func() { reports++ })
	if err := s.WithTables(t.Context(), CreateTables, tables.statement); err != nil {
		t.Fatal(err)
	}

	tables.dropped = true
	if err := s.WithTables(t.Context(), CreateTables, tables.statement); err != nil {
		t.Errorf("after the tables were dropped, a request returned %v; want them created again", err)
	}
	if reports != 1 { // Waiters learn from this that a hold may have been erased.
		t.Errorf("the missing tables were reported %d times, want once", reports)
	}
}
