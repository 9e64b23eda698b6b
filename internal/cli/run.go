package cli

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/borrow"
	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
	"github.com/holdfast-go/holdfast/internal/cli/proc"
)

// runner implements "holdfast run".
type runner struct {
	flags runFlags
	out   *output.Printer
	name  string
	argv  []string
	path  string // the command's executable
	sigs  chan os.Signal
	held  []outerLock
	store *store

	observe func(context.Context, holdfast.Event)
	start   time.Time // of the wait
}

// run acquires the lock, runs the command and releases the lock.
func (r *runner) run() error {
	r.sigs = proc.CatchSignals()
	ctx, stop := proc.CancelOnSignal(r.sigs)
	g, err := r.acquire(ctx)
	stop()
	if r.store != nil {
		defer r.store.close()
	}
	if sig, ok := proc.CanceledBy(ctx); ok {
		r.releaseUnused(g.lease) // The lease may be nil.
		return exit.Silent(exit.SignalBase + int(sig))
	}
	switch {
	case err != nil:
		return err
	case g.nest.same != nil:
		return r.runNested(g.nest)
	}
	return r.runCommand(g)
}

// runNested runs the command under an outer run's lock.
func (r *runner) runNested(n nesting) error {
	o := *n.same
	r.out.Emit(output.Event{Event: "nested", Name: r.name, Token: o.Token})
	if len(r.flags.lockFlags) > 0 {
		r.out.Warnf("an outer run already holds lock %q; ignoring %s", r.name, strings.Join(r.flags.lockFlags, ", "))
	}
	for i := range r.held {
		if r.held[i] == o {
			r.held[i] = o.passedBy(r.flags.kindFlags)
		}
	}
	spec := r.spec(r.held, o.Token)
	if n.lent {
		return r.exec(spec)
	}
	lease, stop := followOuter(r.store.client, o, n.until)
	defer stop()
	spec.Nested = true
	j := &job{out: r.out, lease: lease, sigs: r.sigs, grace: lease.grace}
	if err := j.run(spec); err != nil {
		return err
	}
	return exit.Silent(j.exitCode())
}

func (r *runner) spec(held []outerLock, token int64) proc.Spec {
	return proc.Spec{Path: r.path, Args: r.argv, Env: commandEnv(held, r.name, token), NoGroupSignals: r.flags.signalCommand}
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

// runCommand runs the command under the lease and reports the result.
func (r *runner) runCommand(g grant) error {
	if err := g.lease.Check(); err != nil {
		g.lease.Unlock()
		return r.lostBeforeStart(err)
	}
	r.warnAboutSession(g.lease)
	own := outerLock{Name: r.name, Token: g.lease.Token(), Owner: g.lease.Fingerprint()}.passedBy(r.flags.kindFlags)
	spec := r.spec(append(r.held, own), g.lease.Token())
	spec.Inherit, spec.Nested = r.store.client.Inherit(), g.nest.inside
	borrows, stop := borrow.Listen(g.lease.Fingerprint())
	defer stop()
	j := &job{out: r.out, lease: g.lease, sigs: r.sigs, borrows: borrows, grace: g.lease.Margin(), warnOnly: r.flags.onLost == "warn"}
	if r.flags.maxHold > 0 {
		j.maxHold = time.After(r.flags.maxHold)
	}
	if err := j.run(spec); err != nil {
		r.releaseUnused(g.lease)
		return err
	}
	if j.unkillable {
		return exit.Silent(exit.Lost)
	}
	return r.finish(g.lease, j.exitCode(), j.terminated)
}

// lostBeforeStart returns the error for a lease that ended before the command started.
func (r *runner) lostBeforeStart(cause error) error {
	return exit.Errorf(exit.Code(cause), "%s; %s did not run", describeLoss(r.name, cause), r.argv[0])
}

// releaseUnused releases a lock whose command never started. It also cancels the
// minimum hold (--at-least), which would block other runs from doing the work.
func (r *runner) releaseUnused(l *holdfast.Lease) {
	if l.Unlock() != nil || r.flags.atLeast == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	client := r.store.client
	if h, err := client.Holder(ctx, r.name); err == nil && h.Resting && h.Owner == shortID(client) {
		client.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
	}
}

// finish releases the lock and determines the exit code. If the lock was lost before
// the command exited, the command ran unprotected. That takes precedence over its
// own exit code, except with --on-lost warn.
func (r *runner) finish(l *holdfast.Lease, code int, terminated bool) error {
	err := l.Unlock()
	switch {
	case err == nil:
		r.out.Emit(output.Event{Event: "released", Name: r.name, Token: l.Token()})
	case terminated || r.flags.onLost == "warn" && errors.Is(err, holdfast.ErrLost):
	case errors.Is(err, holdfast.ErrLost):
		return exit.Errorf(exit.Lost, "lock %q was lost before %s exited with code %d; another process may have held the lock meanwhile", r.name, r.argv[0], code)
	default:
		r.out.Warnf("lock %q may stay held for up to %s: %v", r.name, r.flags.effectiveTTL(), err)
	}
	return exit.Silent(code)
}
