package zkstore

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A ticket is two ephemeral sequential children of the lock's node, which are created
// and deleted together, because no one name is understood by all libraries. The first is
// for Curator, and is empty until the hold is revoked. The second, the twin, is for kazoo,
// and holds a record. zk.Lock understands all of them.
//
//	Mutex   _c_OWNER-lock-N      _c_OWNER-__lock__N
//	Write   _c_OWNER-__WRIT__N   _c_OWNER-__lock__N
//	Read    _c_OWNER-__READ__N   _c_OWNER-__rlock__N
//
// A minimum hold must outlive the session, so it is a persistent child, the marker. Its
// number sorts last, so that other libraries, which would never delete it, ignore it.
const (
	nodePrefix     = "_c_"
	mutexSuffix    = "-lock-"
	writeSuffix    = "-__WRIT__"
	readSuffix     = "-__READ__"
	twinSuffix     = "-__lock__"
	readTwinSuffix = "-__rlock__"
	markerSuffix   = "-rest-lock-2147483647"
	digits         = 10

	// revokeMessage is also understood by a revocable Curator lock.
	revokeMessage = "__REVOKE__"
)

// A record is the data of a twin, a marker or a semaphore node.
type record struct {
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`
	Token   int64  `json:"token,omitempty"`   // unless it is the zxid that created the node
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

// decodeRecord ignores malformed data, because a ticket is valid without a description.
func decodeRecord(data []byte) (r record) {
	_ = json.Unmarshal(data, &r)
	return r
}

func (r record) client(owner string) driver.ClientInfo {
	return driver.ClientInfo{ID: ownerid.Client(owner), Host: r.Host, PID: r.PID, Program: r.Program, Label: r.Label}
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

// sortSequential drops the nodes that have no number, and sorts the others by it.
func sortSequential(nodes []string) []string {
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return sequence(node) == "" })
	slices.SortFunc(nodes, func(a, b string) int { return strings.Compare(a[len(a)-digits:], b[len(b)-digits:]) })
	return nodes
}

// suffixes returns what follows the owner in the names of a ticket's nodes.
func suffixes(kind driver.Kind) (node, twin string) {
	switch kind {
	case driver.Read:
		return readSuffix, readTwinSuffix
	case driver.Write:
		return writeSuffix, twinSuffix
	}
	return mutexSuffix, twinSuffix
}

// unnumbered returns the name of a sequential node without its number.
func unnumbered(node string) string { return node[:max(0, len(node)-digits)] }

// ownerOf returns the owner ID in the name of a ticket's node. It returns "" for another
// library's node, whose ID has no colon.
func ownerOf(node string) string {
	rest, ok := strings.CutPrefix(unnumbered(node), nodePrefix)
	if !ok || !strings.Contains(rest, ":") {
		return ""
	}
	for _, suffix := range [...]string{mutexSuffix, twinSuffix, readSuffix, readTwinSuffix, writeSuffix} {
		if owner, ok := strings.CutSuffix(rest, suffix); ok {
			return owner
		}
	}
	return ""
}

func isTwin(node string) bool {
	name := unnumbered(node)
	return strings.HasSuffix(name, twinSuffix) || strings.HasSuffix(name, readTwinSuffix)
}

// kindOf returns the kind of a sequential node of any library. An unknown node is a mutex,
// so that it excludes everyone.
func kindOf(node string) driver.Kind {
	switch name := unnumbered(node); {
	case strings.HasSuffix(name, readSuffix), strings.HasSuffix(name, readTwinSuffix[1:]): // kazoo has no hyphen
		return driver.Read
	case strings.HasSuffix(name, writeSuffix):
		return driver.Write
	}
	return driver.Mutex
}

// lockNode matches the names of the nodes of known lock libraries. Other sequential nodes,
// such as the members of a group, block the lock but may have data.
var lockNode = lazyregexp.New(`(?:(?:^|[/-])(?:lock|lease)-|__(?:r?lock|READ|WRIT)__)[0-9]{10}$`)

// A ticket is one place in a lock's queue. The type also describes a semaphore node, which
// is either such a place or one permit in use.
type ticket struct {
	owner      string // for another library, the same as node
	node, twin string // relative to the lock; twin is empty for another library and in a semaphore

	// For a semaphore node only. The capacity is 0 for another library.
	permits, capacity int
}

func (t ticket) foreign() bool { return t.owner == t.node }

func (t ticket) kind() driver.Kind {
	if t.permits > 0 {
		return driver.Permit
	}
	return kindOf(t.node)
}

// deletionOf returns the operations that delete tickets or permits.
func deletionOf(dir string, tickets ...ticket) (ops []any) {
	for _, t := range tickets {
		ops = append(ops, &zk.DeleteRequest{Path: dir + "/" + t.node, Version: -1})
		if t.twin != "" {
			ops = append(ops, &zk.DeleteRequest{Path: dir + "/" + t.twin, Version: -1})
		}
	}
	return ops
}
