package zkconn

import (
	"context"
	"errors"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A connection may be silent for a quarter of the session timeout, which is too long for a hold
// with a much shorter TTL. But resuming the session ends the old connection with its requests,
// which would harm the clients of a slow server. So FailIfDead first starts a session that it does
// not need. That is usually a write, which a slow server answers after the requests that it already
// has. With localSessionsEnabled it is not, so a slow leader can then end a healthy connection.

// replyGrace allows for replies that leave a server together, and arrive in any order.
const replyGrace = 250 * time.Millisecond

var errDeadConn = errors.New("connection lost: it is silent, although the server answers on a new one")

// SilentSince reports whether no data has arrived since t.
func (c *Conn) SilentSince(t time.Time) bool {
	return time.Duration(c.lastRead.Load()) < t.Sub(c.opened)
}

// FailIfDead ends c if it stays silent while its server starts another session.
func (c *Conn) FailIfDead(sent time.Time) {
	ctx, cancel := context.WithTimeout(c.ctx, c.dialer.Timeout)
	defer cancel()
	defer context.AfterFunc(c.dialer.Tasks.Context(), cancel)()
	trial, err := c.dialer.dial(ctx, c.server, session{})
	if err != nil {
		return
	}
	defer trial.Fail(zk.ErrClosing)
	defer trial.Close()
	backoff.Sleep(c.ctx, replyGrace)
	if c.SilentSince(sent) {
		c.Fail(errDeadConn)
	}
}
