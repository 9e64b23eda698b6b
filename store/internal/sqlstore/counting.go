package sqlstore

import (
	"context"
	"strconv"
	"strings"
)

// Counting runs the statements for semaphores.
//
// A hold of permits is a shared hold, which [Sharing] renews, finds and revokes. Its cover
// has the owner CoverOwner(capacity), and counts the permits of all holds that are not
// void, including those that have expired. A hold is added or removed only in a transaction
// that also changes the count, and the limit is checked on the latest, locked version of
// the cover. It therefore depends on no snapshot, and on no other read.
//
// A cover that is not live is replaced by one with a count of 0, which voids its holds.
//
// Batches and errors are as in Sharing. A list of names has 1 to MaxBatch, and is sorted.
type Counting interface {
	// Usage returns the rows of names. It may omit those that are not live.
	Usage(ctx context.Context, names []string) ([]Usage, error)

	// Waiting returns the first unexpired tickets of each name, up to limit and in order of arrival.
	// It omits those whose owners have an unexpired shared hold, and sets neither Age nor Client.
	Waiting(ctx context.Context, names []string, limit int) ([]Ticket, error)

	// GrantPermits durably adds holds, with tokens as in Sharing.Share, and sets Op.Applied
	// and Op.Row for them. The operations of one name have the same Capacity and Room. It
	// adds none to a live row with another owner, none that would raise the count above
	// Op.Room, and none that is counted already. If it omits one, it may omit any other.
	GrantPermits(ctx context.Context, client string, ops []*Op) error

	// ReleasePermits removes holds, notifies listeners, and sets Op.Applied for the holds
	// that had not expired. It changes only the count of a cover.
	ReleasePermits(ctx context.Context, ops []*Op) error

	// ReclaimPermits is like ReleasePermits for the expired holds of names. It may leave some.
	ReclaimPermits(ctx context.Context, names []string) error
}

// Usage is a lock's row, together with a summary of its shared holds.
type Usage struct {
	Row          // Age, Client and Watched are not needed
	First   Row  // Owner and Left of the unexpired hold that expires first; zero if there is none
	Expired bool // the count includes an expired hold
}

const (
	// Readers is the owner of the cover of readers.
	Readers = "readers"
	// LimitPrefix starts the owner of the cover of a semaphore.
	LimitPrefix = "limit="
)

// CoverOwner returns the owner of a semaphore's cover, or Readers if capacity is 0. Only
// requests with the same capacity can therefore join a cover.
func CoverOwner(capacity int) string {
	if capacity == 0 {
		return Readers
	}
	return LimitPrefix + strconv.Itoa(capacity)
}

// Capacity returns 0 unless the row is the cover of a semaphore.
func (r Row) Capacity() int {
	digits, ok := strings.CutPrefix(r.Owner, LimitPrefix)
	if !ok || r.State != Shared {
		return 0
	}
	n, _ := strconv.Atoi(digits)
	return n
}
