package transport

import (
	"cmp"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// A lazyConn changes the deadlines of a socket only when it must. go-redis clears and sets
// them for each request, and starting a timer can wake another thread of the runtime. A
// lazyConn leaves an earlier deadline in place, and continues a call that it cuts short.
//
// It cannot wrap a TLS connection, which is unusable after a write has timed out.
type lazyConn struct {
	net.Conn
	read, write lazyDeadline
}

func newLazyConn(conn net.Conn) *lazyConn {
	return &lazyConn{conn, lazyDeadline{apply: conn.SetReadDeadline}, lazyDeadline{apply: conn.SetWriteDeadline}}
}

func (c *lazyConn) SetDeadline(t time.Time) error      { return cmp.Or(c.read.set(t), c.write.set(t)) }
func (c *lazyConn) SetReadDeadline(t time.Time) error  { return c.read.set(t) }
func (c *lazyConn) SetWriteDeadline(t time.Time) error { return c.write.set(t) }

func (c *lazyConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); n > 0 || !c.read.endedEarly(err) {
			return n, err
		}
	}
}

func (c *lazyConn) Write(p []byte) (written int, err error) {
	for {
		n, err := c.Conn.Write(p[written:])
		if written += n; !c.write.endedEarly(err) {
			return written, err
		}
	}
}

// A lazyDeadline is the deadline of one direction.
type lazyDeadline struct {
	apply func(time.Time) error

	mu              sync.Mutex // guards the fields below
	wanted, applied time.Time  // zero for none; applied is never the later one
}

func (d *lazyDeadline) set(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.wanted = t
	if t.IsZero() || !d.applied.IsZero() && !t.Before(d.applied) {
		return nil
	}
	d.applied = t
	return d.apply(t)
}

// endedEarly reports whether err comes from an outdated deadline, and then replaces it.
func (d *lazyDeadline) endedEarly(err error) bool {
	return err != nil && errors.Is(err, os.ErrDeadlineExceeded) && d.update()
}

// update applies the wanted deadline and reports whether time remains.
func (d *lazyDeadline) update() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.applied = d.wanted
	return d.apply(d.wanted) == nil && (d.wanted.IsZero() || time.Until(d.wanted) > 0)
}
