package fence

import (
	"context"
	"os"

	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// ErrStale means that the guard has seen a later holder of the lock, and did not run the
// operation. Only [SQL.RRun] may have run it. Acquire the lock again and start over from
// the read.
var ErrStale = token.ErrStale

// A Lease is a fencing token with the name of its lock. *holdfast.Lease implements it.
type Lease interface {
	Name() string
	Token() int64
}

// A Guard orders the operations on a resource that cannot check tokens itself.
// [*Memory] and [*SQL] implement it.
type Guard interface {
	// Run records the lease's token, calls fn and returns its error. If the token is
	// stale or the lease has ended, it returns that error instead. Calls for one lock name
	// run one at a time, so they must not be nested. The context limits only the wait.
	Run(ctx context.Context, lease Lease, fn func() error) error

	// RRun is the reader's form of Run. Its calls run concurrently, and a token is stale
	// only if it is below a writer's. If a call of Run with another token overlaps fn,
	// RRun returns ErrStale after fn, so use what fn has read only if RRun returns nil.
	RRun(ctx context.Context, lease Lease, fn func() error) error
}

// Token returns a Lease for a token that came from another process, as in a message.
func Token(name string, value int64) Lease { return token.New(name, value) }

// FromEnv returns the lease of the innermost "holdfast run" that started this process.
func FromEnv() (Lease, error) {
	name, text := os.Getenv("HOLDFAST_NAME"), os.Getenv("HOLDFAST_TOKEN")
	// A name may have quotes of its own, so only the token shows that a file has added some.
	if clean := usertext.Value(text); clean != text {
		name, text = usertext.Value(name), clean
	}
	if name == "" || text == "" {
		return nil, lockerr.Invalid("HOLDFAST_NAME or HOLDFAST_TOKEN is not set; start this program with holdfast run")
	}
	value, err := token.Parse("HOLDFAST_TOKEN", text)
	if err != nil {
		return nil, err
	}
	return Token(name, value), nil
}

// WithEpoch returns lease with epoch × 2^53 added to its token, which then exceeds every
// token of an earlier epoch. A lease needs this only if its client sets no epoch;
// see holdfast.Options.Epoch.
//
// Raise the epoch when you move to another lock store, or when a store's tokens have
// started again. Guards then accept the new holders and reject the remaining old ones.
// The result does not fit a float64, so put it in JSON as a string.
//
// Listings of holders and runs, handles and HOLDFAST_HELD have the store's own tokens, without the
// epoch. "holdfast unlock --token" accepts a token with or without the epoch.
func WithEpoch(lease Lease, epoch uint8) Lease { return token.WithEpoch(lease, epoch) }
