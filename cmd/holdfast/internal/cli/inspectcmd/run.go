package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// withdrawLimit is how long the store may delay the exit after a signal.
const withdrawLimit = 3 * time.Second

// runJob implements --run. A signal ends the wait.
func (in *jobsCommand) runJob(ctx context.Context, name string) error {
	s, err := in.readJob(ctx, name)
	switch {
	case err != nil:
		return err
	case len(s.jobs) > 0:
	case !isLiteral([]string{name}):
		return exit.Usagef("--run takes one job and no pattern; give a NAME that holdfast jobs lists")
	default:
		hint := cmp.Or(in.SuggestJob(ctx, name), "; for a line with --each or @reboot, use holdfast cron --run")
		return exit.Errorf(exit.NotHeld, "job %s is not on record%s%s", lockerr.QuoteName(name, nil), in.Store.LocationSuffix(), hint)
	}
	ctx, stop := proc.CancelOnSignal(proc.CatchSignals())
	defer stop()
	err = in.requestRun(ctx, name)
	if sig, ok := proc.CanceledBy(ctx); ok && errors.Is(err, context.Canceled) {
		return &exit.Error{Code: exit.SignalBase + int(sig), Err: err}
	}
	return err
}

// requestRun asks for a run and waits for it. Its error matches context.Canceled if that has ended the wait.
func (in *jobsCommand) requestRun(ctx context.Context, name string) error {
	r, joined, err := jobrequest.Ask(ctx, in.Store.Client, name, requester())
	switch {
	case errors.Is(err, jobrequest.ErrUnknown):
		return exit.Errorf(exit.Unknown, "job %q may still start: %w; check with holdfast jobs", name, err)
	case errors.Is(err, jobrequest.ErrNoCronJob):
		return exit.Usagef("job %q cannot be run: %w; start it with its own scheduler", name, err)
	case err != nil:
		return fmt.Errorf("job %q cannot be run: %w", name, err)
	case joined:
		in.Out.Infof("joined", "%.100q has already asked for a run of job %q; waiting for that one", r.By, name)
	}
	r, err = jobrequest.Wait(ctx, in.Store.Client, r, func(r jobrequest.Request) {
		in.Out.Infof("taken", "the replica on host %.100q has taken the request for job %q", r.Host, name)
	})
	switch {
	case err == nil:
		return in.printEnd(r, joined)
	case ctx.Err() != nil:
		return in.stopWaiting(ctx, r, joined)
	}
	return exit.Errorf(exit.Unknown, "the outcome of job %q is unknown: %w; check with holdfast jobs", name, err)
}

// stopWaiting withdraws the command's own request if no replica has taken it.
func (in *jobsCommand) stopWaiting(canceled context.Context, r jobrequest.Request, joined bool) error {
	if !joined && r.State == jobrequest.Pending {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(canceled), withdrawLimit)
		defer cancel()
		if r, err := jobrequest.Withdraw(ctx, in.Store.Client, r.Job, r.ID); err == nil && r.State == jobrequest.Untaken {
			return lockerr.Matching(fmt.Errorf("the request was withdrawn, so job %q does not start", r.Job), context.Canceled)
		}
	}
	return lockerr.Matching(fmt.Errorf("only the wait has ended, and not the run of job %q; holdfast jobs shows its outcome", r.Job), context.Canceled)
}

// printEnd returns the error that gives the command its exit code.
func (in *jobsCommand) printEnd(r jobrequest.Request, joined bool) error {
	code := exitCodeOf(r.Progress)
	if in.JSON {
		if err := output.WriteRecords(output.NewRunRequest(r, joined, code)); err != nil {
			return err
		}
	}
	switch r.State {
	case jobrequest.Untaken:
		return exit.Errorf(code, "job %q did not start, because %s; ask again, or check the replicas and their --max-jobs", r.Job, r.Details)
	case jobrequest.Unstarted:
		return exit.Errorf(code, "job %q did not start on host %.100q: %s", r.Job, r.Host, r.Details)
	case jobrequest.Lost:
		return exit.Errorf(code, "the run of job %q counts as interrupted, because %s; look for it on host %.100q before you ask again", r.Job, r.Details, r.Host)
	}
	if in.JSON {
		return exit.Silent(code)
	}
	in.Out.Infof("finished", "the manual run of job %q %s on host %.100q after %s (%s)", r.Job, r.State, r.Host, duration.Brief(r.Took), r.Details)
	return cmp.Or(in.Out.WriteFailureOutput(r.Output), exit.Silent(code))
}

// exitCodeOf returns the job's code, but never 0 for a run that has not succeeded.
func exitCodeOf(p jobrequest.Progress) int {
	switch {
	case p.State == jobrequest.Untaken:
		return exit.Unavailable
	case p.Code > 0 && p.Code <= 255:
		return p.Code
	case p.State == jobrequest.Succeeded:
		return 0
	case p.State == jobrequest.Interrupted:
		return exit.Lost
	}
	return exit.Unknown
}

// requester returns the user and the host, for the replica's log.
func requester() string {
	name := strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname() // It only describes the request.
	return name + "@" + host
}
