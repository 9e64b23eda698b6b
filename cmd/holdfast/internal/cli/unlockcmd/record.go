package unlockcmd

import (
	"context"
	"fmt"
	"os"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// unlockUnheld opens the latch of a name that nobody holds. It never forgets a last run,
// because an operator who is late to revoke a job must not cause a second one.
func (u *unlocker) unlockUnheld(ctx context.Context, name string) error {
	r, err := u.Record(ctx, name)
	switch {
	case exit.Code(err) == exit.Unavailable:
		return err
	case err != nil: // as for a user who may only access locks
		u.Out.Warnf("cannot check for a latch: %v", err)
	case r.Kind == output.KindLatch && !u.selected:
		return u.openLatch(ctx, r)
	}
	err = u.NotHeldError(name, u.Waiters(ctx, name))
	switch {
	case r.Removed:
		return fmt.Errorf("%w; use --reset to forget the removed job", err)
	case r.State.Paused():
		return fmt.Errorf("%w; use holdfast jobs --resume to end the job's pause", err)
	case timeline.IsRegistered(r):
		return fmt.Errorf("%w; use holdfast jobs --run to run the job now", err)
	case timeline.HasRun(r):
		return fmt.Errorf("%w; use --reset to forget its last run", err)
	}
	return err
}

func (u *unlocker) openLatch(ctx context.Context, r admin.Record) error {
	if err := u.confirmRecord(ctx, r, "--yes", "open it, so that its waiters proceed?"); err != nil {
		return err
	}
	if err := u.Store.Client.Latch(r.Name, nil).Clear(ctx); err != nil {
		return err
	}
	return u.reportRecord(r, "open", fmt.Sprintf("latch %q is open", r.Name))
}

// forgetRun implements --reset.
func (u *unlocker) forgetRun(ctx context.Context, name string) error {
	r, err := u.Record(ctx, name)
	switch {
	case err != nil:
		return err
	case r.Kind != output.KindOnce && listing.IsPattern(name):
		return exit.Errorf(exit.NotHeld, "%q has no last run%s; for a pattern, use holdfast jobs --forget", name, u.Store.LocationSuffix())
	case r.Kind != output.KindOnce:
		return exit.Errorf(exit.NotHeld, "%q has no last run%s%s", name, u.Store.LocationSuffix(), u.SuggestJob(ctx, name))
	case u.token != nil && !u.isToken(r.LastRun.Token):
		return recordChangedError(r)
	}
	flags, question, text := describeReset(r)
	if timeline.IsRegistered(r) && !r.Removed && !u.JSON {
		u.Out.Infof("warning", "after a reset, holdfast cron waits for the next tick; to repeat a run now, use holdfast cron --run NAME GROUP FILE")
	}
	if err := u.confirmRecord(ctx, r, flags, question); err != nil {
		return err
	}
	if err := u.Store.Client.Once(name, holdfast.MinPeriod, nil).Reset(ctx); err != nil {
		return err
	}
	return u.reportRecord(r, "forgotten", text)
}

// describeReset returns the flags that confirm the reset of a job, the question, and the result.
func describeReset(r admin.Record) (flags, question, result string) {
	flags = fmt.Sprintf("--yes, or --token %d for this run only", r.LastRun.Token)
	switch {
	case !timeline.HasRun(r):
		flags, question = "--yes", "forget the job, with its manual runs and its failures?"
		result = fmt.Sprintf("job %q was forgotten", r.Name)
	case r.LastRun.Tick.IsZero():
		question = "forget it, so that the job may run again in this period?"
		result = fmt.Sprintf("the last run of %q was forgotten, so the next one is due", r.Name)
	default:
		question = "forget it, so that its tick or an earlier one may run again?"
		result = fmt.Sprintf("the last run of %q was forgotten, so any tick may run", r.Name)
	}
	if r.LastRun.Outcome == holdfast.RunInProgress && !r.LastRun.Overlapping {
		result += " when that run has ended"
	}
	if r.State.Paused() {
		question, result = "end the pause, and "+question, result+"; the job's pause has ended"
	}
	return flags, question, result
}

// confirmRecord asks the question unless a flag has answered it. The record must be the same
// afterwards.
func (u *unlocker) confirmRecord(ctx context.Context, r admin.Record, flags, question string) error {
	switch {
	case u.yes || u.selected:
		return nil
	case !output.CanConfirm():
		return exit.Usagef("%s, and confirmation needs a terminal; use %s", output.DescribeRecord(r), flags)
	}
	u.Out.Printf("holder", "%s%s", output.DescribeRecord(r), u.Store.LocationSuffix())
	if !u.Out.Confirm(question, os.Stdin) {
		return exit.Errorf(exit.Held, "%q was left as it is", r.Name)
	}
	switch now, err := u.Record(ctx, r.Name); {
	case err != nil:
		return err
	case now.Kind != r.Kind:
		return exit.Errorf(exit.NotHeld, "%q no longer has a closed latch or a last run%s", r.Name, u.Store.LocationSuffix())
	case now.Count != r.Count || now.LastRun.Token != r.LastRun.Token || !timeline.PausedSince(now).Equal(timeline.PausedSince(r)):
		return recordChangedError(now)
	}
	return nil
}

func recordChangedError(now admin.Record) error {
	return exit.Errorf(exit.Held, "%q has changed and was left as it is: %s", now.Name, output.DescribeRecord(now))
}

// reportRecord prints the new state of r. JSON also has what r contained.
func (u *unlocker) reportRecord(r admin.Record, state, text string) error {
	if !u.JSON {
		u.Out.Infof(state, "%s", text)
		return nil
	}
	object := lockjson.NewUnheld(r)
	object.State = state
	return output.WriteRecords(object)
}
