package output

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// JobList returns a table with a row for each job.
func JobList(records []holdfast.Record, width int) string {
	rows := [][]string{{"NAME", "STATE", "LAST", "NEXT", "SCHEDULE", "HOST"}}
	for _, r := range records {
		j := newJob(r)
		next := r.LastRun.Due
		if tick := j.timeline.NextTick(); !tick.IsZero() {
			next = tick
		}
		brief := func(t time.Time) string { return formatTime("2006-01-02T15:04", t, j.timeline.Now) }
		rows = append(rows, []string{quoteField(r.Name), jobState(r), brief(r.LastRun.Started), brief(next), jobTiming(r.LastRun), quoteCell(r.LastRun.Host)})
	}
	return align(rows, width)
}

// A JobObject is a line of "holdfast jobs --json".
type JobObject struct {
	lockjson.Unheld
	NextTicks []time.Time `json:"next_ticks,omitempty"`
}

// JobsJSON converts the records of jobs.
func JobsJSON(records []holdfast.Record, withRuns bool) (objects []JobObject) {
	for _, r := range records {
		o := JobObject{lockjson.NewUnheld(r), newJob(r).timeline.NextTicks()}
		if withRuns {
			o.Runs = lockjson.NewRuns(r)
		}
		objects = append(objects, o)
	}
	return objects
}
