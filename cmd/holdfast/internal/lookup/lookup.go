// Package lookup reads the state of a name for the subcommands that show or change it, and
// for shell completion.
package lookup

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// Interval is the time between two lookups of a lock that may be changing hands.
const Interval = 2 * time.Millisecond

// freeTime is how long a lock must be free to be reported as such.
const freeTime = 20 * time.Millisecond

// Command is the base of a subcommand that looks up a name. Except for Complete, its methods
// need an open store.
type Command struct{ connect.Command }

// Holders returns the holders of a lock. It looks a free lock up again, because one in
// constant use is free for a moment between two holds.
func (in *Command) Holders(ctx context.Context, name string) ([]holdfast.Holder, error) {
	hs, err := in.Store.Client.HoldersOf(ctx, name)
	for start := time.Now(); err == nil && len(hs) == 0 && time.Since(start) < freeTime; {
		time.Sleep(Interval)
		hs, err = in.Store.Client.HoldersOf(ctx, name)
	}
	return hs, err
}

// Record returns the leader, last run or latch of a name, or the zero Record.
func (in *Command) Record(ctx context.Context, name string) (admin.Record, error) {
	r, err := admin.Of(in.Store.Client).Record(ctx, name)
	if errors.Is(err, holdfast.ErrNotHeld) {
		err = nil
	}
	return r, err
}

// Waiters returns a lock's queue. A store that has none, or fails, gives no list.
func (in *Command) Waiters(ctx context.Context, name string) []holdfast.Waiter {
	ws, err := in.Store.Client.Waiters(ctx, name)
	if err != nil && !errors.Is(err, holdfast.ErrRefused) {
		in.Out.Warnf("%v", err)
	}
	return ws
}

// NotHeldError returns the error for a lock without holders whose queue is ws.
func (in *Command) NotHeldError(name string, ws []holdfast.Waiter) error {
	if len(ws) > 0 {
		return exit.Errorf(exit.NotHeld, "lock %q is not held, but %s%s", name, output.ReservedFor(ws[0]), in.Store.LocationSuffix())
	}
	return exit.Errorf(exit.NotHeld, "lock %q is not held%s", name, in.Store.LocationSuffix())
}
