package redisstore

import (
	"context"
	"strconv"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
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
	reply, err := s.transport.Acquire(ctx, n, &transport.Op{
		LockKeys: keys, Code: strconv.Itoa(s.blockSize(r)), Owner: r.Owner, Millis: script.Millis(r.TTL),
		Publish: string(s.publishMode()), NotAfter: notAfter(n, r.NotAfter), Floor: r.Floor, Ticket: refillTicket,
	}, nil)
	if err != nil {
		return 0, 0, err
	}
	last, ok := reply.Field(0).(int64)
	switch {
	case reply.Importing: // see confirmGrant
		return 0, 0, storeutil.Temporary("the lock's slot is moving")
	case !ok && reply.Text(0) == "gone":
		return 0, 0, driver.ErrGone
	case !ok && reply.Text(0) == "corrupt":
		return 0, 0, s.corruptCounterError(r.Name, &reply)
	case !ok:
		return 0, 0, reply.Unexpected()
	}
	s.registry.Refilled(r.Owner, last)
	return s.firstToken(r, last), last, nil
}
