package deadlock

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
)

// A Cycle is a list of waits in which each waits for a hold of the next, and the last for one
// of the first. If any member is breakable, the first is.
type Cycle []Member

// A Member is a wait and the hold with which it blocks the previous member.
type Member struct {
	*Wait
	Fingerprint string
	Holder      driver.ClientInfo // differs from the waiting client in a nested run; zero if unknown
}

// id identifies the cycle among all clients.
func (c Cycle) id() string {
	sum := sha256.New()
	for _, m := range c {
		fmt.Fprintln(sum, m.ID, m.Fingerprint)
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

func (c Cycle) has(id string) bool {
	return slices.ContainsFunc(c, func(m Member) bool { return m.ID == id })
}

// confirmed reports whether every member has found the cycle.
func (c Cycle) confirmed() bool {
	id := c.id()
	return !slices.ContainsFunc(c, func(m Member) bool { return m.Seen != id })
}

// A node is a wait in the wait-for graph.
type node struct {
	*Wait
	blockers []blocker
}

// A blocker is a hold on the lock that a node waits for.
type blocker struct {
	fingerprint string // empty for the holds in Wait.More
	holder      driver.ClientInfo
	permits     int
	waits       []*node // the calls that wait while they have this hold
}

type nodeSet map[*node]bool

// A group is a set of waits that block each other, and one of its cycles.
type group struct {
	waits []*node
	cycle Cycle
}

// findGroups returns all groups. The result for a group depends only on the nodes that it
// reaches, so all of its waits find the same cycle.
func findGroups(nodes []*node) (groups []group) {
	stuck := stuckNodes(nodes)
	for _, first := range slices.SortedFunc(maps.Keys(stuck), compareNodes) {
		if !stuck[first] {
			continue
		}
		cycle, reached := shortestCycle(first, stuck)
		if cycle != nil {
			groups = append(groups, group{removeGroup(first, reached, stuck), cycle})
		}
	}
	return groups
}

// compareNodes puts the wait that should fail first. The latest has lost the least time.
func compareNodes(a, b *node) int {
	switch {
	case a.Breakable && !b.Breakable:
		return -1
	case b.Breakable && !a.Breakable:
		return 1
	}
	return cmp.Or(cmp.Compare(b.Since, a.Since), cmp.Compare(a.ID, b.ID))
}

// stuckNodes returns the waits that remain if every hold without a stuck wait is released.
func stuckNodes(nodes []*node) nodeSet {
	stuck := make(nodeSet, len(nodes))
	for _, n := range nodes {
		stuck[n] = true
	}
	for before := -1; before != len(stuck); {
		before = len(stuck)
		for _, n := range slices.Backward(nodes) { // blockers were mostly found later
			if !n.blockedBy(stuck) {
				delete(stuck, n)
			}
		}
	}
	return stuck
}

// blockedBy reports whether the holds of the given waits alone keep n waiting. Any holder
// blocks a reader, because one that waits for other readers is queued behind a writer.
func (n *node) blockedBy(waits nodeSet) bool {
	holds, permits := 0, 0
	for _, b := range n.blockers {
		if slices.ContainsFunc(b.waits, func(w *node) bool { return waits[w] }) {
			holds, permits = holds+1, permits+b.permits
		}
	}
	return holds > 0 && (n.Limit == 0 || permits+n.Permits > n.Limit)
}

// shortestCycle returns the shortest cycle from first through the given nodes, or nil, and all
// nodes that first reaches. A wait for its own permits is a cycle only if there is no other.
func shortestCycle(first *node, among nodeSet) (cycle Cycle, reached []*node) {
	paths := map[*node]*step{first: nil}
	var own, longer *step
	reached = []*node{first}
	for i := 0; i < len(reached); i++ {
		from := reached[i]
		for _, b := range from.blockers {
			if b.fingerprint == "" {
				continue // Its wait also lists a hold of that lock.
			}
			for _, to := range b.waits {
				s := &step{Member{to.Wait, b.fingerprint, b.holder}, paths[from]}
				switch _, known := paths[to]; {
				case to == first && from == first:
					own = cmp.Or(own, s)
				case to == first:
					longer = cmp.Or(longer, s)
				case among[to] && !known:
					paths[to], reached = s, append(reached, to)
				}
			}
		}
	}
	for s := cmp.Or(longer, own); s != nil; s = s.previous {
		cycle = append(cycle, s.member)
	}
	if cycle != nil {
		slices.Reverse(cycle[1:]) // the last step leads to first
	}
	return cycle, reached
}

// A step is the end of a path in the graph.
type step struct {
	member   Member
	previous *step
}

// removeGroup removes first from stuck, and those of the reached nodes that lead back to it.
func removeGroup(first *node, reached []*node, stuck nodeSet) (removed []*node) {
	blocked := make(map[*node][]*node)
	for _, from := range reached {
		for _, b := range from.blockers {
			for _, to := range b.waits {
				blocked[to] = append(blocked[to], from)
			}
		}
	}
	for queue := []*node{first}; len(queue) > 0; queue = queue[1:] {
		if n := queue[0]; stuck[n] {
			delete(stuck, n)
			removed, queue = append(removed, n), append(queue, blocked[n]...)
		}
	}
	return removed
}
