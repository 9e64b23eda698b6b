package zkstore

import (
	"cmp"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// A queue is the parsed list of a lock's children.
type queue struct {
	tickets []ticket // in order of arrival
	front   int      // the number of tickets that conflict with no earlier one
	markers []string // their owners
	parent  *zk.Stat // of the lock's node

	semaphore bool // the lock's node has children of a semaphore, which may be empty
}

func parseQueue(children []string) (q queue) {
	q.semaphore = slices.Contains(children, ticketsNode) || slices.Contains(children, permitsNode)
	children = sortSequential(children)
	q.tickets = make([]ticket, 0, len(children)/2)
	for _, node := range children {
		t, last := ticket{owner: cmp.Or(ownerOf(node), node), node: node}, len(q.tickets)-1
		switch {
		case strings.HasSuffix(node, markerSuffix):
			q.markers = append(q.markers, strings.TrimPrefix(strings.TrimSuffix(node, markerSuffix), nodePrefix))
		case last >= 0 && q.tickets[last].owner == t.owner && isTwin(node):
			q.tickets[last].twin = node
		case last >= 0 && t.nestedIn(q.tickets[last]):
		case last >= 0 && q.tickets[last].nestedIn(t):
			q.tickets[last] = t
		default:
			q.tickets = append(q.tickets, t)
		}
	}
	for q.front < len(q.tickets) && q.tickets[q.front].kind() == driver.Read {
		q.front++
	}
	q.front = max(q.front, min(1, len(q.tickets)))
	return q
}

// nestedIn reports whether t is the read lock that the Curator writer w took while holding
// its write lock. It has the same number, and counts only once w is gone.
func (t ticket) nestedIn(w ticket) bool {
	return t.foreign() && sequence(t.node) == sequence(w.node) && t.kind() == driver.Read && w.kind() == driver.Write
}

// blocker returns the last ticket that precedes the given position and conflicts with it.
// The position must not be at the front.
func (q queue) blocker(position int) ticket {
	i := position - 1
	for reads := q.tickets[position].kind() == driver.Read; reads && q.tickets[i].kind() == driver.Read; {
		i--
	}
	return q.tickets[i]
}

// formerHolders returns the owners of markers, except that of the first ticket.
func (q queue) formerHolders() []string {
	return slices.DeleteFunc(slices.Clone(q.markers), func(owner string) bool {
		return len(q.tickets) > 0 && q.tickets[0].owner == owner
	})
}

// readQueue returns the queue of the lock at dir, which need not exist. Concurrent calls
// share the result, because one client may have thousands of tickets, which all try again
// after a reconnect.
func (c *conn) readQueue(dir string) (queue, error) {
	return c.queues.Do(c.Context(), dir, func() (queue, error) {
		children, stat, err := c.Children(dir)
		q := parseQueue(children)
		q.parent = stat
		return q, ignore(err, zk.ErrNoNode)
	})
}
