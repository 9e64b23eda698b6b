package api

import (
	"cmp"
	"slices"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// maxGroups limits the groups of shards that have series, and likewise those of cron.
const maxGroups = 1000

// groups leaves out fully served groups first, and all of them if the list of locks is incomplete.
func (m *metrics) groups(s *snapshot.Snapshot) {
	shown := slices.DeleteFunc(slices.Clone(s.Groups), func(g *snapshot.Group) bool { return g.Partial })
	slices.SortStableFunc(shown, func(a, b *snapshot.Group) int { return cmp.Compare(len(b.Unserved), len(a.Unserved)) })
	shown = shown[:min(len(shown), maxGroups)]
	m.perName("shards", "Shards of a group.", shown,
		func(g *snapshot.Group) (string, float64) { return g.Name, float64(g.Shards) })
	m.perName("shards_unserved", "Shards of a group that no live worker holds.", shown,
		func(g *snapshot.Group) (string, float64) { return g.Name, float64(len(g.Unserved)) })
}

// cronGroups leaves out the abandoned groups last.
func (m *metrics) cronGroups(s *snapshot.Snapshot) {
	shown := slices.Clone(s.CronGroups)
	slices.SortStableFunc(shown, func(a, b timeline.Group) int {
		return cmp.Or(cmp.Compare(oneIf(b.Abandoned), oneIf(a.Abandoned)), cmp.Compare(oneIf(b.ReloadRefused), oneIf(a.ReloadRefused)))
	})
	shown = shown[:min(len(shown), maxGroups)]
	m.header("cron_replicas", "Replicas of a group of holdfast cron.")
	for _, g := range shown {
		for _, state := range timeline.ReplicaStates {
			m.sample("cron_replicas{"+pair("name", g.Name)+","+pair("state", state)+"}", float64(g.Count(state)))
		}
	}
	m.perName("cron_abandoned", "1 if no replica of the group is live, none of its ticks has run since, and not all of its jobs are paused.", shown,
		func(g timeline.Group) (string, float64) { return g.Name, oneIf(g.Abandoned) })
	m.perName("cron_reload_refused", "1 if a live replica of the group has refused the latest version of its crontab.", shown,
		func(g timeline.Group) (string, float64) { return g.Name, oneIf(g.ReloadRefused) })
	m.perName("cron_jobs_differ", "1 if the live replicas of the group do not all have the same jobs.", shown,
		func(g timeline.Group) (string, float64) { return g.Name, oneIf(g.Differ) })
}
