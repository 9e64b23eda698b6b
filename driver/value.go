package driver

import (
	"context"
	"time"
)

// Limits of values. The engine sends no Put beyond them.
const (
	MaxValueBytes = 32 << 10 // the longest Put.Data
	MinValueTTL   = time.Minute
	MaxValueTTL   = 2 * 365 * 24 * time.Hour
)

// ValueSupport says which rules a store's values follow.
type ValueSupport uint8

// Levels of support for values.
const (
	// NoValues means that the store is not a ValueStore.
	NoValues ValueSupport = iota

	// OrderedValues means that Get returns a version at least as high as that of every Put
	// that has succeeded, but that concurrent Puts with one IfAtMost may all succeed, and
	// that Age may always be 0. A quorum can promise this much. It suffices for elections.
	OrderedValues

	// AtomicValues means that every Put is one atomic step.
	AtomicValues
)

// Value is the small record that a store keeps for a name, apart from the name's holds.
// Elections, runs per period and latches keep their state in it.
type Value struct {
	Name    string
	Version int64  // 0 if the name has no value
	Data    []byte // opaque to the store

	// Age is the time since the value was written, on the store's clock. It may be too low,
	// but never too high, and may be 0 if the value has no TTL. A store whose clock has
	// restarted may continue on the wall clocks of its clients.
	Age time.Duration
}

// Put is a request to write a value.
type Put struct {
	Name     string
	IfAtMost int64  // write only if the stored version is not above this; no value counts as 0
	Version  int64  // the new version: positive, at least IfAtMost, and any size up to the largest int64
	Data     []byte // 1 to MaxValueBytes bytes

	// TTL is how long the store must keep the value, from MinValueTTL to MaxValueTTL, whatever
	// Profile.MaxTTL is. The store deletes the value at some time after that. Zero means forever.
	TTL time.Duration
}

// ValueStore is a Store that keeps a value for each name. It sets Profile.Values. Values and
// holds are independent: no request for one changes the other, and a value outlives the
// client and the process that wrote it.
//
// The caller chooses the versions, which makes a Put safe to resend. With the version that it
// last read as IfAtMost, a Put is a compare-and-set. With IfAtMost equal to Version, it
// writes unless a later version exists.
type ValueStore interface {
	// Get returns the name's value, including the effect of every Put that has returned. The
	// errors are those of Try.
	Get(ctx context.Context, name string) (Value, error)

	// Put writes the value if its condition holds, and wakes WaitValue. It then returns
	// the value that it wrote, even if that has been replaced since. Otherwise it changes
	// nothing, not even the age, and returns the stored value. The errors are those of Try.
	Put(ctx context.Context, p Put) (Value, error)

	// WaitValue returns nil once the name's version may differ from the given one, and at once
	// if it already does. It returns ctx.Err() when ctx is done and ErrClosed when the store is
	// closed. Spurious wake-ups are allowed, but after a failure it must not return at once.
	//
	// A client has few calls at a time for a name, and ends each after a few seconds to read
	// the value again. A lost notification or a deletion therefore needs no handling.
	WaitValue(ctx context.Context, name string, version int64) error

	// Values returns all values, sorted by name. It may omit very recent ones.
	Values(ctx context.Context) ([]Value, error)

	// Now returns a time that the wall clock of the server with the name's value showed during
	// the call, or the zero time if it cannot tell. The client refuses to record a tick of a
	// schedule that is far ahead of it. The errors are those of Try.
	Now(ctx context.Context, name string) (time.Time, error)
}
