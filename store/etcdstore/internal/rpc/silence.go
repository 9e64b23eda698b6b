package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/resolver/manual"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A client with one address has no other member to turn to after a timeout, and gRPC's keepalive
// ends a dead connection too late for a lease. But if the server is only slow, a renewal cannot
// afford a new handshake. So a connection is replaced only if a new one replies while it is silent.

// headStart is how long the old connection may take to reply, both before the new one is opened
// and after that has replied. A server that resumes after a stall answers them in any order.
const headStart = 250 * time.Millisecond

// checkConn starts a check of the connection in use, unless one is running.
func (c *Client) checkConn() {
	old := c.conn(c.connIndex.Load())
	if old.GetState() != connectivity.Ready {
		return
	}
	// Unlike c.ctx, this context lets a member without a leader reply.
	silent, end := context.WithTimeout(c.tasks.Context(), c.config.patience())
	if !c.check.CompareAndSwap(nil, &end) {
		end()
		return
	}
	c.tasks.Go(func() {
		defer end()
		answers(silent, old) // If this fails, gRPC reconnects by itself.
	})
	c.tasks.Go(func() {
		defer c.check.Store(nil)
		defer end()
		c.replaceWhile(silent, old)
	})
}

// endCheck is called after each reply.
func (c *Client) endCheck() {
	if end := c.check.Load(); end != nil {
		(*end)()
	}
}

// replaceWhile replaces old by a connection that works, unless silent ends first.
func (c *Client) replaceWhile(silent context.Context, old *grpc.ClientConn) {
	staysSilent := func() bool { return backoff.Sleep(silent, headStart) }
	if !staysSilent() {
		return
	}
	r := manual.NewBuilderWithScheme(scheme)
	r.InitialState(c.members.state())
	fresh, err := c.newConn(r)
	if err != nil {
		return
	}
	if answers(silent, fresh) && staysSilent() && c.members.replace(old, fresh, r) {
		_ = old.Close() // Its requests and watches move to the new one.
	} else {
		_ = fresh.Close()
	}
}

// answers sends a request that needs no login, disk or quorum. A refusal is an answer too.
func answers(ctx context.Context, conn *grpc.ClientConn) bool {
	_, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, new(grpc_health_v1.HealthCheckRequest))
	return err == nil || !isMemberFailure(err)
}
