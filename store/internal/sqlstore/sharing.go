package sqlstore

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Sharing runs the statements for the table of shared holds, which has a row for each. A
// shared hold is a read hold or a hold of permits; see Counting for the latter. Share,
// ReleaseShared and Downgrade take only read holds.
//
// While a lock has shared holds, its row is their cover: it is Shared and expires no earlier
// than any of them. An ordinary acquire therefore needs no other table. The cover's owner is
// "readers" for read holds, and the one that Counting describes for permits. A shared hold is
// void unless the lock's row has that owner and its column shared_from is at most the hold's
// token. So an exclusive grant voids all earlier shared holds. The methods ignore void and
// expired rows.
//
// Only Shorten makes a cover end earlier, and only if the lock's row is unchanged since
// Covers read it. A grant or renewal must therefore change that row together with the shared
// hold's, or after it. The row then also orders requests on different nodes of a cluster.
//
// A batch has 1 to MaxBatch operations with distinct IDs, sorted by name and ID. The methods
// return ErrNoTable if the table is missing.
type Sharing interface {
	// Share is like Backend.Acquire for readers, which may also join their cover. Op.Spare
	// is the number of later operations with the same name: a new reader's token is that
	// much below the lock's. A reader that exists keeps its token. If the operation is not
	// applied, Op.Row is the reader's row if that is Revoked, and otherwise the lock's or zero.
	Share(ctx context.Context, client string, ops []*Op) error

	// RenewShared is like Backend.Renew for shared holds, and extends their covers.
	RenewShared(ctx context.Context, ops []*Op) error

	// ReleaseShared deletes the readers, and sets Op.Applied for those that it found. It
	// leaves their covers unchanged.
	ReleaseShared(ctx context.Context, ops []*Op) error

	// FindShared sets Op.Row to the row of each shared hold that exists. IDs may be
	// repeated, and in any order.
	FindShared(ctx context.Context, ops []*Op) error

	// InspectShared is like Backend.Inspect for shared holds.
	InspectShared(ctx context.Context, name string) ([]Row, error)

	// BreakShared is like Backend.Break for a shared hold, which it deletes if now is set.
	// It leaves the cover unchanged, and therefore does not delete a hold of permits.
	BreakShared(ctx context.Context, op *Op, now bool) (found bool, err error)

	// Downgrade durably turns the live row that is Held by Op.Owner into the cover of a
	// reader with the same owner, token and expiry, notifies listeners, and sets Op.Applied.
	// It may do nothing if the hold is renewed at the same time.
	Downgrade(ctx context.Context, client string, op *Op) error

	// Covers returns the rows of 1 to MaxBatch sorted names. It must read them and their
	// shared holds from one snapshot.
	Covers(ctx context.Context, names []string) ([]Cover, error)

	// Shorten makes each row that still has Cover.Version expire earlier by Cover.Excess.
	// If that is 0, it makes the row Free and notifies listeners. The covers are sorted by
	// name. It returns the number of changed rows, and need not be durable.
	Shorten(ctx context.Context, covers []Cover) (changed int, err error)
}

// A Cover is a lock's row, together with the shared hold that expires last.
type Cover struct {
	Row                   // Age, Client and Watched are not needed
	Version int64         // changes whenever a shared hold is granted or renewed
	Reader  string        // the owner of that hold; "" if there is none
	Excess  time.Duration // from that hold's expiry to the row's; 0 if there is none
}

// ByName yields the operations for each name of a sorted batch.
func ByName(ops []*Op) iter.Seq[[]*Op] {
	return func(yield func([]*Op) bool) {
		for len(ops) > 0 {
			n := 1
			for n < len(ops) && ops[n].Name == ops[0].Name {
				n++
			}
			if !yield(ops[:n]) {
				return
			}
			ops = ops[n:]
		}
	}
}

// SpreadTokens sets Op.Spare so that the shared holds of one name get distinct tokens.
func SpreadTokens(sorted []*Op) {
	for holds := range ByName(sorted) {
		for i, op := range holds {
			op.Spare = int64(len(holds) - 1 - i)
		}
	}
}

// IsShared reports whether holds of a kind are rows in the table of shared holds.
func IsShared(k driver.Kind) bool { return k == driver.Read || k == driver.Permit }

func DistinctNames(sorted []*Op) []string {
	names := make([]string, len(sorted))
	for i, op := range sorted {
		names[i] = op.Name
	}
	return slices.Compact(names)
}
