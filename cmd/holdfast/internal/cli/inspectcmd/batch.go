package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// change implements --pause, --resume and --forget.
func (in *jobsCommand) change(ctx context.Context, action jobbatch.Action, args []string) error {
	s, named, err := in.findTargets(ctx, args)
	switch {
	case err != nil:
		return err
	case named && in.state == "" && action != jobbatch.Forget:
		return in.changePause(ctx, action, s.jobs[0])
	}
	jobs := filter(s.inState(in.state).jobs, action.Changes)
	if len(jobs) == 0 {
		in.Out.Infof(action.Done(), "there is no job to %s%s", action, in.Store.LocationSuffix())
		return nil
	}
	if earlier := filter(s.inState(in.state).jobs, timeline.IsPaused); action == jobbatch.Pause && len(earlier) > 0 {
		in.Out.WarnOnce(nameFirst(earlier) + " is paused already; resuming the same selection will end that pause too")
	}
	if err := in.confirm(action, jobs); err != nil {
		return err
	}
	return in.changeAll(ctx, action, jobs)
}

// findTargets returns the jobs for the optional argument, and whether that is the name of one. A
// name may contain wildcards.
func (in *inspector) findTargets(ctx context.Context, args []string) (s selection, named bool, err error) {
	if len(args) > 0 {
		if s, err = in.readJob(ctx, args[0]); err != nil || len(s.jobs) > 0 {
			return s, true, err
		}
	}
	if isLiteral(args) {
		_, err = in.Record(ctx, args[0]) // It fails for a name that the store cannot have.
		return s, true, cmp.Or(err, in.unknownJobError(ctx, args[0]))
	}
	s, err = in.readJobs(ctx, nameMatcher(args))
	if err == nil && len(args) > 0 && len(s.jobs) == 0 {
		err = exit.Errorf(exit.NotHeld, "no job matches %q%s", args[0], in.Store.LocationSuffix())
	}
	return s, false, err
}

// confirm lists the jobs and asks, unless --yes has answered.
func (in *jobsCommand) confirm(action jobbatch.Action, jobs []admin.Record) error {
	if in.yes {
		return nil
	}
	count := output.Count(len(jobs), "job")
	canConfirm := output.CanConfirm()
	switch {
	case !canConfirm && in.JSON:
	case action == jobbatch.Resume:
		in.Out.PrintTable(output.PauseList(jobs))
	default:
		in.Out.PrintTable(output.JobList(jobs, 0))
	}
	if !canConfirm {
		return exit.Usagef("this would %s %s, and confirmation needs a terminal; use --yes", action, count)
	}
	inUse := filter(jobs, func(r admin.Record) bool { return !r.Removed })
	if action == jobbatch.Forget && len(inUse) > 0 {
		in.Out.Printf("warning", "%s may still be in use; its pause would end, and its last tick could run again", nameFirst(inUse))
	}
	if !in.Out.Confirm(fmt.Sprintf("%s %s%s?", action, count, in.Store.LocationSuffix()), os.Stdin) {
		return exit.Errorf(exit.Held, "no job was %s", action.Done())
	}
	return nil
}

// changeAll reports each job that fails, and returns the exit code of the last.
func (in *jobsCommand) changeAll(ctx context.Context, action jobbatch.Action, jobs []admin.Record) error {
	var targets []jobbatch.Target
	for _, r := range jobs {
		targets = append(targets, jobbatch.NewTarget(r))
	}
	changed, tried, code := map[string]bool{}, 0, 0
	for name, err := range action.Apply(ctx, in.Store.Client, targets) {
		tried++
		if err == nil {
			changed[name] = true
			in.Out.Infof(action.Done(), "job %q was %s", name, action.Done())
			continue
		}
		code = failureCode(err)
		in.Out.Emit(output.Event{Event: "error", Name: name, Code: new(code), Message: err.Error()})
		if !in.JSON {
			in.Out.Printf("error", "cannot %s job %q: %v", action, name, err)
		}
	}
	done := filter(jobs, func(r admin.Record) bool { return changed[r.Name] })
	var err error
	if len(done) < len(jobs) {
		err = exit.Errorf(cmp.Or(code, exit.Unavailable), "%s: %d of %s; failed: %d; not tried: %d",
			action.Done(), len(done), output.Count(len(jobs), "job"), tried-len(done), len(jobs)-tried)
	}
	if in.JSON && len(done) > 0 {
		err = cmp.Or(err, in.printChanged(ctx, action, done, changed))
	}
	return err
}

func failureCode(err error) int {
	if errors.Is(err, jobbatch.ErrChanged) || errors.Is(err, jobbatch.ErrGone) {
		return exit.Held
	}
	return exit.Code(err)
}

// printChanged prints forgotten jobs as they were, like unlock --reset, and others as they are now.
func (in *jobsCommand) printChanged(ctx context.Context, action jobbatch.Action, jobs []admin.Record, changed map[string]bool) error {
	if action == jobbatch.Forget {
		objects := output.JobsJSON(jobs, nil, false)
		for i := range objects {
			objects[i].State, objects[i].NextTicks = action.Done(), nil
		}
		return output.WriteRecords(objects...)
	}
	s, err := in.readJobs(ctx, func(name string) bool { return changed[name] })
	if err != nil {
		return fmt.Errorf("the change was made, but the jobs cannot be shown: %w", err)
	}
	return output.WriteRecords(output.JobsJSON(s.jobs, s.groups, false)...)
}
