package zkstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A connection may be silent for a quarter of the session timeout, which is too long for a hold
// with a much shorter TTL. But resuming the session ends the old connection with its requests,
// which would harm the clients of a slow server. So the store first starts a session that it does
// not need. That is usually a write, which a slow server answers after the requests that it already
// has. With localSessionsEnabled it is not, so a slow leader can then end a healthy connection.

// replyGrace allows for replies that leave a server together, and arrive in any order.
const replyGrace = 250 * time.Millisecond

var errDeadConn = errors.New("connection lost: it is silent, although the server answers on a new one")

func (c *conn) silentSince(t time.Time) bool {
	return time.Duration(c.lastRead.Load()) < t.Sub(c.opened)
}

// checkConn is called when the renewal of entries that began at sent has timed out. If one of them
// cannot wait for the connection's own limit, it starts a check, unless one is running.
func (s *Store) checkConn(entries []*entry, sent time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.conn
	if c == nil || !c.alive() || !c.silentSince(sent) {
		return
	}
	urgent := slices.ContainsFunc(entries, func(e *entry) bool { return e != nil && time.Until(e.deadline) < c.timeout/2 })
	if urgent && c.checking.CompareAndSwap(false, true) {
		s.tasks.Go(func() {
			defer c.checking.Store(false)
			s.failIfDead(c, sent)
		})
	}
}

// failIfDead ends c if it stays silent while its server starts another session.
func (s *Store) failIfDead(c *conn, sent time.Time) {
	ctx, cancel := context.WithTimeout(c.ctx, s.timeout())
	defer cancel()
	defer context.AfterFunc(s.tasks.Context(), cancel)()
	trial, err := s.dial(ctx, c.server, session{})
	if err != nil {
		return
	}
	defer trial.fail(zk.ErrClosing)
	defer trial.Close()
	backoff.Sleep(c.ctx, replyGrace)
	if c.silentSince(sent) {
		c.fail(errDeadConn)
	}
}
