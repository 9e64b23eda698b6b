package deadlock

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A graph is the part of the wait-for graph that has been read from the store. It reads each
// record and each lock once.
type graph struct {
	store    *Store
	records  map[string][]*Wait   // by the short ID of the holding client
	blockers map[string][]blocker // by the lock's name
	byID     map[string]*node
	nodes    []*node // in the order in which they were found
}

func (s *Store) newGraph() *graph {
	return &graph{store: s, records: map[string][]*Wait{}, blockers: map[string][]blocker{}, byID: map[string]*node{}}
}

// add returns the node of w, which is new unless another record has the same wait.
func (g *graph) add(w *Wait) *node {
	n := g.byID[w.ID]
	if n == nil {
		n = &node{Wait: w}
		g.byID[w.ID], g.nodes = n, append(g.nodes, n)
	}
	return n
}

// groups reads everything that the added waits reach, and returns the deadlocks in it.
func (g *graph) groups(ctx context.Context) (_ []group, err error) {
	for i := 0; i < len(g.nodes); i++ {
		n := g.nodes[i]
		if n.blockers, err = g.blockersOf(ctx, n.Name); err != nil {
			return nil, err
		}
	}
	return findGroups(g.nodes), nil
}

// blockersOf returns the holds of the named lock that have waits, in the same order for all clients.
func (g *graph) blockersOf(ctx context.Context, name string) ([]blocker, error) {
	blockers, ok := g.blockers[name]
	if ok || driver.CheckName(name) != nil { // an empty name would list all locks
		return blockers, nil
	}
	holds, err := g.store.holdsOf(ctx, name)
	if err != nil {
		return nil, err
	}
	unlisted := make(map[string]int) // the permits that no wait lists, by their clients
	for _, h := range holds {
		if h.Foreign || h.Resting || h.Revoked || h.Detached || h.Unsure {
			continue
		}
		waits, err := g.waitsOf(ctx, ownerid.Short(h.Owner))
		if err != nil {
			return nil, err
		}
		b := blocker{fingerprint: ownerid.Fingerprint(h.Owner), holder: h.Client, permits: h.Permits}
		for _, w := range waits {
			if slices.Contains(w.Holds, b.fingerprint) {
				b.waits = append(b.waits, g.add(w))
			}
		}
		if b.waits != nil {
			slices.SortFunc(b.waits, compareNodes)
			blockers = append(blockers, b)
		} else {
			unlisted[ownerid.Short(h.Owner)] += h.Permits
		}
	}
	slices.SortFunc(blockers, func(a, b blocker) int { return cmp.Compare(a.fingerprint, b.fingerprint) })
	for _, owner := range slices.Sorted(maps.Keys(unlisted)) {
		blockers = append(blockers, g.countedBlockers(owner, name, unlisted[owner])...)
	}
	g.blockers[name] = blockers
	return blockers, nil
}

// countedBlockers returns the permits that a client's waits only count. The record may be stale, so
// they are at most those that the client still has.
func (g *graph) countedBlockers(owner, name string, held int) (blockers []blocker) {
	for _, w := range g.records[owner] {
		if n := min(w.More[name], held); n > 0 {
			blockers = append(blockers, blocker{permits: n, waits: []*node{g.add(w)}})
			held -= n
		}
	}
	return blockers
}

func (g *graph) waitsOf(ctx context.Context, owner string) (waits []*Wait, err error) {
	waits, ok := g.records[owner]
	if !ok {
		waits, err = g.store.read(ctx, owner)
		g.records[owner] = waits
	}
	return waits, err
}
