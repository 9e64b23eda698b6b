package holdfast

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// DeadlockPolicy says what a client does about deadlocks. See [Client.Deadlocks].
type DeadlockPolicy uint8

// The values of Options.Deadlocks.
const (
	// ReportDeadlocks sends a Deadlocked event for each call, and the calls continue to wait. A
	// client without an Observer or Monitors logs the cycle as a warning of [slog.Default].
	ReportDeadlocks DeadlockPolicy = iota

	// BreakDeadlocks also lets the client's calls fail with [ErrDeadlock]. Exactly one member
	// of a cycle fails: of those with this policy, the one that began to wait last.
	BreakDeadlocks

	// IgnoreDeadlocks records no waits, so no cycle that includes this client is found.
	IgnoreDeadlocks
)

// A Deadlock is a cycle of waiting calls. Each member waits for a lock that the next one
// holds, and the last waits for a lock of the first.
type Deadlock struct {
	Members []DeadlockMember
}

// A DeadlockMember is a holder in a [Deadlock], and the call with which it waits. As with a
// [Holder], quote its strings before printing them.
type DeadlockMember struct {
	Owner   string // an 8-character ID of the holding client
	Host    string
	PID     int
	Program string
	Label   string

	Holds       string // the name of the lock that the previous member waits for
	Fingerprint string // of that hold, as in Holder.Fingerprint

	WaitsFor string    // the name of the lock that this member waits for
	Kind     string    // the way in which it wants that lock, as in Lease.Kind
	Since    time.Time // when it began to wait, on its own clock

	// NestedPID is the process that waits for the holder, as a nested "holdfast run" does, or 0.
	NestedPID int
}

// String describes the cycle in one line that is safe to print.
func (d Deadlock) String() string {
	var parts []string
	for _, m := range d.Members {
		parts = append(parts, fmt.Sprintf("pid %d on %q holds %q and waits for %q", m.PID, m.Host, m.Holds, m.WaitsFor))
	}
	return strings.Join(slices.Compact(parts), ", ") // One process may hold several permits.
}

// Deadlocks returns the cycles of waiting calls among all clients of the store, usually 5 to 15
// seconds after they have formed. Where cycles overlap, it returns one of them.
//
// A call counts as holding the leases that its context carries, as the context of [Mutex.Do] does,
// and the earlier names of its [Multi]. So give a goroutine that the holder does not wait for a
// context from [WithoutLeases].
//
// It finds no cycle through a latch, another store, another library, a client with [IgnoreDeadlocks],
// or a holder that keeps retrying with TryLock or a short timeout.
func (c *Client) Deadlocks(ctx context.Context) ([]Deadlock, error) {
	const op = "list deadlocks"
	if err := c.checkOpened(); err != nil || c.waits == nil {
		return nil, wrap(op, "", err)
	}
	cycles, err := c.waits.List(ctx)
	var found []Deadlock
	callers := c.newCallerFinder()
	for _, cycle := range cycles {
		found = append(found, callers.withDeadlockedCallers(ctx, newDeadlock(cycle)))
	}
	return found, wrapContext(ctx, op, "", err)
}

func newDeadlock(cycle deadlock.Cycle) (d Deadlock) {
	previous := cycle[len(cycle)-1]
	for _, m := range cycle {
		member := DeadlockMember{
			Owner: m.Client, Host: m.Host, PID: m.PID, Program: m.Program, Label: m.Label,
			Holds: previous.Name, Fingerprint: m.Fingerprint, WaitsFor: m.Name, Kind: m.Kind, Since: time.UnixMilli(m.Since),
		}
		if h := m.Holder; h.PID != 0 && !strings.HasPrefix(h.ID, m.Client) {
			member.Owner, member.Host, member.PID, member.NestedPID = h.ID[:min(len(h.ID), 8)], h.Host, h.PID, m.PID
			member.Program, member.Label = h.Program, h.Label
		}
		d.Members, previous = append(d.Members, member), m
	}
	return d
}

func (c *Client) setUpDeadlocks(info driver.ClientInfo) {
	c.waits = deadlock.NewStore(c.engine, c.records, c.store)
	if c.waits != nil && c.opts.Deadlocks != IgnoreDeadlocks {
		cfg := deadlock.Config{Client: info, Breakable: c.opts.Deadlocks == BreakDeadlocks, Report: c.reportDeadlock}
		c.engine.SetWaitWatcher(deadlock.NewDetector(c.waits, cfg))
	}
}

// reportDeadlock implements deadlock.Config.Report.
func (c *Client) reportDeadlock(cycle deadlock.Cycle, calls []engine.LongWait) error {
	values := calls[0].Values
	callers := c.newCallerFinder()
	callers.addOwnCalls()
	err := deadlockError{new(callers.withDeadlockedCallers(context.WithoutCancel(values), newDeadlock(cycle)))}
	for _, w := range calls {
		c.emit(w.Values, Event{
			Kind: Deadlocked, Name: w.Key.Name, LockKind: w.Key.Kind.String(), Waited: time.Since(w.Since), Deadlock: err.cycle, Err: err,
		})
	}
	unheard := !c.observed() && c.opts.Deadlocks == ReportDeadlocks
	if unheard && c.loggedDeadlocks.IsNew(err.Error()) {
		slog.WarnContext(values, "holdfast: "+err.Error()+"; acquire the locks or permits together, set BreakDeadlocks, "+backgroundRemedy)
	}
	return err
}

// deadlockError is ErrDeadlock with its cycle.
type deadlockError struct{ cycle *Deadlock }

func (e deadlockError) Error() string { return "deadlock: " + e.cycle.String() }
func (e deadlockError) Unwrap() error { return ErrDeadlock }
