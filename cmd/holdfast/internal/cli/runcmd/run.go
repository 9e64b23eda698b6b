// Package runcmd implements "holdfast run" and "holdfast elect", which run a command while
// they hold a lock. Package [proc] starts and signals the command's processes.
//
// Names are compared byte by byte, without Unicode normalization, so "Backup" and "backup" are two
// locks. Anyone who can list locks sees their names and labels. The --value of elect can have 4,096
// bytes.
//
// On Redlock, --at-least can be at most max_ttl, which is five minutes by default.
//
// With --also, the job's JSON events have the first name, and the others name the lock concerned.
package runcmd

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/orphan"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// runner implements "holdfast run" and "holdfast elect".
type runner struct {
	*locker.Locker
	onLost        locker.OnLost
	signalCommand bool
	script        string   // the value of -c
	startBy       int64    // see cronchild.StartByFlag
	lockFlags     []string // the given flags that a nested run of the same lock ignores
	output        jobOutput
	ping          jobPing
	orphan        orphan.Reporter

	argv []string
	path string // the command's executable
	sigs chan os.Signal
	job  *job // set once the command has run under the runner's own locks

	outcome holdfast.Outcome // of job
}

// run does the subcommand's work and closes the store.
func (r *runner) run() error {
	r.sigs = proc.CatchSignals()
	if err := r.startCapture(); err != nil {
		return err
	}
	defer r.closeCapture()
	r.Prepare()
	err := r.lockAndRun(0)
	for r.Flags.Elect && r.campaignsAgain(err) {
		r.awaitWatchdog()
		r.Wait = 0 // It limits only the first campaign.
		err = r.lockAndRun(campaignPause)
	}
	if r.Store != nil {
		r.Store.Close()
	}
	r.awaitWatchdog()
	r.pingEnd(err)
	r.reportAsOrphan(err)
	return err
}

// awaitWatchdog comes last, so that the watchdog's exit does not delay the release.
func (r *runner) awaitWatchdog() {
	if r.job != nil {
		r.job.child.Wait()
	}
}

// lockAndRun acquires the locks after a delay, runs the command and releases the locks.
func (r *runner) lockAndRun(delay time.Duration) error {
	r.job = nil
	ctx, stop := proc.CancelOnSignal(r.sigs)
	backoff.Sleep(ctx, delay)
	g, err := r.Acquire(ctx)
	stop()
	if sig, ok := proc.CanceledBy(ctx); ok {
		r.releaseUnused(g.Leases)
		if errors.Is(err, lockerr.ErrMayCount) {
			return &exit.Error{Code: exit.SignalBase + int(sig), Err: err}
		}
		return exit.Silent(exit.SignalBase + int(sig))
	}
	switch {
	case err != nil:
		return err
	case g.Borrowed != nil:
		return r.runNested(g.Borrowed)
	}
	return r.runCommand(g)
}

func (r *runner) spec(held, own []nesting.Lock) proc.Spec {
	env := nesting.CommandEnv(held, own, r.Names(), r.Store.Client.Epoch())
	if r.Flags.FromCron() {
		env = cronchild.UnwrapEnv(env)
	}
	if r.Flags.Schedule != nil {
		env = proc.SetEnv(env, "HOLDFAST_TICK", r.Flags.Tick.Time.Format(time.RFC3339))
	}
	spec := proc.Spec{Path: r.path, Args: r.argv, Env: env, NoGroupSignals: r.signalCommand}
	if c := r.output.capture; c != nil {
		spec.Stdout, spec.Stderr = c.Files()
	}
	return spec
}

// runCommand runs the command under the leases and reports the result.
func (r *runner) runCommand(g locker.Grant) error {
	j := &job{out: r.Out, sigs: r.sigs, grace: g.Leases[0].Margin(), warnOnly: r.onLost == "warn", once: r.Run}
	j.finishesOnStop, j.leads = r.Flags.FinishesOnStop, r.Flags.Elect
	j.onStart = func() {
		r.pingStart()
		r.orphan.Start(g.Leases[0].Token())
	}
	var own []nesting.Lock
	var fingerprints []string
	for _, l := range g.Leases {
		if err := l.Check(); err != nil {
			r.undoRun()
			locker.UnlockAll(g.Leases)
			return exit.Errorf(exit.Code(err), "%s; %s did not run", describeLoss(l.Name(), err), r.argv[0])
		}
		own = append(own, nesting.Lock{Name: l.Name(), Token: epoch.Strip(l.Token()), Owner: l.Fingerprint()}.PassedBy(r.Flags.Kind()))
		j.leases, fingerprints = append(j.leases, l), append(fingerprints, l.Fingerprint())
	}
	if err := cronchild.CheckStartBy(r.startBy); err != nil {
		r.releaseUnused(g.Leases)
		return err
	}
	r.warnAboutSession(g.Leases[0])
	spec := r.spec(append(r.Outer, own...), own)
	spec.Inherit, spec.Nested = r.Store.Client.Inherit(), g.Inside
	borrows, stop := nesting.Listen(fingerprints...)
	defer stop()
	j.borrows = borrows
	if r.Flags.MaxHold > 0 {
		j.maxHold = time.After(r.Flags.MaxHold)
	}
	started := time.Now()
	if err := j.run(spec); err != nil {
		if errors.Is(err, proc.ErrMayHaveRun) {
			r.recordOutcome(holdfast.RunFailed, "the watchdog process died")
		}
		r.releaseUnused(g.Leases)
		return err
	}
	outcome, details := r.judge(j)
	r.job, r.outcome = j, outcome
	if r.Flags.FromCron() {
		r.emitFinished(j, spec, outcome, details)
	}
	expired := r.recordOutcome(outcome, details)
	cutShort := j.rest.signaled && !r.Flags.FinishesOnStop
	didTheWork := outcome == holdfast.RunSucceeded && !cutShort
	if r.Flags.CronSettle != "" && didTheWork {
		expired = r.settleTick(g.Leases[0], started)
	}
	if j.unkillable {
		return exit.Silent(exit.Lost)
	}
	return r.finish(g.Leases, j.exitCode(), j.terminated || expired)
}

// releaseUnused releases locks whose command never started. It also cancels the
// minimum hold (--at-least), which would block other runs from doing the work.
func (r *runner) releaseUnused(leases []*holdfast.Lease) {
	r.undoRun()
	if errs := locker.UnlockAll(leases); len(errs) == 0 || errs[0] != nil || r.Flags.AtLeast == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
	defer cancel()
	client := r.Store.Client
	if h, err := client.Holder(ctx, r.Name); err == nil && h.Resting && h.Owner == locker.ShortID(client) {
		client.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
	}
}

// release is like [locker.UnlockAll], but waits for the releases that met a busy database. The client
// repeats them in the background, which would end with the process.
func (r *runner) release(leases []*holdfast.Lease) []error {
	end := time.Now().Add(wait.BusyTimeout)
	for _, l := range leases {
		end = clock.Earlier(end, l.Deadline())
	}
	errs := locker.UnlockAll(leases)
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
			if hs, err := r.Store.Client.HoldersOf(ctx, l.Name()); err == nil && !slices.ContainsFunc(hs, isOwn) {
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
// own exit code, except with --on-lost warn. If lossKnown is set, code already accounts for
// the end of the lease.
func (r *runner) finish(leases []*holdfast.Lease, code int, lossKnown bool) error {
	result := exit.Silent(code)
	for i, err := range r.release(leases) {
		switch l := leases[i]; {
		case err == nil:
			r.Out.Emit(output.Event{Event: "released", Name: l.Name(), Token: l.Token()})
		case lossKnown || r.onLost == "warn" && errors.Is(err, holdfast.ErrLost):
		case errors.Is(err, holdfast.ErrLost):
			result = exit.Errorf(exit.Lost, "lock %q was lost before %s exited with code %d; another process may have held the lock meanwhile%s",
				l.Name(), r.argv[0], code, lossReason(err))
		default:
			r.Out.Warnf("lock %q may stay held for up to %s: %v", l.Name(), r.Flags.EffectiveTTL(), err)
		}
	}
	return result
}

// warnAboutSession tells the user if the server or the URL overrode --ttl.
func (r *runner) warnAboutSession(l *holdfast.Lease) {
	session, ttl := l.SessionTimeout(), r.Flags.TTL
	if session > 0 && ttl > 0 && r.Flags.CronTTL == 0 && (session-ttl).Abs() >= time.Millisecond {
		r.Out.Warnf("the ZooKeeper session timeout is %v, so a dead run's lock lasts that long instead of --ttl %v", duration.Format(session), duration.Format(ttl))
	}
}
