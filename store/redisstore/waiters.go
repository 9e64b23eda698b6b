package redisstore

import (
	"cmp"
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Tickets implements driver.Store. Other libraries leave nothing to list.
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	n, err := s.transport.Route(ctx, s.keys.Lock(name), transport.NeedHandshake)
	if err != nil {
		return nil, err
	}
	byName, err := s.readWaiters(ctx, n, []string{name})
	tickets := byName[name]
	if len(tickets) == 0 {
		return nil, err
	}
	tickets = tickets[:min(len(tickets), driver.MaxTickets)]
	owners := make([]string, len(tickets))
	for i, t := range tickets {
		owners[i] = t.Owner
	}
	// The records are optional, as in Inspect.
	if records, err := s.registry.ReadOwners(ctx, owners); err == nil {
		for i := range tickets {
			tickets[i].Client = records.Client(tickets[i].Owner)
		}
	}
	return tickets, nil
}

// readWaiters returns the tickets and then the notes of each lock on n, in one round trip.
func (s *Store) readWaiters(ctx context.Context, n *transport.Node, names []string) (map[string][]driver.Ticket, error) {
	replies, err := s.transport.Query(ctx, n, func(ctx context.Context, rdb dial.Client) ([]redis.Cmder, error) {
		pipe := rdb.Pipeline()
		for _, name := range names {
			pipe.ZRange(ctx, s.keys.Queue(name), 0, -1)
			pipe.ZRangeWithScores(ctx, s.keys.Waiters(name), 0, -1)
		}
		return pipe.Exec(ctx)
	})
	if err != nil {
		return nil, err
	}
	byName := make(map[string][]driver.Ticket, len(names))
	for i, name := range names {
		byName[name] = decodeWaiters(n, replies[2*i].(*redis.StringSliceCmd).Val(), replies[2*i+1].(*redis.ZSliceCmd).Val())
	}
	return byName, nil
}

func decodeWaiters(n *transport.Node, members []string, notes []redis.Z) (waiters []driver.Ticket) {
	hasTicket := make(map[string]bool)
	for _, member := range members {
		if t, ok := queue.ParseTicket(member, &n.Clock); ok {
			waiters, hasTicket[t.Owner] = append(waiters, t), true
		}
	}
	queued := len(waiters)
	for _, z := range notes {
		member, _ := z.Member.(string)
		if t, ok := queue.ParseNote(member, int64(z.Score), &n.Clock); ok && !hasTicket[t.Owner] {
			waiters = append(waiters, t)
		}
	}
	slices.SortStableFunc(waiters[queued:], func(a, b driver.Ticket) int { return a.Since.Compare(b.Since) })
	return waiters
}

// countWaiters sets Waiters in holdings on n, which are grouped by name. To the waiters that can
// be listed, it adds the clients that have only subscribed, as Redisson does.
func (s *Store) countWaiters(ctx context.Context, n *transport.Node, holdings []driver.Holding) {
	var names, channels []string
	foreign := make(map[string]bool)
	for i, h := range holdings {
		foreign[h.Name] = foreign[h.Name] || h.Foreign
		if i == 0 || h.Name != holdings[i-1].Name {
			names = append(names, h.Name)
			channels = append(channels, s.keys.Channel(h.Name), s.keys.Queue(h.Name), s.keys.RWChannel(h.Name))
		}
	}
	listed, listErr := s.readWaiters(ctx, n, names)
	subscribers, countErr := s.countSubscribers(ctx, n, channels)
	counts, pending := make(map[string]int, len(names)), make(map[string]bool)
	for i, name := range names {
		all, queued, readWrite := subscribers[channels[3*i]], subscribers[channels[3*i+1]], subscribers[channels[3*i+2]]
		// On the channel of Redisson's read-write lock, its clients cannot be told from ours.
		if cmp.Or(listErr, countErr) != nil || readWrite > 0 || s.hidesPeers(foreign[name]) {
			counts[name] = -1
			continue
		}
		// A subscription outlasts its wait, and a waiter without a ticket is listed only after a second.
		if queued > 0 && len(listed[name]) == 0 {
			counts[name], pending[name] = -1, true
			continue
		}
		counts[name] = len(listed[name]) + max(all-max(queued, countClients(listed[name])), 0)
	}
	for i, h := range holdings {
		holdings[i].Waiters, holdings[i].WaitersPending = counts[h.Name], pending[h.Name]
	}
}

// hidesPeers reports whether another library uses a lock, and can wait for it without a trace
// on its server. The signs of such a library are a foreign hold and Options.Peers.
func (s *Store) hidesPeers(foreignHold bool) bool {
	if s.peersMayPoll() {
		return foreignHold || s.options.Peers != AnyPeers
	}
	return foreignHold && s.transport.IsCluster() && !s.publishMode().UsesSharded()
}

func countClients(waiters []driver.Ticket) int {
	clients := make(map[string]bool)
	for _, w := range waiters {
		clients[keyspace.ClientID(w.Owner)] = true
	}
	return len(clients)
}

// countSubscribers returns the number of subscribers per channel. It fails only if the server
// refuses each way to count them.
func (s *Store) countSubscribers(ctx context.Context, n *transport.Node, channels []string) (counts map[string]int, err error) {
	counts = make(map[string]int, len(channels))
	count := func(numSub func(dial.Client, context.Context, ...string) *redis.MapStringIntCmd) {
		var found map[string]int64
		found, err = s.transport.Query(ctx, n, func(ctx context.Context, rdb dial.Client) (map[string]int64, error) {
			return numSub(rdb, ctx, channels...).Result()
		})
		for c, n := range found {
			counts[c] += int(n)
		}
	}
	mode := s.publishMode()
	if mode.UsesGlobal() {
		count(dial.Client.PubSubNumSub)
	}
	if mode.UsesSharded() {
		count(dial.Client.PubSubShardNumSub)
	}
	if len(counts) > 0 {
		return counts, nil
	}
	return nil, err
}
