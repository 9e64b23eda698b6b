package locker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/schedule"
)

// JudgeTick returns the warnings and the error of "holdfast run --schedule spec" for a start at the
// given time, which has led to run or to err.
func JudgeTick(ctx context.Context, locks *holdfast.Client, spec string, start time.Time, run *holdfast.Run, err error) (warnings []string, _ error) {
	ticks, invalid := schedule.Parse(spec)
	if invalid != nil {
		return nil, err
	}
	f := &Flags{Schedule: ticks, Tick: ticks.Tick(start), spec: spec, start: start}
	return f.judge(ctx, locks, run, err, "")
}

// judge is JudgeTick for any job. notRun ends the text about a skip.
func (f *Flags) judge(ctx context.Context, locks *holdfast.Client, run *holdfast.Run, err error, notRun string) (warnings []string, _ error) {
	if err == nil {
		return f.runWarnings(ctx, locks, run), nil
	}
	err = f.checkSkip(err)
	if exhausted, ok := errors.AsType[*holdfast.ExhaustedError](err); ok && f.Schedule != nil {
		warnings = nonEmpty(f.Schedule.Disagreement(exhausted.Last)) // Another schedule can skip or repeat ticks.
	}
	if skip, ok := errors.AsType[*holdfast.NotDueError](err); ok {
		warnings = f.skipWarnings(skip, skip.Error()+notRun)
	}
	return warnings, err
}

func nonEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// runWarnings says why the job may skip or repeat ticks, although this run has started.
func (f *Flags) runWarnings(ctx context.Context, locks *holdfast.Client, run *holdfast.Run) []string {
	var disagreement, lateness string
	if f.Schedule != nil {
		disagreement = f.Schedule.Disagreement(run.Previous())
	}
	if run.Attempt() == 1 {
		lateness = f.explainLateness(false, cronZones()...)
	}
	return nonEmpty(disagreement, lateness, timeline.MissedBefore(ctx, locks, run, f.Tick))
}

func isPaused(skip *holdfast.NotDueError) bool { return !skip.Pause.Since.IsZero() }

// followsRun reports whether the start is too long after that of a run to be the same time of the scheduler.
func (f *Flags) followsRun(run holdfast.RunInfo) bool {
	return f.start.Sub(run.Started) > minLateness*3/2
}

// checkSkip turns a skip into a refusal if the start is punctual by another reading of the schedule, and
// is no duplicate of the last run's. It returns other errors as they are.
func (f *Flags) checkSkip(err error) error {
	skip, ok := errors.AsType[*holdfast.NotDueError](err)
	if !ok || f.Schedule == nil || isPaused(skip) || skip.Overtaken {
		return err
	}
	zones := cronZones()
	if !isLate(f.start, f.Tick) || !f.followsRun(skip.Last) || f.causeOfLateness(zones) == "" {
		return err
	}
	return lockerr.Matching(fmt.Errorf("%v: %s", skip, f.explainLateness(true, zones...)), holdfast.ErrRefused)
}

// skipWarnings says why a skip, which text describes, may have lost work.
func (f *Flags) skipWarnings(skip *holdfast.NotDueError, text string) []string {
	if f.Schedule == nil || isPaused(skip) {
		return nil
	}
	disagreement := f.Schedule.Disagreement(skip.Last)
	if skip.Overtaken {
		return nonEmpty(disagreement, text)
	}
	// One start cannot show whether it is a late duplicate, or a time that the schedule lacks.
	doubt := cmp.Or(disagreement, f.explainLateness(true, cronZones()...))
	if host, _ := os.Hostname(); doubt == "" && host == skip.Last.Host && f.followsRun(skip.Last) {
		doubt = "this host ran the tick itself, so the scheduler probably has more times than --schedule"
	}
	if doubt == "" {
		return nil
	}
	return []string{text + ": " + doubt}
}
