package zkstore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// A ticket is two ephemeral sequential children of the lock's node, which are created
// and deleted together, because no one name is understood by all libraries:
//
//	_c_OWNER-lock-N      for Curator and zk.Lock; empty until the hold is revoked
//	_c_OWNER-__lock__N   the twin, for kazoo; holds a record
//
// A minimum hold must outlive the session, so it is a persistent child, the marker. Its
// number sorts last, so that other libraries, which would never delete it, ignore it.
const (
	nodePrefix   = "_c_"
	ticketSuffix = "-lock-"
	twinSuffix   = "-__lock__"
	markerSuffix = "-rest-lock-2147483647"
	digits       = 10

	// revokeMessage is also understood by a revocable Curator lock.
	revokeMessage = "__REVOKE__"
)

// A record is the data of a twin or a marker.
type record struct {
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`
	Token   int64  `json:"token,omitempty"`   // marker only
	Rest    int64  `json:"rest_ms,omitempty"` // marker only; counts from the node's mtime
}

func encodeRecord(c driver.ClientInfo, token int64, rest time.Duration) []byte {
	r := record{Host: c.Host, PID: c.PID, Program: c.Program, Label: c.Label, Token: token}
	if rest > 0 {
		r.Rest = rest.Milliseconds() + 2 // both this value and mtime are rounded down
	}
	data, _ := json.Marshal(r) // cannot fail for these types
	return data
}

func (r record) client(owner string) driver.ClientInfo {
	id, _, _ := strings.Cut(owner, ":")
	return driver.ClientInfo{ID: id, Host: r.Host, PID: r.PID, Program: r.Program, Label: r.Label}
}

// isForbidden reports whether ZooKeeper refuses r in a path.
func isForbidden(r rune) bool {
	return unicode.IsControl(r) || r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0
}

// escape turns a lock name into one path element. With a slash, one lock would be a
// child of another, where other libraries take it for a ticket.
func escape(name string) string {
	var b strings.Builder
	b.Grow(len(name))
	for _, r := range name {
		if r != '/' && r != '%' && !isForbidden(r) && name != "." && name != ".." {
			b.WriteRune(r)
			continue
		}
		for _, c := range []byte(string(r)) {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// unescape returns the name of the lock that a node stands for, if there is one.
func unescape(node string) (string, bool) {
	name, err := url.PathUnescape(node)
	return name, err == nil && escape(name) == node
}

func (c *config) lockPath(name string) string {
	return strings.TrimSuffix(c.root, "/") + "/" + escape(name)
}

func markerPath(dir, owner string) string { return dir + "/" + nodePrefix + owner + markerSuffix }

// sequence returns the number of a sequential node, or "" for any other node.
func sequence(node string) string {
	i := len(node) - digits
	if i < 1 || node[i-1] != '-' && node[i-1] != '_' || strings.ContainsFunc(node[i:], func(r rune) bool { return r < '0' || r > '9' }) {
		return ""
	}
	return node[i:]
}

// ownerOf returns the owner ID in the name of a ticket's node. It returns "" for another
// library's node, whose ID has no colon.
func ownerOf(node string) string {
	rest, ok := strings.CutPrefix(node, nodePrefix)
	if !ok || len(rest) < digits || !strings.Contains(rest, ":") {
		return ""
	}
	for _, suffix := range [...]string{ticketSuffix, twinSuffix} {
		if owner, ok := strings.CutSuffix(rest[:len(rest)-digits], suffix); ok {
			return owner
		}
	}
	return ""
}

// A ticket is one place in a lock's queue.
type ticket struct {
	owner      string // for another library, the node's name
	node, twin string // twin is empty for another library
}

func (t ticket) foreign() bool { return t.owner == t.node }

// deletion returns the operations that delete the ticket.
func (t ticket) deletion(dir string) []any {
	ops := []any{&zk.DeleteRequest{Path: dir + "/" + t.node, Version: -1}}
	if t.twin != "" {
		ops = append(ops, &zk.DeleteRequest{Path: dir + "/" + t.twin, Version: -1})
	}
	return ops
}

// A queue is the parsed list of a lock's children.
type queue struct {
	tickets []ticket // the holder first
	markers []string // their owners
	parent  *zk.Stat // of the lock's node
}

func parseQueue(children []string) (q queue) {
	children = slices.DeleteFunc(children, func(node string) bool { return sequence(node) == "" })
	slices.SortFunc(children, func(a, b string) int { return strings.Compare(a[len(a)-digits:], b[len(b)-digits:]) })
	q.tickets = make([]ticket, 0, len(children)/2)
	for _, node := range children {
		owner, last := cmp.Or(ownerOf(node), node), len(q.tickets)-1
		switch {
		case strings.HasSuffix(node, markerSuffix):
			q.markers = append(q.markers, strings.TrimPrefix(strings.TrimSuffix(node, markerSuffix), nodePrefix))
		case last >= 0 && q.tickets[last].owner == owner && strings.Contains(node, twinSuffix):
			q.tickets[last].twin = node
		default:
			q.tickets = append(q.tickets, ticket{owner: owner, node: node})
		}
	}
	return q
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
	return c.queues.Do(c.ctx, dir, func() (queue, error) {
		children, stat, err := c.Children(dir)
		q := parseQueue(children)
		q.parent = stat
		return q, ignore(err, zk.ErrNoNode)
	})
}
