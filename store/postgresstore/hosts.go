package postgresstore

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
)

var errSkipped = errors.New("a host was skipped, because it has failed before")

// failedHosts has the addresses at which connecting has failed before another was tried. A new connection
// would otherwise wait for a silent one again, for longer than a request lasts, or return to an old
// primary. The pool forgets them when the others fail too.
type failedHosts struct {
	addrs sync.Map
	only  atomic.Pointer[string] // if set, all other addresses count as failed
}

func (h *failedHosts) forget() {
	h.addrs.Clear()
	h.only.Store(nil)
}

// skip changes the settings of one connection, which dials its addresses in turn.
func (h *failedHosts) skip(c *pgconn.Config) {
	var last string
	dial := c.DialFunc
	c.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if ctx.Value(askingKey{}) != nil {
			return dial(ctx, network, addr)
		}
		if addr != last && last != "" {
			h.addrs.Store(last, true)
		}
		_, failed := h.addrs.Load(addr)
		if only := h.only.Load(); only != nil {
			failed = addr != *only
		}
		if last = addr; failed {
			return nil, errSkipped
		}
		return dial(ctx, network, addr)
	}
}
