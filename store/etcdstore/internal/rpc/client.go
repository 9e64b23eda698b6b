// Package rpc sends requests to an etcd cluster and returns the errors of package driver.
//
// It uses etcd's gRPC API directly. The methods of clientv3 wait out their context while
// the servers are down, do not tell whether a request was sent, and log in again for
// each keep-alive.
package rpc

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// An election usually ends within electionPolls pauses.
	electionPolls = 40
	electionPause = 50 * time.Millisecond
)

// A Client is safe for concurrent use. Only the mutex of tasks is locked while another is held.
type Client struct {
	config   Config
	borrowed *clientv3.Client // nil if the Client owns its connections

	// maxUnused is how long an unused stream stays open, or 0 if it stays until Close. A borrowed
	// connection may outlast a Client that is never closed.
	maxUnused time.Duration

	members   memberSet
	connIndex atomic.Uint32 // selects the connection in use

	check atomic.Pointer[context.CancelFunc] // ends the running check of that connection; see silence.go

	tasks   *task.Group
	ctx     context.Context                 // ends with tasks; makes a member without a leader refuse requests
	authCtx atomic.Pointer[context.Context] // ctx with the latest auth token
	login   chan struct{}                   // held during a login

	writes     batcher
	keepAlives chan *keepAliveStream // idle
	watches    watcher
}

func newClient() *Client {
	c := &Client{tasks: task.NewGroup(), login: make(chan struct{}, 1), keepAlives: make(chan *keepAliveStream, maxChunks)}
	c.ctx = clientv3.WithRequireLeader(c.tasks.Context())
	c.authCtx.Store(&c.ctx)
	c.members.conns.Store(new([]*grpc.ClientConn))
	c.members.extraOf = map[string]int{}
	return c
}

// Borrow returns a Client that uses the connection of cli, which logs in by itself and
// sends each request to the next member.
func Borrow(cli *clientv3.Client) *Client {
	c := newClient()
	c.borrowed, c.config.Addrs = cli, cli.Endpoints()
	c.maxUnused = task.MaxUnused
	c.members.conns.Store(&[]*grpc.ClientConn{cli.ActiveConnection()})
	return c
}

// Close ends all requests and goroutines.
func (c *Client) Close() {
	c.tasks.Stop()
	c.tasks.Wait()
	if c.borrowed == nil {
		c.members.mu.Lock() // No connection is added after this.
		conns := *c.members.conns.Load()
		c.members.mu.Unlock()
		for _, conn := range conns {
			_ = conn.Close()
		}
	}
}

// Err returns driver.ErrClosed if c or the client that it borrows is closed.
func (c *Client) Err() error {
	if c.ctx.Err() != nil || c.borrowed != nil && c.borrowed.Ctx().Err() != nil {
		return driver.ErrClosed
	}
	return nil
}

// Go runs f in a goroutine that Close cancels and waits for. It reports false if c is
// already closed.
func (c *Client) Go(f func(context.Context)) bool { return c.tasks.Go(func() { f(c.ctx) }) }

// An attempt sends a request once. One that is not repeatable must pass on the option.
type attempt func(context.Context, *grpc.ClientConn, grpc.CallOption) error

// call sends a request, and leaves a member that fails. Unless the request is repeatable,
// it is sent again only if it certainly did not run.
func (c *Client) call(ctx context.Context, repeatable bool, send attempt) error {
	// Without a token, etcd would take the user from a client certificate.
	if c.authCtx.Load() == &c.ctx {
		if err := c.logIn(ctx, &c.ctx); err != nil {
			return err
		}
	}
	var err error
	var failed, logins, polls int
	for ctx.Err() == nil {
		connIndex, authCtx := c.connIndex.Load(), c.authCtx.Load()
		var limit time.Duration
		if deadline, ok := ctx.Deadline(); ok && repeatable && failed < c.otherMembers() && !lockerr.IsPatient(ctx) {
			limit = time.Until(deadline) / 3 // leaves time to ask another member
		}
		var to net.Addr
		conn := c.conn(connIndex)
		if to, err = sendOnce(ctx, *authCtx, limit, conn, send); err == nil {
			c.members.failures.Store(0)
			c.endCheck()
			lockerr.Progress(ctx)
			return nil
		}
		sent, replaced := to != nil, !c.members.has(conn)
		if isMemberFailure(err) && ctx.Err() != context.Canceled && !replaced {
			c.leave(connIndex, to)
			if err == errNoReply {
				c.seekAlternative()
			}
		}
		mayResend := isMemberFailure(err) && (repeatable || !sent)
		switch spare := c.otherMembers() - failed; {
		case needsLogin(err) && logins < 2:
			logins++
			if err := c.logIn(ctx, authCtx); err != nil {
				return err
			}
		case errors.Is(err, rpctypes.ErrNoLeader) && polls < electionPolls:
			if polls++; polls > spare {
				backoff.Sleep(ctx, electionPause)
			}
		case mayResend && replaced:
		case mayResend && spare > 0:
			failed++
		case isMemberFailure(err) && replaced: // gRPC's text would blame the client for closing it
			return c.classify(errNoReply, true)
		default:
			return c.classify(err, sent && !repeatable)
		}
	}
	return c.classify(cmp.Or(err, ctx.Err()), false)
}

// sendOnce runs send until ctx or authCtx is done or limit, if positive, has passed. It returns
// the address to which the request was sent, if any.
func sendOnce(ctx, authCtx context.Context, limit time.Duration, conn *grpc.ClientConn, send attempt) (net.Addr, error) {
	authCtx, cancel := context.WithCancel(authCtx)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	if limit > 0 {
		defer time.AfterFunc(limit, cancel).Stop()
	}
	var to peer.Peer // gRPC sets it if the request got a stream
	err := send(authCtx, conn, grpc.Peer(&to))
	if err != nil && authCtx.Err() != nil {
		err = errNoReply
	}
	return to.Addr, rpctypes.Error(err)
}
