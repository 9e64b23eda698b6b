package dial

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// A tlsConn reveals its socket. Only then does go-redis check whether the server has closed a
// pooled connection. It needs RESP2: with RESP3, go-redis would wait for a push message after
// any TLS record.
type tlsConn struct {
	*tls.Conn
	used atomic.Bool
}

func (c *tlsConn) Read(p []byte) (int, error) {
	c.used.Store(true)
	return c.Conn.Read(p)
}

// SyscallConn implements syscall.Conn. The connection must be idle.
func (c *tlsConn) SyscallConn() (syscall.RawConn, error) {
	if !c.used.Load() {
		// Consume the session tickets, because go-redis discards a connection with unread data.
		_ = c.SetReadDeadline(time.Now().Add(time.Millisecond))
		_, err := c.Conn.Read(make([]byte, 1))
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, net.ErrClosed
		}
		_ = c.SetReadDeadline(time.Time{})
	}
	return c.NetConn().(syscall.Conn).SyscallConn()
}

// Close ignores the failure to notify a server that has already closed the connection.
func (c *tlsConn) Close() error {
	_ = c.Conn.Close()
	return nil
}
