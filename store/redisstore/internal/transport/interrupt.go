package transport

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/timerq"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// Interrupt aborts the unbatched acquires whose contexts have ended. It is not for a user's client.
func (t *Transport) Interrupt() { t.conns.interrupt() }

// A connTracker interrupts requests that are blocked on an unresponsive server. Once
// go-redis has a connection, it honors a context's deadline but not its cancellation.
// The tracker therefore expires the connection's deadline, as database drivers do. The
// alternative, a goroutine per request, costs more than a round trip to a nearby server.
//
// go-redis copies a request's deadline to the connection that it uses, so the deadline
// identifies that connection.
type connTracker struct {
	mu       sync.Mutex        // guards the fields below and those of all requests and connections
	requests []*trackedRequest // in flight
	open     map[*trackedConn]struct{}
	closings int // the number of calls of closeAll
}

// A trackedRequest is the context of a request that can be interrupted.
type trackedRequest struct {
	context.Context
	deadline    time.Time
	interrupted bool
}

func (r *trackedRequest) Deadline() (time.Time, bool) { return r.deadline, true }

// A trackedConn is a connection that can be interrupted.
type trackedConn struct {
	net.Conn
	tracker  *connTracker
	deadline time.Time // of the latest request
	lastUsed time.Time
}

// trackConns installs a connTracker on a new client.
func trackConns(rdb dial.Client) *connTracker {
	ct := &connTracker{open: make(map[*trackedConn]struct{})}
	switch c := rdb.(type) {
	case *redis.Client:
		c.AddHook(ct)
	case *redis.ClusterClient:
		c.OnNewNode(func(node *redis.Client) { node.AddHook(ct) })
	}
	return ct
}

// track returns the context in which to send an unbatched acquire, so that it can be
// interrupted until untrack is called. It returns ctx for other calls or if ct is nil.
func (ct *connTracker) track(ctx context.Context, c *Call) context.Context {
	deadline, ok := ctx.Deadline()
	if ct == nil || !c.Script.Grants || !ok {
		return ctx
	}
	if lazy, ok := ctx.(*timerq.Context); ok {
		lazy.Arm() // otherwise the engine would not call Interrupt
	}
	// On a coarse clock, concurrent requests would otherwise have equal deadlines.
	r := &trackedRequest{Context: ctx, deadline: deadline.Add(1 + rand.N(dial.DeadlineSlack))}
	ct.mu.Lock()
	defer ct.mu.Unlock()
	ct.requests = append(ct.requests, r)
	return r
}

func (ct *connTracker) untrack(ctx context.Context) {
	if r, ok := ctx.(*trackedRequest); ok {
		ct.mu.Lock()
		defer ct.mu.Unlock()
		i := slices.Index(ct.requests, r)
		ct.requests = slices.Delete(ct.requests, i, i+1)
	}
}

func (ct *connTracker) interrupt() {
	ct.mu.Lock()
	defer ct.mu.Unlock()
	for _, r := range ct.requests {
		r.interrupted = r.Err() != nil
	}
	for c := range ct.open {
		if c.isInterrupted() {
			_ = c.Conn.SetDeadline(longAgo) // fails only if the connection is already closed
		}
	}
}

var longAgo = time.Unix(1, 0)

// isInterrupted reports whether c is serving an interrupted request. The caller must
// hold c.tracker.mu.
func (c *trackedConn) isInterrupted() bool {
	return slices.ContainsFunc(c.tracker.requests, func(r *trackedRequest) bool {
		return r.interrupted && r.deadline.Equal(c.deadline)
	})
}

// SetWriteDeadline is the first call that go-redis makes for a request.
func (c *trackedConn) SetWriteDeadline(t time.Time) error {
	c.tracker.mu.Lock()
	defer c.tracker.mu.Unlock()
	c.deadline, c.lastUsed = t, time.Now()
	if c.isInterrupted() {
		t = longAgo
	}
	return c.Conn.SetWriteDeadline(t)
}

// SetReadDeadline is called before each reply is read. It must not undo an interrupt.
func (c *trackedConn) SetReadDeadline(t time.Time) error {
	c.tracker.mu.Lock()
	defer c.tracker.mu.Unlock()
	if c.isInterrupted() {
		t = longAgo
	}
	return c.Conn.SetReadDeadline(t)
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.tracker.mu.Lock()
	delete(c.tracker.open, c)
	c.tracker.mu.Unlock()
	return c.Conn.Close()
}

// healthCheckAfter is how long after a write a connection is assumed to be alive.
const healthCheckAfter = time.Millisecond

// A socketConn is a trackedConn with a socket. Before reusing such a connection, go-redis
// checks whether the server has closed it.
type socketConn struct {
	*trackedConn
	socket syscall.Conn
}

// SyscallConn implements syscall.Conn. The socket check adds about 3% to an acquire, so
// it is skipped for a connection that was just used.
func (c socketConn) SyscallConn() (syscall.RawConn, error) {
	c.tracker.mu.Lock()
	idle := time.Since(c.lastUsed)
	c.tracker.mu.Unlock()
	if idle < healthCheckAfter {
		return noopRawConn{}, nil
	}
	return c.socket.SyscallConn()
}

// noopRawConn passes the socket check without a system call.
type noopRawConn struct{ syscall.RawConn }

func (noopRawConn) Read(func(uintptr) bool) error { return nil }

// closeAll closes the open connections, and those that are being dialed.
func (ct *connTracker) closeAll() {
	ct.mu.Lock()
	ct.closings++
	open := slices.Collect(maps.Keys(ct.open))
	ct.mu.Unlock()
	for _, c := range open {
		_ = c.Close()
	}
}

// DialHook implements redis.Hook.
func (ct *connTracker) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		for {
			ct.mu.Lock()
			closings := ct.closings
			ct.mu.Unlock()
			conn, err := next(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			if tracked := ct.add(conn, closings); tracked != nil {
				return tracked, nil
			}
			_ = conn.Close()
		}
	}
}

// add tracks conn, or returns nil if closeAll was called during its dial.
func (ct *connTracker) add(conn net.Conn, closings int) net.Conn {
	ct.mu.Lock()
	defer ct.mu.Unlock()
	if ct.closings != closings {
		return nil
	}
	c := &trackedConn{Conn: conn, tracker: ct}
	ct.open[c] = struct{}{}
	if socket, ok := conn.(syscall.Conn); ok {
		return socketConn{c, socket}
	}
	return c
}

// ProcessHook implements redis.Hook.
func (ct *connTracker) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (ct *connTracker) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
