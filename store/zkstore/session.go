package zkstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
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
	case s.tasks.Stopped():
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
			backoff.Sleep(s.tasks.Context(), redialDelay-time.Since(previous.ended))
		}
		c, err := s.connect(old)
		s.mu.Lock()
		defer s.mu.Unlock()
		a.conn, a.err, a.ended = c, err, time.Now()
		switch {
		case s.tasks.Stopped():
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

// connect tries each address of each server, that of the old connection last. The first
// gets a part of the timeout, so that a silent server does not fail the call. The limit
// doubles each time it is reached, in case the ensemble is merely slow.
func (s *Store) connect(old *conn) (*conn, error) {
	servers, err := s.resolve()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	var resume session
	n := len(servers)
	limit := s.timeout() / time.Duration(min(n, 3))
	if old != nil {
		first := 1 + slices.IndexFunc(servers, func(x hosts.Server) bool { return x.String() == old.addr })
		resume, servers = old.session, slices.Concat(servers[first:], servers[:first])
	} else if addr := s.lastServer.Load(); addr != nil { // It has worked, and an earlier one may hang.
		first := max(0, slices.IndexFunc(servers, func(x hosts.Server) bool { return x.String() == *addr }))
		servers = slices.Concat(servers[first:], servers[:first])
	}
	var failed hosts.Server
	var cause error
	var rushed []hosts.Server // silent, but for less than the timeout
	for len(servers) > 0 {
		server := servers[0]
		if old != nil && n > 2 && server.String() == old.addr { // It has just failed, and the others may be electing.
			limit = s.timeout() / 3
		}
		c, err := s.join(server, resume, limit)
		if err == zk.ErrSessionExpired {
			s.sessionExpired()
			resume = session{}
			c, err = s.join(server, resume, limit)
		}
		if err == nil || errors.Is(err, driver.ErrRefused) {
			return c, err
		}
		if errors.Is(err, errNoReply) {
			if rushed = append(rushed, server); limit == s.timeout() {
				rushed = nil
			}
			limit = min(2*limit, s.timeout())
		}
		if cause != errHandshake { // a running server says more than a dead one
			failed, cause = server, err
		}
		// A session cannot afford this: the other servers may be about to end an election.
		if servers = servers[1:]; len(servers) == 0 && old == nil {
			servers, rushed, limit = rushed, nil, s.timeout()
		}
	}
	return nil, s.connectError(n, failed, cause, old == nil)
}

func (s *Store) resolve() ([]hosts.Server, error) {
	ctx, cancel := context.WithTimeout(s.tasks.Context(), s.timeout())
	defer cancel()
	servers, err := hosts.Resolve(ctx, s.servers)
	if err != nil && ctx.Err() != nil {
		err = lockerr.WithSetting(err, connectSetting)
	}
	return servers, err
}

// connectError reports that none of n servers gave a connection, with one as an example.
func (s *Store) connectError(n int, server hosts.Server, err error, neverConnected bool) error {
	switch op, ok := err.(*net.OpError); {
	case ok:
		err = op.Err // without the address
	case err != errHandshake:
	case s.tls != nil:
		err = fmt.Errorf("%w; check that the port serves TLS, and that the server has a quorum and is below maxClientCnxns; %s", err, hosts.ProxyHint)
	default:
		err = fmt.Errorf("%w; check that the server has a quorum and is below maxClientCnxns; %s", err, hosts.ProxyHint)
		if neverConnected {
			switch hosts.ServesTLS(s.tasks.Context(), new(net.Dialer).DialContext, server) {
			case hosts.Yes:
				err = errNeedsTLS
			case hosts.Inconclusive:
				err = fmt.Errorf("%w; if the port serves TLS, set tls=true in the URL, or Options.TLS", err)
			}
		}
	}
	err = fmt.Errorf("%s: %w", server, err)
	if n > 1 {
		err = fmt.Errorf("all %d servers failed, such as %w", n, err)
	}
	if errors.Is(err, errNoReply) {
		err = lockerr.WithSetting(err, connectSetting)
	}
	return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
}

// join returns an authenticated connection to one server.
func (s *Store) join(server hosts.Server, resume session, limit time.Duration) (*conn, error) {
	ctx, cancel := context.WithTimeout(s.tasks.Context(), limit)
	defer cancel()
	c, err := s.dial(ctx, server, resume)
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
	if hosts.IsClosed(err) {
		return nil, errHandshake
	}
	return nil, err
}

// login authenticates and commits a barrier. That proves that the handshake reached the
// current leader, and makes the writes of earlier connections visible. ZooKeeper accepts
// any password, so only the barrier's ACL check can detect a wrong one.
func (s *Store) login(c *conn) (err error) {
	if s.password == nil {
		return c.probe(c.barrier)
	}
	for _, password := range s.password.Candidates() {
		if err = c.AddAuth("digest", []byte(s.user+":"+password)); err == nil {
			err = c.probe(c.barrier)
		}
		if err == nil {
			s.password.Accepted(password)
			c.latestPassword = s.password.Candidates()[0]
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
	var quiet quietPeriod
	for c.alive() {
		due := s.dueEntries(c)
		forEach(len(due), func(i int) { s.tend(c, due[i]) })
		s.deleteIdleParents(c, time.Now())
		s.endUnusedSession(c, &quiet)
		backoff.Sleep(c.ctx, maintenancePause)
	}
	for failures := 1; ; failures++ {
		s.mu.Lock()
		needed := s.conn == c && len(s.entries) > 0 && !s.tasks.Stopped()
		s.mu.Unlock()
		if !needed {
			return
		}
		if _, err := s.connection(s.tasks.Context()); err != nil {
			backoff.Sleep(s.tasks.Context(), min(backoff.Delay(failures), c.timeout/beatsPerTimeout))
		}
	}
}
