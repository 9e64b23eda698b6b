package zkstore

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/internal/sharedread"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

const (
	redialDelay      = 100 * time.Millisecond
	maintenancePause = time.Second
)

var errSessionExpired = fmt.Errorf("%w: its ZooKeeper session expired", driver.ErrGone)

// A conn is a connection with what the locks keep for as long as it lasts.
type conn struct {
	*zkconn.Conn

	resumed        bool        // its session had an earlier connection
	checking       atomic.Bool // see checkConn
	queues         sharedread.Group[queue]
	semaphoreNodes sharedread.Group[[]ticket]
	acl            atomic.Pointer[[]zk.ACL] // for new nodes; nil until it is read
}

// An attempt tries each server once. Concurrent callers share it.
type attempt struct {
	done  chan struct{}
	ended time.Time // guarded by Store.mu
	conn  *conn
	err   error
}

// connection returns a working connection, or the reason why no server gave one.
func (s *Store) connection(ctx context.Context) (*conn, error) {
	s.mu.Lock()
	c, a := s.conn, s.attempt
	switch {
	case s.tasks.Stopped():
		s.mu.Unlock()
		return nil, driver.ErrClosed
	case ctx.Err() != nil:
		s.mu.Unlock()
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, ctx.Err())
	case c != nil && c.Alive():
		s.mu.Unlock()
		return c, nil
	case a == nil || !a.ended.IsZero():
		a = s.startAttemptLocked()
	}
	s.mu.Unlock()
	select {
	case <-a.done:
		return a.conn, a.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: no reply from %s: %w", driver.ErrUnavailable, strings.Join(s.servers, ", "), ctx.Err())
	}
}

func (s *Store) startAttemptLocked() *attempt {
	previous, old := s.attempt, s.conn
	a := &attempt{done: make(chan struct{})}
	s.attempt = a
	s.tasks.Go(func() {
		defer close(a.done)
		if previous != nil && previous.err != nil {
			backoff.Sleep(s.tasks.Context(), redialDelay-time.Since(previous.ended))
		}
		c, err := s.connect(old)
		s.mu.Lock()
		defer s.mu.Unlock()
		a.conn, a.err, a.ended = c, err, time.Now()
		switch {
		case s.tasks.Stopped():
			if a.err = driver.ErrClosed; c != nil {
				c.Fail(a.err)
			}
		case err == nil:
			s.conn = c
			s.tasks.Go(c.Heartbeat)
			s.tasks.Go(func() { s.maintain(c) })
		}
	})
	return a
}

// connect returns a new connection, which resumes the session of old unless that is nil.
func (s *Store) connect(old *conn) (*conn, error) {
	var previous *zkconn.Conn
	if old != nil {
		previous = old.Conn
	}
	c, err := s.dialer().Connect(previous, s.lastServer.Load())
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, resumed: old != nil && old.SessionID() == c.SessionID()}, nil
}

// dialer returns a new Dialer for each attempt, because Pace replaces s.pace after newStore.
func (s *Store) dialer() *zkconn.Dialer {
	return &zkconn.Dialer{
		Servers: s.servers, Root: s.root, SessionTimeout: s.sessionTimeout, Timeout: s.timeout(),
		User: s.user, Password: s.password, TLS: s.tls,
		Clock: s.clock, Tasks: s.tasks,
		Pace: s.pace, NodeChanged: s.nodeChanged, SessionExpired: s.sessionExpired,
	}
}

// sessionExpired forgets the entries of the session and reports its holds as lost.
func (s *Store) sessionExpired() {
	var lost []*entry
	s.mu.Lock()
	for _, e := range s.entries {
		if e.granted && !e.released {
			lost = append(lost, e)
		}
		s.removeLocked(e)
	}
	s.mu.Unlock()
	for _, e := range lost {
		s.notify(driver.Event{Kind: driver.Lost, Name: e.name, Owner: e.owner, Err: errSessionExpired})
	}
}

// maintain does the work that was missed while there was no connection, and deletes
// idle parents. When c fails, it reconnects for as long as the session has nodes.
func (s *Store) maintain(c *conn) {
	var quiet quietPeriod
	compared := !c.resumed
	for c.Alive() {
		due := s.dueEntries(c)
		forEach(len(due), func(i int) { s.tend(c, due[i]) })
		if !compared { // after the watches, which renewals wait for
			compared = s.dropForgottenNodes(c) == nil
		}
		s.deleteIdleParents(c, time.Now())
		s.endUnusedSession(c, &quiet)
		backoff.Sleep(c.Context(), maintenancePause)
	}
	for failures := 1; ; failures++ {
		s.mu.Lock()
		needed := s.conn == c && len(s.entries) > 0 && !s.tasks.Stopped()
		s.mu.Unlock()
		if !needed {
			return
		}
		if _, err := s.connection(s.tasks.Context()); err != nil {
			backoff.Sleep(s.tasks.Context(), min(backoff.Delay(failures), c.Timeout/zkconn.BeatsPerTimeout))
		}
	}
}
