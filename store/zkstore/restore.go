package zkstore

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// A backup has the sessions of its time, with their nodes. A client that resumes its session on
// restored servers would keep the nodes alive that it has deleted since. No zxid shows a restore,
// because an ensemble starts a new epoch, so each resumed session is compared with the entries.

// dropForgottenNodes sees to it that the session's nodes end unless an entry accounts for them. It
// takes one request if there are no others.
func (s *Store) dropForgottenNodes(c *conn) error {
	if s.cannotList.Load() {
		return nil
	}
	paths, err := c.Ephemerals()
	if err != nil {
		// Such a server also ends the connection, so another request would end the next.
		s.cannotList.Store(errors.Is(err, errors.ErrUnsupported))
		return err
	}
	byOwner := map[entryKey][]string{}
	for _, p := range paths {
		if key, _ := entryKeyOf(p); key.owner != "" {
			byOwner[key] = append(byOwner[key], strings.TrimPrefix(p, key.dir+"/"))
		}
	}
	for key, nodes := range byOwner {
		if err := s.dropForgotten(c, key, nodes); err != nil {
			return err
		}
	}
	return nil
}

// dropForgotten is like dropForgottenNodes for one owner, whose nodes are relative to the lock.
func (s *Store) dropForgotten(c *conn, key entryKey, nodes []string) error {
	s.mu.Lock()
	e := s.entries[key]
	s.mu.Unlock()
	if e != nil {
		err := s.withSem(c.Context(), e, func() error { return c.deleteFormerNodes(e, nodes) })
		if err != driver.ErrGone {
			return err
		}
	}
	// The owner may merely have left since the list was made.
	node := key.dir + "/" + nodes[0]
	found, _, err := c.Exists(node)
	if found && err == nil {
		s.addForgotten(c, node)
	}
	return err
}

// deleteFormerNodes deletes those of the nodes that are from an earlier attempt of the entry's
// owner, who would otherwise wait for them. The caller holds the entry's sem.
func (c *conn) deleteFormerNodes(e *entry, nodes []string) error {
	if e.unsure { // Its next request looks up all nodes of the owner.
		return nil
	}
	current := func(node string) bool {
		samePermits := e.ticket.isPermit() && unnumbered(node) == unnumbered(e.ticket.node)
		return node == e.ticket.node || node == e.ticket.twin || samePermits
	}
	for _, node := range slices.DeleteFunc(nodes, current) {
		if _, err := c.Write(e.dir, &zk.DeleteRequest{Path: e.dir + "/" + node, Version: -1}); ignore(err, zk.ErrNoNode) != nil {
			return err
		}
	}
	return nil
}

// addForgotten adds an entry whose expiry deletes all nodes of node's owner. It lasts for a session
// timeout, as the nodes of a dead client would, because the restore may have erased a later holder
// that is still at work.
func (s *Store) addForgotten(c *conn, node string) {
	key, permits := entryKeyOf(node)
	name, _ := unescape(path.Base(key.dir))
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Alive() && !s.tasks.Stopped() && s.entries[key] == nil {
		e := newEntry(key, name, permits)
		e.unsure = true
		s.addLocked(e, c.Timeout)
	}
}
