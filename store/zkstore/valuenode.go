package zkstore

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// A value is the persistent node PATH/%values/NAME, where no library takes it for a ticket.
// Its data is the line "VERSION TTL_MS" and then the value's. No name is escaped as
// valuesNode or generationNode.
const (
	valuesNode = "%values"

	// generationNode is a child of valuesNode that is written whenever values are deleted. A node
	// that is created again starts at version 0, so a write that depends on a read of a value
	// must also check the generation from before that read.
	generationNode = "%generation"
)

func (c *config) valuesPath() string { return strings.TrimSuffix(c.root, "/") + "/" + valuesNode }

func (c *config) valuePath(name string) string { return c.valuesPath() + "/" + escape(name) }

func (c *config) generationPath() string { return c.valuesPath() + "/" + generationNode }

// A valueNode is one read of a value. Its version is 0 if the node does not exist.
type valueNode struct {
	name    string
	version int64
	ttl     time.Duration
	data    []byte
	stat    zk.Stat
}

func encodeValue(p driver.Put) []byte {
	return append(fmt.Appendf(nil, "%d %d\n", p.Version, p.TTL.Milliseconds()), p.Data...)
}

// readValue returns what the connection's server has, which may be out of date.
func (s *Store) readValue(c *conn, name string) (valueNode, error) {
	raw, stat, err := c.Get(s.valuePath(name))
	if err != nil {
		return valueNode{name: name}, ignore(err, zk.ErrNoNode)
	}
	header, data, _ := bytes.Cut(raw, []byte("\n"))
	first, second, _ := strings.Cut(string(header), " ")
	version, versionErr := strconv.ParseInt(first, 10, 64)
	ttl, ttlErr := strconv.ParseInt(second, 10, 64)
	if versionErr != nil || ttlErr != nil || version <= 0 {
		return valueNode{}, fmt.Errorf("%w: the node %q is malformed; delete it", driver.ErrCorrupt, s.valuePath(name))
	}
	return valueNode{name, version, time.Duration(ttl) * time.Millisecond, data, *stat}, nil
}

// at returns the value with its age at the given time of the leader, in Unix milliseconds.
func (n valueNode) at(now int64) driver.Value {
	v := driver.Value{Name: n.name, Version: n.version, Data: n.data}
	if n.version != 0 {
		v.Age = time.Duration(max(0, now-n.stat.Mtime-1)) * time.Millisecond // both times are rounded down
	}
	return v
}

func (n valueNode) expired(now int64) bool { return n.ttl > 0 && n.at(now).Age > n.ttl }

// touchValues returns the leader's time in Unix milliseconds. Only a write reveals that time, so
// it writes valuesNode, which is also a barrier.
func (s *Store) touchValues(c *conn) (int64, error) {
	results, err := c.Commit(&zk.SetDataRequest{Path: s.valuesPath(), Data: []byte{}, Version: -1})
	if err != nil {
		return 0, err
	}
	return results[0].Stat.Mtime, nil
}

// readClock is like touchValues, but returns 0 if there are no values. A client that may only
// read gets the time of another client's last call.
func (s *Store) readClock(c *conn) (int64, error) {
	if now, err := s.touchValues(c); err != zk.ErrNoAuth {
		return now, ignore(err, zk.ErrNoNode)
	}
	if err := c.Barrier(); err != nil {
		return 0, err
	}
	found, stat, err := c.Exists(s.valuesPath())
	if !found || err != nil {
		return 0, err
	}
	return stat.Mtime, nil
}

// readGeneration returns the version of generationNode.
func (s *Store) readGeneration(c *conn) (int32, error) {
	_, stat, err := c.Get(s.generationPath())
	if err != nil {
		return 0, err
	}
	return stat.Version, nil
}

// createGeneration creates generationNode and its missing ancestors.
func (s *Store) createGeneration(c *conn) error {
	acl, err := s.nodeACL(c)
	if err == nil {
		err = s.createRoot(c)
	}
	for _, node := range []string{s.valuesPath(), s.generationPath()} {
		if err == nil {
			_, err = c.Commit(&zk.CreateRequest{Path: node, Data: []byte{}, Acl: acl})
			err = ignore(err, zk.ErrNodeExists)
		}
	}
	return err
}
