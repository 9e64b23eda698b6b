package zkstore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"
)

// A semaphore has the layout of Curator's InterProcessSemaphoreV2. Its node has two
// children: one for the tickets of waiters, and one with a node for each permit in use.
//
//	locks/_c_OWNER-3of10-lock-N     a ticket for 3 permits, with a limit of 10
//	leases/_c_OWNER-3of10-lease-I   one of those permits; I counts from 0
//
// The ticket and the first permit hold a record. The data of the node leases is the name
// of the first permit of the latest grant, followed by firstMark if its ticket was first.
//
// Curator cannot read a list of more than 1 MB, so with the largest limit a permit's name
// must stay below 100 bytes.
const (
	ticketsNode  = "locks"
	permitsNode  = "leases"
	permitSuffix = "-lease-"
	firstMark    = " first"
)

// semaphoreNodePrefix returns the start of the names of an owner's ticket and permits.
func semaphoreNodePrefix(owner string, permits, capacity int) string {
	return fmt.Sprintf("%s%s-%dof%d", nodePrefix, owner, permits, capacity)
}

// parseSemaphoreNode describes a child of ticketsNode or permitsNode. Another library's node
// stands for one permit.
func parseSemaphoreNode(parent, child string) ticket {
	node := parent + "/" + child
	name := strings.TrimSuffix(strings.TrimSuffix(unnumbered(child), mutexSuffix), permitSuffix)
	if strings.HasPrefix(name, nodePrefix) && strings.Contains(name, ":") {
		owner, count, _ := strings.CutLast(name[len(nodePrefix):], "-")
		first, second, _ := strings.Cut(count, "of")
		permits, _ := strconv.Atoi(first)
		if capacity, _ := strconv.Atoi(second); permits > 0 && capacity > 0 {
			return ticket{owner: owner, node: node, permits: permits, capacity: capacity}
		}
	}
	return ticket{owner: node, node: node, permits: 1}
}

// isPermit reports whether t is a permit in use, as opposed to a place in a queue.
func (t ticket) isPermit() bool { return strings.HasPrefix(t.node, permitsNode+"/") }

// permitsFor returns the permits that one of Holdfast's tickets is exchanged for. Any of
// them gives the same result.
func permitsFor(t ticket) []ticket {
	prefix := permitsNode + "/" + semaphoreNodePrefix(t.owner, t.permits, t.capacity) + permitSuffix
	permits := slices.Repeat([]ticket{t}, t.permits)
	for i := range permits {
		permits[i].node = fmt.Sprintf("%s%0*d", prefix, digits, i)
	}
	return permits
}

// readSemaphoreNodes returns the children of a semaphore's ticketsNode or permitsNode,
// sorted by number. Concurrent calls share the result.
func (c *conn) readSemaphoreNodes(dir, parent string) ([]ticket, error) {
	return c.semaphoreNodes.Do(c.Context(), dir+"/"+parent, func() ([]ticket, error) {
		children, _, err := c.Children(dir + "/" + parent)
		children = sortSequential(children)
		nodes := make([]ticket, len(children))
		for i, child := range children {
			nodes[i] = parseSemaphoreNode(parent, child)
		}
		return nodes, ignore(err, zk.ErrNoNode)
	})
}

// readSemaphore returns all tickets and permits of a semaphore. It reads the tickets first,
// so that it cannot miss one that is granted meanwhile.
func (c *conn) readSemaphore(dir string) (tickets, permits []ticket, err error) {
	if tickets, err = c.readSemaphoreNodes(dir, ticketsNode); err == nil {
		permits, err = c.readSemaphoreNodes(dir, permitsNode)
	}
	return tickets, permits, err
}

// ownedBy returns the nodes of one owner.
func ownedBy(owner string, nodes ...[]ticket) []ticket {
	return slices.DeleteFunc(slices.Concat(nodes...), func(t ticket) bool { return t.owner != owner })
}

func sumPermits(tickets []ticket) (n int) {
	for _, t := range tickets {
		n += t.permits
	}
	return n
}

// capacityOf returns the capacity of the first node that has one, or 0.
func capacityOf(nodes []ticket) int {
	if i := slices.IndexFunc(nodes, func(t ticket) bool { return t.capacity > 0 }); i >= 0 {
		return nodes[i].capacity
	}
	return 0
}
