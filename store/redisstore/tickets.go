package redisstore

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// maxQueueMembers limits the reply of Tickets. It leaves room for expired tickets, which
// stay until they reach the front.
const maxQueueMembers = 10 * driver.MaxTickets

// Tickets implements driver.QueueInspector. The times of arrival are not stored. Other
// libraries and older clients take no tickets.
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	n, err := s.transport.Route(ctx, s.keys.Lock(name), transport.NeedHandshake)
	if err != nil {
		return nil, err
	}
	members, err := s.transport.Query(ctx, n, func(ctx context.Context, rdb dial.Client) (any, error) {
		return rdb.ZRange(ctx, s.keys.Queue(name), 0, maxQueueMembers-1).Result()
	})
	if err != nil {
		return nil, err
	}
	var tickets []driver.Ticket
	var owners []string
	now := n.Clock.Now()
	for _, member := range members.([]string) {
		if t, ok := queue.ParseTicket(member, now); ok && len(tickets) < driver.MaxTickets {
			tickets, owners = append(tickets, t), append(owners, t.Owner)
		}
	}
	if len(tickets) == 0 {
		return nil, nil
	}
	// The records are optional, as in Inspect.
	if records, err := s.registry.ReadOwners(ctx, owners); err == nil {
		for i := range tickets {
			tickets[i].Client = records.Client(tickets[i].Owner)
		}
	}
	return tickets, nil
}
