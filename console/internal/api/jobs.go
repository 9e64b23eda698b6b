package api

import (
	"io"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// WriteJobs writes the reply of /api/v1/jobs: a page of the total results of a search in s.
func WriteJobs(w io.Writer, s *snapshot.Snapshot, page []*snapshot.Job, total int) error {
	head := struct {
		freshness
		Total  int                  `json:"total"`
		Groups []lockjson.CronGroup `json:"groups"`
	}{newFreshness(s.ReadAt, s.Err), total, lockjson.NewCronGroups(s.GroupsOf(page))}
	return writeList(w, head, "jobs", page, func(j *snapshot.Job) []any {
		ticks := j.Timeline()
		entry := lockjson.Job{Unheld: lockjson.NewUnheld(*j.Record), NextTick: lockjson.Time(ticks.NextTick()), NextTicks: ticks.NextTicks(), Abandoned: j.Group.IsAbandoned()}
		entry.Stored = lockjson.NewStoredInFull(*j.Record)
		return []any{entry}
	})
}
