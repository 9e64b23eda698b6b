package api

import (
	"cmp"
	"slices"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
)

// maxGroups limits the groups of shards that have series.
const maxGroups = 1000

// groups leaves out fully served groups first, and all of them if the list of locks is incomplete.
func (m *metrics) groups(s *snapshot.Snapshot) {
	shown := slices.DeleteFunc(slices.Clone(s.Groups), func(g *snapshot.Group) bool { return g.Partial })
	slices.SortStableFunc(shown, func(a, b *snapshot.Group) int { return cmp.Compare(len(b.Unserved), len(a.Unserved)) })
	shown = shown[:min(len(shown), maxGroups)]
	m.header("shards", "Shards of a group.")
	for _, g := range shown {
		m.sample("shards"+label("name", g.Name), float64(g.Shards))
	}
	m.header("shards_unserved", "Shards of a group that no live worker holds.")
	for _, g := range shown {
		m.sample("shards_unserved"+label("name", g.Name), float64(len(g.Unserved)))
	}
}
