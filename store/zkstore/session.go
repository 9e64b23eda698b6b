package zkstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const (
	redialDelay      = 100 * time.Millisecond
	maintenancePause = time.Second
)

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
	case s.ctx.Err() != nil:
		s.mu.Unlock()
		return nil, driver.ErrClosed
	case ctx.Err() != nil:
		s.mu.Unlock()
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, ctx.Err())
	case c != nil && c.alive():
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
			backoff.Sleep(s.ctx, redialDelay-time.Since(previous.ended))
		}
		c, err := s.connect(old)
		s.mu.Lock()
		defer s.mu.Unlock()
		a.conn, a.err, a.ended = c, err, time.Now()
		switch {
		case s.ctx.Err() != nil:
			if a.err = driver.ErrClosed; c != nil {
				c.fail(a.err)
			}
		case err == nil:
			s.conn = c
			s.tasks.Go(c.heartbeat)
			s.tasks.Go(func() { s.maintain(c) })
		}
	})
	return a
}

const connectSetting = "the limit for connecting, which follows from " + lockerr.RequestSetting

// connect tries each server, that of the old connection last. The first gets a part of
// the timeout, so that a silent server does not fail the call. The limit doubles each
// time it is reached, in case the ensemble is merely slow.
func (s *Store) connect(old *conn) (*conn, error) {
	var resume session
	first, limit := 0, s.timeout()/time.Duration(min(len(s.servers), 3))
	if old != nil {
		resume, first = old.session, slices.Index(s.servers, old.addr)+1
	}
	var last error
	for i := range s.servers {
		addr := s.servers[(first+i)%len(s.servers)]
		c, err := s.join(addr, resume, limit)
		if err == zk.ErrSessionExpired {
			s.sessionExpired()
			resume = session{}
			c, err = s.join(addr, resume, limit)
		}
		if err == nil || errors.Is(err, driver.ErrRefused) {
			return c, err
		}
		if errors.Is(err, errNoReply) {
			limit = min(2*limit, s.timeout())
		}
		if op, ok := err.(*net.OpError); ok {
			err = op.Err // without the address
		}
		if !errors.Is(last, errHandshake) { // a running server says more than a dead one
			last = fmt.Errorf("%s: %w", addr, err)
		}
	}
	if n := len(s.servers); n > 1 {
		last = fmt.Errorf("all %d servers failed, such as %w", n, last)
	}
	if errors.Is(last, errNoReply) {
		last = lockerr.WithSetting(last, connectSetting)
	}
	return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, last)
}

// join returns an authenticated connection to one server.
func (s *Store) join(addr string, resume session, limit time.Duration) (*conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, limit)
	defer cancel()
	c, err := s.dial(ctx, addr, resume)
	if err == nil {
		defer context.AfterFunc(ctx, func() { c.fail(ctx.Err()) })()
		if err = s.login(c); err == nil {
			return c, nil
		}
		defer c.fail(err)
		if refusal := s.classify(c, err); errors.Is(refusal, driver.ErrRefused) {
			if resume.id == 0 && c.alive() {
				c.Close()
			}
			return nil, refusal
		}
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("%w within %v", errNoReply, limit.Round(time.Millisecond))
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, fmt.Errorf("%w; check the trusted authorities (tls_ca) and the server's name", err)
	}
	if errors.Is(err, io.EOF) {
		return nil, errHandshake
	}
	return nil, err
}

// login authenticates and commits a barrier. That proves that the handshake reached the
// current leader, and makes the writes of earlier connections visible. ZooKeeper accepts
// any password, so only the barrier's ACL check can detect a wrong one.
func (s *Store) login(c *conn) (err error) {
	if s.password == nil {
		return c.barrier()
	}
	for _, password := range s.password.Candidates() {
		if err = c.AddAuth("digest", []byte(s.user+":"+password)); err == nil {
			err = c.barrier()
		}
		if err == nil {
			s.password.Accepted(password)
		}
		if err != zk.ErrNoAuth {
			break
		}
	}
	return err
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
	for c.alive() {
		due := s.dueEntries(c)
		forEach(len(due), func(i int) { s.tend(c, due[i]) })
		s.deleteIdleParents(c, time.Now())
		backoff.Sleep(c.ctx, maintenancePause)
	}
	for failures := 1; ; failures++ {
		s.mu.Lock()
		needed := s.conn == c && len(s.entries) > 0 && s.ctx.Err() == nil
		s.mu.Unlock()
		if !needed {
			return
		}
		if _, err := s.connection(s.ctx); err != nil {
			backoff.Sleep(s.ctx, min(backoff.Delay(failures), c.timeout/beatsPerTimeout))
		}
	}
}
