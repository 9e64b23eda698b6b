package locker

import (
	"errors"
	"os"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/schedule"
)

// TickWarnings returns the warnings of "holdfast run --schedule spec" for a start at the given time,
// which has led to run or to err.
func TickWarnings(spec string, start time.Time, run *holdfast.Run, err error) []string {
	ticks, invalid := schedule.Parse(spec)
	if invalid != nil {
		return nil
	}
	f := &Flags{Schedule: ticks, Tick: ticks.Tick(start), spec: spec, start: start}
	if err == nil {
		return f.runWarnings(run)
	}
	if exhausted, ok := errors.AsType[*holdfast.ExhaustedError](err); ok {
		return nonEmpty(ticks.Disagreement(exhausted.Last))
	}
	skip, ok := errors.AsType[*holdfast.NotDueError](err)
	if !ok {
		return nil
	}
	list := nonEmpty(ticks.Disagreement(skip.Last))
	if skip.Overtaken {
		return append(list, skip.Error())
	}
	if doubt := f.doubtSkip(skip.Last, skip.Last.Program); doubt != "" {
		return append(list, skip.Error()+": "+doubt)
	}
	return list
}

func nonEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// runWarnings says why the job may skip or repeat ticks, although this run has started.
func (f *Flags) runWarnings(run *holdfast.Run) []string {
	var disagreement, lateness string
	if f.Schedule != nil {
		disagreement = f.Schedule.Disagreement(run.Previous())
	}
	if run.Attempt() == 1 {
		lateness = f.explainLateness(false, cronZones()...)
	}
	return nonEmpty(disagreement, lateness, timeline.MissedBefore(run, f.Tick))
}

// doubtSkip says why a skipped start of program is probably not a duplicate of the last run, or returns "".
func (f *Flags) doubtSkip(last holdfast.RunInfo, program string) string {
	if text := OtherProgram(last, program); text != "" || f.Schedule == nil {
		return text
	}
	if f.Schedule.Disagreement(last) != "" {
		return "that run had another schedule; if it is another job, give each its own name"
	}
	text := f.explainLateness(true, cronZones()...)
	if host, _ := os.Hostname(); text == "" && host == last.Host && f.start.Sub(last.Started) > minLateness*3/2 {
		return "this host ran the tick itself, so the scheduler probably has more times than --schedule"
	}
	return text
}
