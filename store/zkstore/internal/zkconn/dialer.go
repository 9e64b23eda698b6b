package zkconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A Dialer has what a connection needs. It must not change after the first call of Connect.
type Dialer struct {
	Servers        []string      // each HOST:PORT, in the order in which to try them
	Root           string        // the node that heartbeats read and barriers check; it need not exist
	SessionTimeout time.Duration // as requested
	Timeout        time.Duration // of a request
	User           string
	Password       *urlfile.Password  // nil without a user
	TLS            func() *tls.Config // nil without TLS

	Clock clock.Clock
	Tasks *task.Group // runs the goroutines; once it has stopped, no connection is made

	// Pace receives the number of attempts that a burst should start with, whenever that changes.
	Pace func(attempts int)

	// NodeChanged is called when a watched node is deleted or its data changes. It runs in the
	// goroutine that reads replies, so it must not block.
	NodeChanged func(zk.Event)

	// SessionExpired is called when Connect cannot resume a session, before it starts a new one.
	SessionExpired func()
}

const connectSetting = "the limit for connecting, which follows from " + lockerr.RequestSetting

// Connect tries each address of each server, that of the old connection last. The first
// gets a part of the timeout, so that a silent server does not fail the call. The limit
// doubles each time it is reached, in case the ensemble is merely slow.
//
// The new connection resumes the session of old. If old is nil, it starts a session, and Connect
// begins at lastServer, the Addr of an earlier connection, unless that is nil too. The caller must
// call Fail when done with the connection.
func (d *Dialer) Connect(old *Conn, lastServer *string) (*Conn, error) {
	servers, err := d.resolve()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	var resume session
	n := len(servers)
	limit := d.Timeout / time.Duration(min(n, 3))
	if old != nil {
		first := 1 + slices.IndexFunc(servers, func(x hosts.Server) bool { return x.String() == old.Addr })
		resume, servers = old.session, slices.Concat(servers[first:], servers[:first])
	} else if lastServer != nil { // It has worked, and an earlier one may hang.
		first := max(0, slices.IndexFunc(servers, func(x hosts.Server) bool { return x.String() == *lastServer }))
		servers = slices.Concat(servers[first:], servers[:first])
	}
	var failed hosts.Server
	var cause error
	var rushed []hosts.Server // silent, but for less than the timeout
	for len(servers) > 0 {
		server := servers[0]
		if old != nil && n > 2 && server.String() == old.Addr { // It has just failed, and the others may be electing.
			limit = d.Timeout / 3
		}
		c, err := d.join(server, resume, limit)
		if err == zk.ErrSessionExpired {
			d.SessionExpired()
			resume = session{}
			c, err = d.join(server, resume, limit)
		}
		if err == nil || errors.Is(err, driver.ErrRefused) {
			return c, err
		}
		if errors.Is(err, errNoReply) {
			if rushed = append(rushed, server); limit == d.Timeout {
				rushed = nil
			}
			limit = min(2*limit, d.Timeout)
		}
		if cause != errHandshake { // a running server says more than a dead one
			failed, cause = server, err
		}
		// A session cannot afford this: the other servers may be about to end an election.
		if servers = servers[1:]; len(servers) == 0 && old == nil {
			servers, rushed, limit = rushed, nil, d.Timeout
		}
	}
	return nil, d.connectError(n, failed, cause, old == nil)
}

func (d *Dialer) resolve() ([]hosts.Server, error) {
	ctx, cancel := context.WithTimeout(d.Tasks.Context(), d.Timeout)
	defer cancel()
	servers, err := hosts.Resolve(ctx, d.Servers)
	if err != nil && ctx.Err() != nil {
		err = lockerr.WithSetting(err, connectSetting)
	}
	return servers, err
}

// connectError reports that none of n servers gave a connection, with one as an example.
func (d *Dialer) connectError(n int, server hosts.Server, err error, neverConnected bool) error {
	switch op, ok := err.(*net.OpError); {
	case ok:
		err = op.Err // without the address
	case err != errHandshake:
	case d.TLS != nil:
		err = fmt.Errorf("%w; check that the port serves TLS, and that the server has a quorum and is below maxClientCnxns; %s", err, hosts.ProxyHint)
	default:
		err = fmt.Errorf("%w; check that the server has a quorum and is below maxClientCnxns; %s", err, hosts.ProxyHint)
		if neverConnected {
			switch hosts.ServesTLS(d.Tasks.Context(), new(net.Dialer).DialContext, server) {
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
func (d *Dialer) join(server hosts.Server, resume session, limit time.Duration) (*Conn, error) {
	ctx, cancel := context.WithTimeout(d.Tasks.Context(), limit)
	defer cancel()
	c, err := d.enter(ctx, server, resume, func(c *Conn) error { return c.probe(c.Barrier) })
	hungUp := err == zk.ErrConnectionClosed || err == zk.ErrNoServer
	if hungUp && resume.id == 0 {
		// A server that refuses the client tells only the first request, and hangs up. The probe's
		// other requests can then cost that reply.
		c, err = d.enter(ctx, server, resume, (*Conn).Barrier)
	}
	if err == nil || errors.Is(err, driver.ErrRefused) {
		return c, err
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

// enter dials and logs in.
func (d *Dialer) enter(ctx context.Context, server hosts.Server, resume session, barrier func(*Conn) error) (*Conn, error) {
	c, err := d.dial(ctx, server, resume)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { c.Fail(ctx.Err()) })()
	if err = d.login(c, barrier); err == nil {
		return c, nil
	}
	defer c.Fail(err)
	if refusal := c.Classify(err); errors.Is(refusal, driver.ErrRefused) {
		if resume.id == 0 && c.Alive() {
			c.Close()
		}
		return nil, refusal
	}
	return nil, err
}

// login authenticates and commits a barrier. That proves that the handshake reached the
// current leader, and makes the writes of earlier connections visible. ZooKeeper accepts
// any password, so only the barrier's ACL check can detect a wrong one.
func (d *Dialer) login(c *Conn, barrier func(*Conn) error) (err error) {
	if d.Password == nil {
		return barrier(c)
	}
	for _, password := range d.Password.Candidates() {
		if err = c.AddAuth("digest", []byte(d.User+":"+password)); err == nil {
			err = barrier(c)
		}
		if err == nil {
			d.Password.Accepted(password)
			c.latestPassword = d.Password.Candidates()[0]
		}
		if err != zk.ErrNoAuth {
			break
		}
	}
	return err
}
