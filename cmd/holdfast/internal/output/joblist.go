package output

import (
	"cmp"
	"time"

	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// JobList returns a table with a row for each job.
func JobList(records []admin.Record, width int) string {
	rows := [][]string{{"NAME", "STATE", "LAST", "NEXT", "SCHEDULE", "HOST"}}
	for _, r := range records {
		t, run := newJob(r).timeline, timeline.Current(r)
		brief := func(at time.Time) string { return formatTime("2006-01-02T15:04", at, t.Now) }
		rows = append(rows, []string{
			quoteField(r.Name), jobState(r), brief(run.Started), brief(cmp.Or(t.NextTick(), jobDue(r))), jobTiming(r), quoteCell(run.Host),
		})
	}
	return align(rows, width)
}

// PauseList returns a table with the age of each job's pause.
func PauseList(records []admin.Record) string {
	rows := [][]string{{"NAME", "STATE", "PAUSED FOR", "FROM"}}
	for _, r := range records {
		pause := r.State.Pauses[0]
		rows = append(rows, []string{quoteField(r.Name), jobState(r), duration.Brief(time.Since(pause.Since)), quoteCell(pause.Host)})
	}
	return align(rows, 0)
}

// JobsJSON converts the records of jobs.
func JobsJSON(records []admin.Record, groups []timeline.Group, withRuns bool) (objects []lockjson.Job) {
	for _, r := range records {
		o := lockjson.Job{Unheld: lockjson.NewUnheld(r), NextTicks: newJob(r).timeline.NextTicks(), Abandoned: timeline.GroupOf(r, groups).IsAbandoned()}
		if withRuns {
			o.Stored = lockjson.NewStoredInFull(r)
		}
		objects = append(objects, o)
	}
	return objects
}
