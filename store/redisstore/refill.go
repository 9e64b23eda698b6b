package redisstore

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// refillTicket turns an acquire of batch.lua into a refill.
const refillTicket = "+"

// Refill implements driver.Refiller.
func (s *Store) Refill(ctx context.Context, r driver.Request) (first, last int64, err error) {
	keys := s.keys.All(r.Name)
	n, err := s.transport.Route(ctx, keys.Lock, transport.NeedHandshake)
	if err != nil {
		return 0, 0, err
	}
	op := s.acquireOp(n, keys, r, n.KnownLife())
	op.Ticket = refillTicket
	reply, err := s.transport.Acquire(ctx, n, &op, nil)
	if err != nil {
		return 0, 0, err
	}
	last, ok := reply.Field(0).(int64)
	switch {
	case reply.Importing: // see confirmGrant
		return 0, 0, storeutil.Temporary("the lock's slot is moving")
	case !ok && reply.Text(0) == "life":
		return 0, 0, storeutil.Temporary("the server may have lost data")
	case !ok && reply.Text(0) == "gone":
		return 0, 0, driver.ErrGone
	case !ok && reply.Text(0) == "corrupt":
		return 0, 0, s.corruptCounterError(r.Name, &reply)
	case !ok:
		return 0, 0, reply.Unexpected()
	}
	s.registry.Refilled(r.Owner, last)
	s.keeper.Refilled(r.Owner, last)
	return s.firstToken(r, last), last, nil
}
