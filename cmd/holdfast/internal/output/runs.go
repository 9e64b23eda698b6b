package output

import (
	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/record"
)

// runRows returns the table of a job's runs and of the gaps between them, the latest first.
func (j job) runRows(sanitize func(string) string) [][]string {
	rows := [][]string{{"TICK", "ATTEMPT", "OUTCOME", "TOOK", "HOST", "DETAILS"}}
	if timeline.IsPeriodic(j.Record) {
		rows[0][0] = "STARTED"
	}
	for _, e := range j.timeline.Events() {
		if e.Gap != nil {
			word, count := "missed", Count(e.Gap.Ticks, "tick")
			if e.Gap.Paused {
				word = "paused"
			}
			if e.Gap.More {
				count += " or more"
			}
			rows = append(rows, []string{j.formatTime(e.Gap.First), "-", word, "-", "-", count})
			continue
		}
		run := e.RunInfo
		took := "-"
		if run.Took > 0 {
			took = duration.Brief(run.Took)
		}
		rows = append(rows, []string{
			j.runTime(run), timeline.Attempt(run), quoteCell(string(run.Outcome)), took, quoteCell(run.Host),
			sanitize(record.Cut(run.Details, maxCell)),
		})
	}
	return rows
}

// runTime fills the first column.
func (j job) runTime(run holdfast.RunInfo) string {
	switch {
	case timeline.IsPeriodic(j.Record):
		return j.formatTime(run.Started)
	case run.Tick.IsZero():
		return "(" + j.formatTime(run.Started) + ")"
	}
	return j.formatTime(run.Tick)
}
