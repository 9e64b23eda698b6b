package postgresstore

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

var errSkipped = errors.New("a host was skipped, because it was silent before")

// silentHosts has the addresses at which connecting has timed out before another was tried.
// Each new connection would otherwise wait for them again, for longer than a request lasts.
// The pool forgets them when the others fail too.
type silentHosts struct{ addrs sync.Map }

// skip changes the settings of one connection, which dials its addresses in turn.
func (s *silentHosts) skip(c *pgconn.Config) {
	var last string
	var deadline time.Time
	dial := c.DialFunc
	c.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != last && !deadline.IsZero() && !time.Now().Before(deadline) {
			s.addrs.Store(last, true)
		}
		last = addr
		deadline, _ = ctx.Deadline()
		if _, silent := s.addrs.Load(addr); silent {
			return nil, errSkipped
		}
		return dial(ctx, network, addr)
	}
}
