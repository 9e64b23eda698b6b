package transport

import (
	"bytes"
	"context"
	"net"
	"os"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

// EnableInterrupt installs the hook that Interrupt needs. It must be called before the
// client's first connection.
func (t *Transport) EnableInterrupt() { t.conns = trackConns(t.rdb) }

// Interrupt aborts the unbatched acquire that is in flight for an owner ID, if any.
func (t *Transport) Interrupt(owner string) { t.conns.interrupt([]byte(owner)) }

// A connTracker interrupts requests that are blocked on an unresponsive server. Once
// go-redis has a connection, it honors a context's deadline but not its cancellation.
// The tracker therefore expires the connection's deadline, as database drivers do. The
// alternative, a goroutine per request, costs more than a round trip to a nearby server.
//
// The tracker finds a request's connection by searching writes for the owner ID, which is
// unique among requests in flight. A new connection can also block during setup, before
// the request is written. It is then matched by its write deadline, which equals the
// request's deadline to the nanosecond.
type connTracker struct {
	mu       sync.Mutex        // guards the fields below and those of all requests and connections
	requests []*trackedRequest // in flight
	open     map[*trackedConn]struct{}
}

// A trackedRequest is a request that can be interrupted.
type trackedRequest struct {
	owner       []byte
	deadline    time.Time
	conn        *trackedConn // nil until the request is written
	interrupted bool
}

// A trackedConn is a connection that can be interrupted.
type trackedConn struct {
	net.Conn
	tracker   *connTracker
	setupDone bool      // go-redis has sent all of its setup commands
	deadline  time.Time // the current write deadline
	lastWrite time.Time
}

// trackConns installs a connTracker on a new client.
func trackConns(rdb redis.UniversalClient) *connTracker {
	ct := &connTracker{open: make(map[*trackedConn]struct{})}
	switch c := rdb.(type) {
	case *redis.Client:
		c.AddHook(ct)
	case *redis.ClusterClient:
		c.OnNewNode(func(node *redis.Client) { node.AddHook(ct) })
	}
	return ct
}

// track makes an unbatched acquire interruptible until untrack is called. It does
// nothing for other calls or if ct is nil.
func (ct *connTracker) track(ctx context.Context, c Call) (untrack func()) {
	if ct == nil || !c.Script.Grants {
		return func() {}
	}
	r := &trackedRequest{owner: []byte(c.Args[0].(string))}
	r.deadline, _ = ctx.Deadline()
	ct.mu.Lock()
	defer ct.mu.Unlock()
	ct.requests = append(ct.requests, r)
	return func() {
		ct.mu.Lock()
		defer ct.mu.Unlock()
		i := slices.Index(ct.requests, r)
		ct.requests = slices.Delete(ct.requests, i, i+1)
	}
}

// interrupt aborts the reads and writes of an owner's request.
func (ct *connTracker) interrupt(owner []byte) {
	ct.mu.Lock()
	defer ct.mu.Unlock()
	for _, r := range ct.requests {
		r.interrupted = r.interrupted || bytes.Equal(r.owner, owner)
	}
	for c := range ct.open {
		if c.isInterrupted() {
			_ = c.Conn.SetDeadline(longAgo) // fails only if the connection is already closed
		}
	}
}

var longAgo = time.Unix(1, 0)

// isInterrupted reports whether c is serving, or being set up for, an interrupted
// request. The caller must hold c.tracker.mu.
func (c *trackedConn) isInterrupted() bool {
	for _, r := range c.tracker.requests {
		if r.interrupted && (r.conn == c || r.conn == nil && !c.setupDone && c.deadline.Equal(r.deadline)) {
			return true
		}
	}
	return false
}

// setupCommand matches the commands that go-redis sends on a new connection.
var setupCommand = regexp.MustCompile(`(?i)^\*\d+\r\n\$\d+\r\n(hello|auth|select|client|readonly)\r\n`)

// Write associates c with the requests whose owner IDs appear in b.
func (c *trackedConn) Write(b []byte) (int, error) {
	c.tracker.mu.Lock()
	c.setupDone = c.setupDone || !setupCommand.Match(b)
	for _, r := range c.tracker.requests {
		if r.conn != c && bytes.Contains(b, r.owner) { // a redirect can move a request to another connection
			r.conn = c
		}
	}
	c.lastWrite = time.Now()
	interrupted := c.isInterrupted()
	c.tracker.mu.Unlock()
	if interrupted {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(b)
}

// SetWriteDeadline is the first call that go-redis makes for a request. The previous
// request on c has therefore finished, even if it is still tracked.
func (c *trackedConn) SetWriteDeadline(t time.Time) error {
	c.tracker.mu.Lock()
	defer c.tracker.mu.Unlock()
	for _, r := range c.tracker.requests {
		if r.conn == c {
			r.conn = nil
		}
	}
	c.deadline = t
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

// A plainConn is a trackedConn without TLS. Before reusing such a connection, go-redis
// checks its socket to see whether the server has closed it.
type plainConn struct {
	*trackedConn
	socket syscall.Conn
}

// SyscallConn implements syscall.Conn. The socket check adds about 5% to an acquire, so
// it is skipped for a connection that was just used.
func (c plainConn) SyscallConn() (syscall.RawConn, error) {
	c.tracker.mu.Lock()
	idle := time.Since(c.lastWrite)
	c.tracker.mu.Unlock()
	if idle < healthCheckAfter {
		return noopRawConn{}, nil
	}
	return c.socket.SyscallConn()
}

// noopRawConn passes the socket check without a system call.
type noopRawConn struct{ syscall.RawConn }

func (noopRawConn) Read(func(uintptr) bool) error { return nil }

// DialHook implements redis.Hook.
func (ct *connTracker) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := next(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		ct.mu.Lock()
		defer ct.mu.Unlock()
		c := &trackedConn{Conn: conn, tracker: ct}
		ct.open[c] = struct{}{}
		if socket, ok := conn.(syscall.Conn); ok {
			return plainConn{c, socket}, nil
		}
		return c, nil
	}
}

// ProcessHook implements redis.Hook.
func (ct *connTracker) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (ct *connTracker) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
