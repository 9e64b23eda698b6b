package cli

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/borrow"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// runner implements "holdfast run" and "holdfast elect".
type runner struct {
	flags runFlags
	out   *output.Printer
	name  string // the first; see names
	argv  []string
	path  string // the command's executable
	sigs  chan os.Signal
	held  []outerLock
	store *store

	observe func(context.Context, holdfast.Event)
	start   time.Time // of the wait
	cursor  cursor
	brake   brake

	periodic *holdfast.Run // with --every, once the run has started
	job      *job          // set once the command has run under the runner's own locks
}

// run does the subcommand's work and closes the store.
func (r *runner) run() error {
	r.sigs = proc.CatchSignals()
	r.prepare()
	err := r.lockAndRun(0)
	for r.flags.elect && r.campaignsAgain(err) {
		err = r.lockAndRun(campaignPause)
	}
	if r.store != nil {
		r.store.close()
	}
	return err
}

// lockAndRun acquires the locks after a delay, runs the command and releases the locks.
func (r *runner) lockAndRun(delay time.Duration) error {
	r.job = nil
	ctx, stop := proc.CancelOnSignal(r.sigs)
	backoff.Sleep(ctx, delay)
	g, err := r.acquire(ctx)
	stop()
	if sig, ok := proc.CanceledBy(ctx); ok {
		r.releaseUnused(g.leases)
		return exit.Silent(exit.SignalBase + int(sig))
	}
	switch {
	case err != nil:
		return err
	case g.borrowed != nil:
		return r.runNested(g.borrowed)
	}
	return r.runCommand(g)
}

// runNested runs the command under the locks of outer runs.
func (r *runner) runNested(borrowed []nesting) error {
	var own []outerLock
	for _, n := range borrowed {
		own = append(own, *n.same)
		r.out.Emit(output.Event{Event: "nested", Name: n.same.Name, Token: n.same.Token})
	}
	if len(r.flags.lockFlags) > 0 {
		r.out.Warnf("an outer run already holds lock %q; ignoring %s", r.name, strings.Join(r.flags.lockFlags, ", "))
	}
	for i, o := range r.held {
		if slices.Contains(own, o) {
			r.held[i] = o.passedBy(r.flags.kindFlags)
		}
	}
	spec := r.spec(r.held, own)
	if !slices.ContainsFunc(borrowed, func(n nesting) bool { return !n.lent }) {
		return r.exec(spec)
	}
	spec.Nested = true
	j := &job{out: r.out, sigs: r.sigs, grace: defaultTTL}
	for _, n := range borrowed {
		lease, stop := followOuter(r.store.client, *n.same, n.until)
		defer stop()
		j.leases, j.grace = append(j.leases, lease), min(j.grace, lease.grace)
	}
	if err := j.run(spec); err != nil {
		return err
	}
	return exit.Silent(j.exitCode())
}

func (r *runner) spec(held, own []outerLock) proc.Spec {
	return proc.Spec{Path: r.path, Args: r.argv, Env: commandEnv(held, own, r.givenNames()), NoGroupSignals: r.flags.signalCommand}
}

// exec replaces this process with the command, which the outer run supervises.
func (r *runner) exec(spec proc.Spec) error {
	r.store.close()
	r.out.Flush()
	select {
	case s := <-r.sigs: // A pending signal would be lost in exec.
		if n, ok := proc.Terminating(s); ok {
			return exit.Silent(exit.SignalBase + int(n))
		}
	default:
	}
	return proc.Exec(spec)
}

// runCommand runs the command under the leases and reports the result.
func (r *runner) runCommand(g grant) error {
	j := &job{out: r.out, sigs: r.sigs, grace: g.leases[0].Margin(), warnOnly: r.flags.onLost == "warn"}
	var own []outerLock
	var fingerprints []string
	for _, l := range g.leases {
		if err := l.Check(); err != nil {
			r.recordOutcome(nil)
			unlockAll(g.leases)
			return r.lostBeforeStart(l.Name(), err)
		}
		own = append(own, outerLock{Name: l.Name(), Token: l.Token(), Owner: l.Fingerprint()}.passedBy(r.flags.kindFlags))
		j.leases, fingerprints = append(j.leases, l), append(fingerprints, l.Fingerprint())
	}
	r.warnAboutSession(g.leases[0])
	spec := r.spec(append(r.held, own...), own)
	spec.Inherit, spec.Nested = r.store.client.Inherit(), g.inside
	borrows, stop := borrow.Listen(fingerprints...)
	defer stop()
	j.borrows = borrows
	if r.flags.maxHold > 0 {
		j.maxHold = time.After(r.flags.maxHold)
	}
	if err := j.run(spec); err != nil {
		r.releaseUnused(g.leases)
		return err
	}
	r.job = j
	r.recordOutcome(j)
	if j.unkillable {
		return exit.Silent(exit.Lost)
	}
	return r.finish(g.leases, j.exitCode(), j.terminated)
}

// lostBeforeStart returns the error for a lease that ended before the command started.
func (r *runner) lostBeforeStart(name string, cause error) error {
	return exit.Errorf(exit.Code(cause), "%s; %s did not run", describeLoss(name, cause), r.argv[0])
}

// unlockAll releases the locks at the same time, and returns the result for each.
func unlockAll(leases []*holdfast.Lease) []error {
	errs := make([]error, len(leases))
	var wg sync.WaitGroup
	for i, l := range leases {
		wg.Go(func() { errs[i] = l.Unlock() })
	}
	wg.Wait()
	return errs
}

// releaseUnused releases locks whose command never started. It also cancels the
// minimum hold (--at-least), which would block other runs from doing the work.
func (r *runner) releaseUnused(leases []*holdfast.Lease) {
	r.recordOutcome(nil)
	if errs := unlockAll(leases); len(errs) == 0 || errs[0] != nil || r.flags.atLeast == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	client := r.store.client
	if h, err := client.Holder(ctx, r.name); err == nil && h.Resting && h.Owner == shortID(client) {
		client.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
	}
}

// release is like unlockAll, but waits for the releases that met a busy database. The client
// repeats them in the background, which would end with the process.
func (r *runner) release(leases []*holdfast.Lease) []error {
	end := time.Now().Add(busyTimeout)
	for _, l := range leases {
		end = clock.Earlier(end, l.Deadline())
	}
	errs := unlockAll(leases)
	if !errors.Is(errors.Join(errs...), sqlitestore.ErrBusy) {
		return errs
	}
	ctx, stop := proc.CancelOnSignal(r.sigs)
	defer stop()
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	for i, l := range leases {
		isOwn := func(h holdfast.Holder) bool { return h.Fingerprint == l.Fingerprint() && !h.Resting }
		for polls := 1; errors.Is(errs[i], sqlitestore.ErrBusy) && ctx.Err() == nil; polls++ {
			backoff.Sleep(ctx, backoff.Delay(polls))
			if hs, err := r.store.client.HoldersOf(ctx, l.Name()); err == nil && !slices.ContainsFunc(hs, isOwn) {
				errs[i] = l.Unlock() // the hold is gone, but only this tells whether it was lost
			}
		}
	}
	if _, signaled := proc.CanceledBy(ctx); signaled {
		r.job.stopping = true // elect must not campaign again
	}
	return errs
}

// finish releases the locks and determines the exit code. If a lock was lost before
// the command exited, the command ran unprotected. That takes precedence over its
// own exit code, except with --on-lost warn.
func (r *runner) finish(leases []*holdfast.Lease, code int, terminated bool) error {
	result := exit.Silent(code)
	for i, err := range r.release(leases) {
		switch l := leases[i]; {
		case err == nil:
			r.out.Emit(output.Event{Event: "released", Name: l.Name(), Token: l.Token()})
		case terminated || r.flags.onLost == "warn" && errors.Is(err, holdfast.ErrLost):
		case errors.Is(err, holdfast.ErrLost):
			result = exit.Errorf(exit.Lost, "lock %q was lost before %s exited with code %d; another process may have held the lock meanwhile%s",
				l.Name(), r.argv[0], code, lossReason(err))
		default:
			r.out.Warnf("lock %q may stay held for up to %s: %v", l.Name(), r.flags.effectiveTTL(), err)
		}
	}
	return result
}
