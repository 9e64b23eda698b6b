package sqlstore

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const (
	// DefaultTable is the default name of the lock table.
	DefaultTable = "holdfast_locks"
	// MetaSuffix is appended to the lock table's name for the table that has the schema
	// version and the token floor.
	MetaSuffix = "_meta"
	// QueueSuffix is appended to it for the table of tickets.
	QueueSuffix = "_queue"
	// SharedSuffix is appended to it for the table of shared holds.
	SharedSuffix = "_shared"
	// ValuesSuffix is appended to it for the table of values.
	ValuesSuffix = "_values"
)

// NewSchemaError refuses to create a schema, or a database, beside another that has lock tables.
func NewSchemaError(word, missing, other string) error {
	return fmt.Errorf("%w: the %s %q does not exist, and %q already has lock tables; clients of different tables do not exclude each other, so correct the name, or run holdfast init to start separate locks",
		driver.ErrRefused, word, missing, other)
}

// CheckTable returns an error unless name is a valid, unqualified name for the lock table.
func CheckTable(name string) error {
	// Servers disagree on the meaning of upper case, and suffixes need room within 63 bytes.
	const letters, digits = "abcdefghijklmnopqrstuvwxyz_", "0123456789"
	if name == "" || len(name) > 48 || strings.Trim(name, letters+digits) != "" || strings.Contains(digits, name[:1]) {
		return fmt.Errorf("%w: the table name is not valid; use 1 to 48 lowercase letters, digits and underscores, and do not start with a digit", lockerr.ErrInvalid)
	}
	return nil
}
