package driver

import (
	"context"
	"time"
)

// Limits of latches.
const (
	MaxLatchCount = 1_000_000_000 // the largest LatchUpdate.Count

	// LatchMemory is how long a Latcher must remember the ID of an update that it ran. The
	// engine resends an update for at most half as long.
	LatchMemory = 2 * time.Minute

	// LatchRetention is how long a store remembers that a latch has opened.
	LatchRetention = 90 * 24 * time.Hour

	LatchStamps = 16 // the number of rounds in Latch.Stamps
)

// Latch is the state of a count-down latch.
type Latch struct {
	Name  string
	Count int64 // 0 if the latch is open, which includes that it was never set

	// Round identifies the update that set the latch. It lets a waiter notice that the latch
	// has opened and was set again. It is 0 if that is unknown, as with another library's latch.
	Round int64

	// Opened means that the latch is open, and that an update opened it or set it to zero within
	// LatchRetention.
	Opened bool

	// Unset means that the latch is neither closed nor Opened, so that its waiters fail. A store
	// leaves it false if another library may have opened the latch without a trace.
	Unset bool

	// Stamp is the stamp of a closed latch's round, or 0 if it has none. Stamps are positive and
	// grow with each round. A store whose latches cannot be lost needs none.
	Stamp int64

	// Stamps has those of the latest rounds, newest first, and then zeros. They stay for at least
	// half an hour after the latch has opened, and are lost together with it. So a waiter whose
	// stamp is missing knows that its round was lost.
	Stamps [LatchStamps]int64
}

// LatchOp is a change to a latch.
type LatchOp uint8

// Changes to a latch.
const (
	SetLatch   LatchOp = iota + 1 // if the latch is open, set its count and start a new round
	CountDown                     // if the latch is closed, subtract one
	ClearLatch                    // open the latch
)

// LatchUpdate is a request to change a latch.
type LatchUpdate struct {
	Name     string
	Op       LatchOp
	ID       int64     // random and from 1 to 2^53-1; the same in every resend
	Count    int64     // for SetLatch only; up to MaxLatchCount, and 0 leaves the latch open
	NotAfter time.Time // as in Request
}

// Latcher is a Store with latches of its own, in order to share them with another library.
// It sets Profile.Latches. Any other store with AtomicValues gets latches that are built on
// its values.
type Latcher interface {
	// UpdateLatch applies u atomically, and returns the count from before it. A duplicate
	// changes nothing, even if the first had no effect or the latch was set again since, and
	// returns the same count. The errors are those of Try.
	UpdateLatch(ctx context.Context, u LatchUpdate) (before int64, err error)

	// Latch returns the state of the named latch, including the effect of every update that
	// has returned. The errors are those of Try.
	Latch(ctx context.Context, name string) (Latch, error)

	// WaitLatch is like ValueStore.WaitValue. It returns nil once the latch that was read as
	// l may have opened or have another Stamp, or, if it was open, may have been set.
	WaitLatch(ctx context.Context, l Latch) error

	// Latches returns the closed latches, sorted by name. It may omit very recent ones, and
	// those of other libraries.
	Latches(ctx context.Context) ([]Latch, error)
}
