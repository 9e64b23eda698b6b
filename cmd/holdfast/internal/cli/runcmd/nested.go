package runcmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

const (
	stuckAfter = 10 * time.Second // as for the report of a deadlock
	slowAfter  = time.Minute      // replaces stuckAfter if nothing suggests that the turn may never come

	// leftoverWait is how long even --no-wait waits for the processes of a command that has exited.
	// A helper such as tee exits just after it.
	leftoverWait = time.Second
)

// runNested runs the command under the locks of outer runs.
func (r *runner) runNested(borrowed []nesting.Loan) error {
	turns := nesting.NewTurns(borrowed, r.Flags.Shared)
	defer turns.End()
	if err := r.awaitTurns(turns); err != nil {
		return err
	}
	spec := r.nestedSpec(borrowed, turns)
	if len(r.lockFlags) > 0 {
		r.Out.Warnf("an outer run already holds lock %q; ignoring %s", r.Name, strings.Join(r.lockFlags, ", "))
	}
	if nesting.AllLent(borrowed) && r.ping.url == nil { // After exec, nothing could report the end.
		return r.exec(spec)
	}
	spec.Nested, spec.Inherit = true, turns.Files()
	j := &job{out: r.Out, sigs: r.sigs, grace: math.MaxInt64, onStart: r.pingStart}
	for _, n := range borrowed {
		lease, stop := nesting.Follow(r.Store.Client, n)
		defer stop()
		j.leases, j.grace = append(j.leases, lease), min(j.grace, lease.Margin())
	}
	if err := j.run(spec); err != nil {
		return err
	}
	j.child.Wait()
	return exit.Silent(j.exitCode())
}

// nestedSpec reports the loans, and passes them on to the command.
func (r *runner) nestedSpec(borrowed []nesting.Loan, turns *nesting.Turns) proc.Spec {
	var own []nesting.Lock
	for _, n := range borrowed {
		own = append(own, n.Lock)
		r.Out.Emit(output.Event{Event: "nested", Name: n.Name, Token: epoch.Add(n.Token, r.Store.Client.Epoch())})
	}
	for i, o := range r.Outer {
		if slices.Contains(own, o) {
			r.Outer[i] = turns.Mark(o).PassedBy(r.Flags.Kind())
		}
	}
	return r.spec(r.Outer, own)
}

// awaitTurns waits for the other nested runs of the same locks, within --wait or --no-wait.
func (r *runner) awaitTurns(turns *nesting.Turns) error {
	ctx, stop := proc.CancelOnSignal(r.sigs)
	err := r.pollTurns(ctx, turns)
	stop()
	r.Out.ClearStatus()
	if sig, ok := proc.CanceledBy(ctx); ok {
		return exit.Silent(exit.SignalBase + int(sig))
	}
	return err
}

func (r *runner) pollTurns(ctx context.Context, turns *nesting.Turns) error {
	var shown, warned bool
	var holder int
	var holderSince time.Time
	for start := time.Now(); ctx.Err() == nil; {
		err := turns.Take(ctx, r.Store.Client)
		busy, ok := errors.AsType[*nesting.BusyError](err)
		if !ok {
			return err
		}
		waited := time.Since(start)
		if r.givesUp(busy, waited) {
			return r.GiveUp(r.busyEvent("held", busy), fmt.Sprintf("%v; %s did not run", busy, r.argv[0]))
		}
		if waited >= wait.FirstPollDelay && !shown {
			shown = true
			r.showBusy(busy)
		}
		if busy.PID != holder || holderSince.IsZero() {
			holder, holderSince = busy.PID, time.Now()
		}
		if !warned {
			warned = r.warnIfStuck(busy, time.Since(holderSince))
		}
		backoff.Sleep(ctx, pollDelayAfter(waited))
	}
	return ctx.Err()
}

// warnIfStuck warns, even with --quiet, if one run has kept its turn for long. It reports whether it did.
func (r *runner) warnIfStuck(busy *nesting.BusyError, kept time.Duration) bool {
	switch {
	case kept >= stuckAfter && busy.Leftover:
		r.Out.WarnOnce(fmt.Sprintf("still waiting, because %v; start a helper outside the nested run", busy))
	case kept >= stuckAfter && inPipeline(), kept >= slowAfter:
		r.Out.WarnOnce(fmt.Sprintf("still waiting, because %v; if one needs the other, as with a filter between them in a pipeline, remove the inner runs", busy))
	default:
		return false
	}
	return true
}

// inPipeline reports whether another run could be waiting for this one to read or to write.
func inPipeline() bool {
	return slices.ContainsFunc([]*os.File{os.Stdin, os.Stdout}, func(f *os.File) bool {
		info, err := f.Stat()
		return err == nil && info.Mode()&os.ModeNamedPipe != 0
	})
}

func (r *runner) givesUp(busy *nesting.BusyError, waited time.Duration) bool {
	if r.NoWait {
		return !busy.Leftover || waited >= leftoverWait
	}
	return r.Wait > 0 && r.Left() <= 0
}

func (r *runner) showBusy(busy *nesting.BusyError) {
	r.Out.Emit(r.busyEvent("waiting", busy))
	if r.Out.ShowsProgress() && !r.Out.JSON {
		r.Out.SetStatus(fmt.Sprintf("waiting, because %v", busy))
	}
}

func (r *runner) busyEvent(event string, busy *nesting.BusyError) output.Event {
	return output.Event{Event: event, Name: busy.Name, Waited: lockjson.Seconds(time.Since(r.Start)), Message: busy.Error()}
}

// exec replaces this process with the command, which the outer run supervises.
func (r *runner) exec(spec proc.Spec) error {
	r.Store.Close()
	r.Out.Flush()
	select {
	case s := <-r.sigs: // A pending signal would be lost in exec.
		if n, ok := proc.Terminating(s); ok {
			return exit.Silent(exit.SignalBase + int(n))
		}
	default:
	}
	return proc.Exec(spec)
}
