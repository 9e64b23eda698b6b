package sqlstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// ValueTable runs the statements for the table of values, which has a row for each name.
// The methods ignore expired rows, and return ErrNoTable if the table is missing.
type ValueTable interface {
	// GetValues returns the committed values of 1 to MaxBatch sorted names. It fails on a
	// replica, where they may be outdated.
	GetValues(ctx context.Context, names []string) ([]driver.Value, error)

	// PutValues durably applies each Op.Put whose condition holds, notifies listeners, and
	// sets Op.Applied. If it omits such a Put, the Store sends it again.
	PutValues(ctx context.Context, ops []*Op) error

	// ConfirmValue durably writes the row of name again, without changing the value. Once that
	// is confirmed, so are the earlier writes.
	ConfirmValue(ctx context.Context, name string) error

	// MaxPuts returns the maximum size of a batch for PutValues.
	MaxPuts() int

	// PollValues returns the versions of any number of sorted names. It must not wait for
	// a row lock.
	PollValues(ctx context.Context, names []string) (map[string]int64, error)

	// ListValues returns all values.
	ListValues(ctx context.Context) ([]driver.Value, error)

	// Now returns the time on the server's clock. It needs no table.
	Now(ctx context.Context) (time.Time, error)
}
