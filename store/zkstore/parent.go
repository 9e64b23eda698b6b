package zkstore

import (
	"fmt"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// parentIdleTime is how long the client remembers a lock after releasing it.
const parentIdleTime = 5 * time.Second

// A parent is what the client last saw of a lock's node.
type parent struct {
	version int32
	quiet   bool // at that version, it had neither data nor other owners' children
	created bool // by this client
	used    time.Time

	semaphore bool // this client has used it as one
	contended bool // other owners were in the way, or may be; see lookAtQueue
}

// observe records the state of the node, at a time when the client had own children.
func (p *parent) observe(stat *zk.Stat, own int32) {
	p.version, p.quiet = stat.Version, stat.DataLength == 0 && stat.NumChildren == own
	p.contended = stat.NumChildren >= own+2 // a ticket has two nodes, and a marker only one
}

// A parentCache holds the parents of recently released locks, by path.
type parentCache struct {
	mu   sync.Mutex
	idle map[string]parent
}

func (pc *parentCache) take(dir string) (parent, bool) {
	pc.mu.Lock()
	defer pc.mu.Unlock()
	p, ok := pc.idle[dir]
	delete(pc.idle, dir)
	return p, ok
}

func (pc *parentCache) contended(dir string) bool {
	pc.mu.Lock()
	defer pc.mu.Unlock()
	return pc.idle[dir].contended
}

func (pc *parentCache) put(dir string, p parent) {
	pc.mu.Lock()
	defer pc.mu.Unlock()
	p.used = time.Now()
	pc.idle[dir] = p
}

// deleteIdleParents forgets idle locks, and deletes the nodes that this client created
// for them. The servers also delete empty containers, but only 10,000 a minute.
func (s *Store) deleteIdleParents(c *conn, now time.Time) {
	var ops []*zk.DeleteRequest
	var semaphores []string
	s.parents.mu.Lock()
	for dir, p := range s.parents.idle {
		if now.Sub(p.used) >= parentIdleTime {
			delete(s.parents.idle, dir)
			if p.created && p.semaphore {
				semaphores = append(semaphores, dir)
			}
			if p.created && (p.quiet || p.semaphore) {
				ops = append(ops, &zk.DeleteRequest{Path: dir, Version: p.version})
			}
		}
	}
	s.parents.mu.Unlock()
	// Deleting a lock that is in use again fails, so these requests stay out of batches.
	forEach(len(semaphores), func(i int) {
		_ = c.Delete(semaphores[i]+"/"+permitsNode, -1)
		_ = c.Delete(semaphores[i]+"/"+ticketsNode, -1)
	})
	forEach(len(ops), func(i int) { _ = c.Delete(ops[i].Path, ops[i].Version) })
}

// prepareParent reads a lock's node, or creates it as a container.
func (s *Store) prepareParent(c *conn, dir string, acl []zk.ACL) (p parent, err error) {
	found, stat, err := c.Exists(dir)
	if err != nil {
		return p, err
	}
	if found {
		p.observe(stat, 0)
		return p, nil
	}
	_, err = c.CreateContainer(dir, []byte{}, zk.FlagContainer, acl)
	if err == zk.ErrNoNode {
		return p, s.createRoot(c) // the caller's create then fails, and it starts again
	}
	return parent{quiet: err == nil, created: err == nil}, ignore(err, zk.ErrNodeExists)
}

// createContainer creates a container unless it exists.
func (c *conn) createContainer(node string, acl []zk.ACL) error {
	_, err := c.CreateContainer(node, []byte{}, zk.FlagContainer, acl)
	return ignore(err, zk.ErrNodeExists)
}

// createRoot creates the missing nodes of the store's path. If the client has a user,
// only that user gets access to the last of them.
func (s *Store) createRoot(c *conn) error { return s.createPath(c, s.root) }

func (s *Store) createPath(c *conn, node string) error {
	if found, _, err := c.Exists(node); found || err != nil {
		return err
	}
	if err := s.createPath(c, path.Dir(node)); err != nil {
		return err
	}
	acl, err := s.pathACL(c, node)
	if err == nil {
		_, err = c.Create(node, []byte{}, zk.FlagPersistent, acl)
	}
	return ignore(err, zk.ErrNodeExists)
}

// pathACL returns the ACL for the store's path or one of its ancestors. An ancestor stays
// open for other users' paths if its parent is.
func (s *Store) pathACL(c *conn, node string) ([]zk.ACL, error) {
	if s.user == "" {
		return zk.WorldACL(zk.PermAll), nil
	}
	acl := zk.AuthACL(zk.PermAll)
	if node == s.root {
		return acl, nil
	}
	above, _, err := c.GetACL(path.Dir(node))
	for _, a := range above {
		if a.Perms &= zk.PermRead | zk.PermCreate; a.Scheme == "world" {
			acl = append(acl, a)
		}
	}
	return acl, ignore(err, zk.ErrNoAuth)
}

// nodeACL returns the ACL for new nodes, which is that of the store's path. ZooKeeper
// has no inheritance, and everyone who shares a lock needs access to its nodes.
func (s *Store) nodeACL(c *conn) ([]zk.ACL, error) {
	if acl := c.acl.Load(); acl != nil {
		return *acl, nil
	}
	acl, _, err := c.GetACL(s.root)
	if err == zk.ErrNoNode {
		if err = s.createRoot(c); err == nil {
			acl, _, err = c.GetACL(s.root)
		}
	}
	if err != nil {
		return nil, err
	}
	for i, a := range acl {
		// Without the admin right, the server replaces password hashes by "x".
		if user, hidden := strings.CutSuffix(a.ID, ":x"); hidden && a.Scheme == "digest" {
			if user != s.user {
				return nil, fmt.Errorf("%w: the ACL of %q has other users, which this client may not copy to new nodes; give it the rights cdrwa", driver.ErrRefused, s.root)
			}
			acl[i] = zk.AuthACL(a.Perms)[0]
		}
	}
	c.acl.Store(&acl)
	return acl, nil
}
