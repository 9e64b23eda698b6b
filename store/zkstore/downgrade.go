package zkstore

import (
	"cmp"
	"context"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

// Downgrade implements [driver.Downgrader]. It replaces the writer's nodes by a reader's
// with the same numbers, as Curator does, so the hold keeps its place in the queue. That
// wakes the waiters that watch the old nodes, and they read the queue again.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	s = s.storeOf(h.Name, h.Owner)
	_, err := call(ctx, s, func(c *conn) (struct{}, error) {
		e := s.find(h.Name, h.Owner)
		if e == nil {
			return struct{}{}, driver.ErrGone
		}
		return struct{}{}, s.withSem(ctx, e, func() error { return s.downgrade(c, e) })
	})
	return err
}

func (s *Store) downgrade(c *conn, e *entry) error {
	err := s.holdError(e)
	if err == nil && e.unsure {
		err = c.recoverTicket(e)
	}
	if err != nil {
		return err
	}
	if e.ticket.kind() == driver.Write {
		err = s.replaceTicket(c, e)
	} else {
		err = c.Barrier() // delivers the events of a loss, as in Renew
	}
	if err != nil && !zkconn.IsRejection(err) {
		return err
	}
	// The watch also finds out whether a deletion or a revocation caused the rejection.
	watchErr := s.watchHold(c, e)
	return cmp.Or(s.holdError(e), watchErr, err)
}

func (s *Store) holdError(e *entry) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return e.holdErrorLocked()
}

// replaceTicket turns a writer's ticket into a reader's in one transaction.
func (s *Store) replaceTicket(c *conn, e *entry) error {
	acl, err := s.nodeACL(c)
	if err != nil {
		return err
	}
	dir, prefix, old := e.dir+"/", nodePrefix+e.owner, e.ticket
	next := ticket{owner: e.owner, node: prefix + readSuffix + sequence(old.node), twin: prefix + readTwinSuffix + sequence(old.twin)}
	s.mu.Lock()
	e.replaced, e.watched = dir+old.node, nil
	s.mu.Unlock()
	e.waited = false // or watchHold would overwrite the token in the twin
	_, err = c.Write(e.dir,
		&zk.CreateRequest{Path: dir + next.node, Data: []byte{}, Acl: acl, Flags: zk.FlagEphemeral},
		&zk.CreateRequest{Path: dir + next.twin, Data: encodeRecord(s.info, e.token, 0), Acl: acl, Flags: zk.FlagEphemeral},
		&zk.DeleteRequest{Path: dir + old.node, Version: 0}, // fails if the hold is revoked
		&zk.DeleteRequest{Path: dir + old.twin, Version: -1},
	)
	if err == nil {
		e.ticket = next
	}
	e.unsure = err != nil && !zkconn.IsRejection(err)
	return err
}
