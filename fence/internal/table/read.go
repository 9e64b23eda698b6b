package table

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/token"
)

// A Row is the result of a query, from database/sql or pgx.
type Row interface{ Scan(dest ...any) error }

// ErrUnrecorded means that a snapshot would not be safe from the writers before a reader.
var ErrUnrecorded = errors.New("fence: the reader's token is not in the table; send all transactions to the primary server")

// CheckSnapshot checks a reader against the result of Seen in its snapshot. Any committed
// token that is at least the reader's keeps earlier writers out, so most calls write nothing.
func CheckSnapshot(lease token.Lease, seen Row) error {
	var written, read int64
	switch err := seen.Scan(&written, &read); {
	case err != nil && !errors.Is(err, sql.ErrNoRows):
		return fmt.Errorf("fence: read the tokens of lock %q: %w", lease.Name(), err)
	case lease.Token() < written:
		return token.AndHeld(lease, token.Stale(lease, written))
	case lease.Token() > max(written, read):
		return cmp.Or(token.Ended(lease), ErrUnrecorded)
	}
	return token.Ended(lease)
}

// Read runs a reader's transaction. The function snapshot begins one that starts with
// CheckSnapshot, and reports whether that passed. The function exec commits a statement.
//
// The token is recorded outside the snapshot, so that the row is not locked while the
// reader works.
func (t *Table) Read(lease token.Lease, snapshot func() (passed bool, err error), exec func(statement string, args ...any) error) error {
	if err := token.Validate(lease); err != nil {
		return err
	}
	if passed, err := snapshot(); passed || err != ErrUnrecorded {
		return err
	}
	for {
		if err := exec(t.Reader.Record.Text, t.Reader.Record.Args(lease)...); err == nil {
			_, err = snapshot()
			return err
		} else if !IsConflict(err) {
			return RecordError(lease, err)
		}
	}
}
