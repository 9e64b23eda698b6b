// Package locker acquires the locks of run, elect and acquire. It validates the flags that
// select the kind of lock, shows the progress of the wait, and reports a lock that is held.
package locker

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
)

// A Locker acquires the locks of one subcommand. Set Name and Command, and then call Resolve
// and Prepare.
type Locker struct {
	wait.Waiter
	Flags   Flags
	Name    string // the first; see Names
	Command string // the program that will run under the locks, or ""
	Program string // what the record of a run calls it

	Run *holdfast.Run // with --schedule or --every, once the run has started

	cursor     cursor
	brake      wait.Brake
	standByEnd atomic.Pointer[time.Time] // see startOrResume
}

// New returns a Locker that prints its messages to out.
func New(out *output.Printer) *Locker { return &Locker{Out: out} }

// A Grant permits the command to run. Either Leases is set, or outer runs hold the same
// locks. Both lists are in the order of [Locker.Names], without repetitions.
type Grant struct {
	Leases   []*holdfast.Lease
	Borrowed []nesting.Loan
	Inside   bool // an outer run holds some lock
}

// Prepare reads the enclosing locks and chooses the client's options.
func (l *Locker) Prepare() {
	l.cursor.names = slices.Sorted(slices.Values(l.names()))
	report := l.QuietWhileBusy(connect.NewObserver(l.Out))
	o := holdfast.Options{Program: l.commandName(), Label: cmp.Or(l.Flags.Label, l.commandName()), Observer: func(ctx context.Context, e holdfast.Event) {
		l.cursor.observe(e)
		l.brake.Observe(e)
		l.observeStandBy(e)
		report(ctx, e)
	}}
	if l.Flags.BreakDeadlock {
		o.Deadlocks = holdfast.BreakDeadlocks
	}
	l.Waiter.Prepare(l.cursor.names, l.cursor.name, o)
}

// commandName omits the arguments, which may contain secrets.
func (l *Locker) commandName() string {
	if l.Command == "" {
		return ""
	}
	if l.Flags.FromCron() {
		return l.Program
	}
	return filepath.Base(l.Command)
}

// UnlockAll releases the locks at the same time, and returns the result for each.
func UnlockAll(leases []*holdfast.Lease) []error {
	errs := make([]error, len(leases))
	var wg sync.WaitGroup
	for i, l := range leases {
		wg.Go(func() { errs[i] = l.Unlock() })
	}
	wg.Wait()
	return errs
}
