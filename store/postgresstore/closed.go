package postgresstore

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// A server can close a pooled connection at any time, and pgx checks only those that have been idle
// for a second. A statement that has certainly not run therefore moves to another connection.

// A closedError means that the connection ended before the server began the statement.
type closedError struct{ error }

func (e closedError) Unwrap() error { return e.error }

// beforeStatement converts an error that came before the server began the statement.
func beforeStatement(err error) error {
	if sqlState(err) == adminShutdown {
		return closedError{err}
	}
	return err
}

func wasClosed(err error) bool {
	_, ok := errors.AsType[closedError](err)
	return ok
}

// skipClosed calls query until it meets no closed connection. Open counts the pool's connections,
// which may all be closed.
func skipClosed(ctx context.Context, open func() int, query func() ([]record, error)) ([]record, error) {
	records, err := query()
	if wasClosed(err) {
		for n := open(); n >= 0 && wasClosed(err) && ctx.Err() == nil; n-- {
			records, err = query()
		}
	}
	return records, err
}

// hasInput reports whether an idle connection is known to have received data or its end.
func hasInput(c net.Conn) (yes bool) {
	switch c := c.(type) {
	case interface{ NetConn() net.Conn }: // TLS or a socket
		return hasInput(c.NetConn())
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { yes = readable(fd) })
		}
	}
	return yes
}
