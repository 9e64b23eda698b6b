package transport

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A sendCounter is a script argument that counts how often go-redis writes it.
// A user's client may silently retry a request. The reply then belongs to the last copy,
// while earlier copies may have run or may still arrive. A nil counter counts nothing.
type sendCounter struct {
	value any
	n     atomic.Int32
}

// MarshalBinary is called by go-redis each time it writes the argument.
func (c *sendCounter) MarshalBinary() ([]byte, error) {
	c.n.Add(1)
	if text, ok := c.value.(string); ok {
		return []byte(text), nil
	}
	return fmt.Append(nil, c.value), nil
}

func (c *sendCounter) count() int32 {
	if c == nil {
		return 0
	}
	return c.n.Load()
}

// undo subtracts a copy that is known not to have run.
func (c *sendCounter) undo() { c.add(-1) }

func (c *sendCounter) add(copies int32) {
	if c != nil {
		c.n.Add(copies)
	}
}

// countSends gives c a counter if it has none and may be sent again.
func (t *Transport) countSends(c *Call) {
	if c.sends == nil && (t.uncheckedPool || t.cluster != nil) {
		c.sends = &sendCounter{value: indirect(c.Args[0])}
	}
}

// unknownIfSent turns ErrUnavailable, which promises that nothing was sent, into
// ErrUnknown if an earlier copy of the request was sent.
func unknownIfSent(err error, sends int32) error {
	if sends > 0 && errors.Is(err, driver.ErrUnavailable) {
		return fmt.Errorf("%w: %v", driver.ErrUnknown, err)
	}
	return err
}

// onOpenConn calls send, and again if the server may have closed the connection while it was
// idle. go-redis does not check for that on Windows, or with TLS on a user's client. Its own
// retries may be off, or fewer than the closed connections.
//
// The first copy may have run, which a refusal of the second must not hide. If that fails too,
// onOpenConn therefore returns the first error, unless the request is to follow the master.
func (t *Transport) onOpenConn(ctx context.Context, n *Node, key string, send func() error) error {
	first := send()
	if first == nil || !t.uncheckedPool || !hosts.IsClosed(first) {
		return first
	}
	for resends := maxResends; resends > 0 && ctx.Err() == nil; resends = min(resends-1, n.pooledConns()) {
		n.stalePool.Store(true)
		t.purge(ctx, n, key)
		err := send()
		if err == nil || fromReplica(err) || rediserr.IsRedirect(err) || redis.HasErrorPrefix(err, "NOSCRIPT") {
			return err
		}
		if !hosts.IsClosed(err) {
			break
		}
	}
	return first
}
