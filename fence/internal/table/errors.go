package table

import (
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/fence/internal/token"
)

// IsConflict reports whether the server aborted a transaction in favor of a concurrent one.
func IsConflict(err error) bool {
	// 1213 is a deadlock, and 1020 is MariaDB's serialization failure.
	return hasState(err, "40001") || HasNumber(err, 1213, 1020)
}

const blockedRemedy = "another holder's transaction is still open; if that holder is paused, end its session, and limit idle transactions with idle_in_transaction_session_timeout"

// RecordError returns the error for a statement that has failed to record the lease's token.
func RecordError(lease token.Lease, err error) error {
	err = fmt.Errorf("fence: record the token of lock %q: %w", lease.Name(), err)
	if hasState(err, "55P03") { // PostgreSQL's lock_timeout has passed.
		return fmt.Errorf("%w: %s", err, blockedRemedy)
	}
	return err
}

func hasState(err error, state string) bool {
	var e interface{ SQLState() string }
	return errors.As(err, &e) && e.SQLState() == state
}

// HasNumber reports whether err has one of MySQL's numbers. The driver has no method for that.
func HasNumber(err error, numbers ...int) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		for _, n := range numbers {
			if strings.HasPrefix(err.Error(), fmt.Sprint("Error ", n)) {
				return true
			}
		}
	}
	return false
}
