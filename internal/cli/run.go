package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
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
		return r.execNested(*g.nest.same)
	}
	return r.runCommand(g)
}

// grant permits the command to run. Either lease is set, or an outer run holds the
// same lock.
type grant struct {
	lease *holdfast.Lease
	nest  nesting
}

// acquire opens the store and acquires the lock, unless an outer run holds it.
func (r *runner) acquire(ctx context.Context) (g grant, err error) {
	if r.held, err = outerLocks(); err != nil {
		r.out.Warnf("%v", err)
	}
	if r.store, err = openStore(ctx, &r.flags.storeFlags, r.out, holdfast.Options{Label: r.label()}); err != nil {
		return g, err
	}
	if g.nest, err = verifyNesting(ctx, r.store.client, r.held, r.name); err != nil || g.nest.same != nil {
		return g, err
	}
	r.store.printWarnings(r.out)
	g.lease, err = r.lock(ctx)
	return g, err
}

// label returns --label or the command's name. It omits the arguments, which may
// contain secrets.
func (r *runner) label() string {
	if r.flags.label != "" {
		return r.flags.label
	}
	return filepath.Base(r.argv[0])
}

func (r *runner) lock(ctx context.Context) (*holdfast.Lease, error) {
	m := r.store.client.Mutex(r.name, r.flags.mutexOptions())
	start := time.Now()
	lease, err := r.tryOrWait(ctx, m)
	if err == nil {
		r.out.Emit(output.Event{Event: "acquired", Name: r.name, Token: lease.Token(), Waited: output.Seconds(time.Since(start))})
		return lease, nil
	}
	switch {
	case ctx.Err() == nil && errors.Is(err, holdfast.ErrHeld):
		return nil, r.reportHeld(ctx, err, time.Since(start))
	case errors.Is(err, holdfast.ErrMaxHold):
		return nil, r.lostBeforeStart(err)
	case errors.Unwrap(err) == context.DeadlineExceeded: // The timeout is the only cause.
		return nil, exit.Errorf(exit.Code(err), "lock %q: --wait expired before the store replied", r.name)
	}
	return nil, err
}

func (r *runner) tryOrWait(ctx context.Context, m *holdfast.Mutex) (*holdfast.Lease, error) {
	if r.flags.noWait {
		return m.TryLock(ctx)
	}
	stop := startProgress(ctx, &progress{out: r.out, client: r.store.client, name: r.name, scope: r.store.scope})
	defer stop()
	return m.Lock(ctx)
}

// reportHeld prints the holder and returns the exit code for a held lock.
func (r *runner) reportHeld(ctx context.Context, err error, waited time.Duration) error {
	code := r.flags.heldCode(exit.Code(err))
	h := r.currentHolder(ctx, err)
	r.out.Emit(output.Event{Event: "held", Name: r.name, Holder: h, Waited: output.Seconds(waited), Code: &code})
	if !r.out.JSON {
		r.out.Infof("held", "lock %q is %s; %s did not run (%s)", r.name, h.ForWaiter(), r.argv[0], r.describeWait(waited))
	}
	return exit.Silent(code)
}

func (r *runner) describeWait(waited time.Duration) string {
	if r.flags.noWait {
		return "--no-wait"
	}
	return fmt.Sprintf("waited %s", output.RoundDuration(waited))
}

// currentHolder looks up the holder's host and pid, which err lacks. The holder may
// have changed since err was returned.
func (r *runner) currentHolder(ctx context.Context, err error) *output.Holder {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	if h, err := r.store.client.Holder(ctx, r.name); err == nil {
		return output.NewHolder(h)
	}
	var held *holdfast.HeldError
	if errors.As(err, &held) {
		return &output.Holder{Owner: held.Owner, Resting: held.Resting}
	}
	return &output.Holder{}
}

// execNested replaces this process with the command. The outer run holds the lock
// and supervises the command.
func (r *runner) execNested(o outerLock) error {
	r.out.Emit(output.Event{Event: "nested", Name: r.name, Token: o.Token})
	if len(r.flags.lockFlags) > 0 {
		r.out.Warnf("an outer run already holds lock %q; ignoring %s", r.name, strings.Join(r.flags.lockFlags, ", "))
	}
	r.store.close()
	r.out.Flush()
	select {
	case s := <-r.sigs: // A pending signal would be lost in exec.
		if n, ok := proc.Terminating(s); ok {
			return exit.Silent(exit.SignalBase + int(n))
		}
	default:
	}
	err := proc.Exec(proc.Spec{Path: r.path, Args: r.argv, Env: commandEnv(r.held, o.Name, o.Token), Nested: true})
	return proc.StartError(r.argv[0], err)
}

// runCommand runs the command under the lease and reports the result.
func (r *runner) runCommand(g grant) error {
	if err := g.lease.Check(); err != nil {
		g.lease.Unlock()
		return r.lostBeforeStart(err)
	}
	held := append(r.held, outerLock{Name: r.name, Token: g.lease.Token(), Owner: g.lease.Fingerprint()})
	c, err := proc.Start(proc.Spec{
		Path: r.path, Args: r.argv, Env: commandEnv(held, r.name, g.lease.Token()),
		Inherit: r.store.client.Inherit(), Nested: g.nest.inside,
	}, r.sigs)
	if err != nil {
		r.releaseUnused(g.lease)
		return proc.StartError(r.argv[0], err)
	}
	r.out.Emit(output.Event{Event: "started", Name: r.name, Token: g.lease.Token(), PID: c.PID()})
	start := time.Now()
	j := &job{out: r.out, lease: g.lease, child: c, sigs: r.sigs, grace: r.flags.grace(), warnOnly: r.flags.onLost == "warn", nested: g.nest.inside}
	if r.flags.maxHold > 0 {
		j.maxHold = time.After(r.flags.maxHold)
	}
	code, terminated := j.supervise()
	c.Close(code > exit.SignalBase || terminated)
	if j.unkillable {
		return exit.Silent(code)
	}
	return r.finish(g.lease, code, terminated, time.Since(start))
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
	if h, err := client.Holder(ctx, r.name); err == nil && h.Resting && h.Owner == client.ID()[:8] {
		client.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
	}
}

// finish releases the lock and determines the exit code. If the lock was lost before
// the command exited, the command ran unprotected. That takes precedence over its
// own exit code, except with --on-lost warn.
func (r *runner) finish(l *holdfast.Lease, code int, terminated bool, elapsed time.Duration) error {
	if !terminated {
		r.out.Emit(output.Event{Event: "exited", Name: r.name, Code: &code, Held: output.Seconds(elapsed)})
	}
	err := l.Unlock()
	switch {
	case err == nil:
		r.out.Emit(output.Event{Event: "released", Name: r.name, Token: l.Token()})
	case terminated || r.flags.onLost == "warn" && errors.Is(err, holdfast.ErrLost):
	case errors.Is(err, holdfast.ErrLost):
		return exit.Errorf(exit.Lost, "lock %q was lost before %s exited with code %d; another process may have held the lock meanwhile", r.name, r.argv[0], code)
	default:
		r.out.Warnf("lock %q may stay held for up to %s because its release was not confirmed: %v", r.name, r.flags.effectiveTTL(), err)
	}
	return exit.Silent(code)
}
