package redisstore

import (
	"context"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Inspect implements driver.Inspector. It never scans the keyspace. With an empty name,
// it returns this client's locks and those in the client registry, where a lock appears
// shortly after it is acquired. Locks of other libraries can be inspected only by name.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		return s.inspectAll(ctx)
	}
	holdings, err := s.readLocks(ctx, []string{name}, true)
	if err != nil || len(holdings) == 0 {
		return nil, err
	}
	// The records are optional: the user may lack permission, or their node may be down.
	if records, err := s.registry.ReadOwners(ctx, holdings); err == nil {
		records.Annotate(holdings)
	}
	return holdings, nil
}

func (s *Store) inspectAll(ctx context.Context) ([]driver.Holding, error) {
	records, err := s.registry.ReadAll(ctx)
	if err != nil {
		return nil, err
	}
	names := append(s.registry.Names(), records.Names()...)
	slices.Sort(names)
	holdings, err := s.readLocks(ctx, slices.Compact(names), false)
	records.Annotate(holdings)
	return holdings, err
}

// readLocks returns the holds on the named locks. A key that does not contain a lock is
// an error if strict is set, and is skipped otherwise.
func (s *Store) readLocks(ctx context.Context, names []string, strict bool) ([]driver.Holding, error) {
	keys := make([]string, len(names))
	for i, name := range names {
		keys[i] = s.keys.Lock(name)
	}
	byNode, err := s.transport.Partition(ctx, keys)
	if err != nil {
		return nil, err
	}
	found := make([]*driver.Holding, len(names)) // nil for a free lock
	for n, groups := range byNode {
		if err := s.transport.Prepare(ctx, n, transport.NeedHandshake); err != nil {
			return nil, err
		}
		for _, pipeline := range transport.Pipelines(groups) {
			if err := s.readLocksOn(ctx, n, pipeline, names, found, strict); err != nil {
				return nil, err
			}
		}
	}
	var holdings []driver.Holding
	for _, h := range found {
		if h != nil {
			holdings = append(holdings, *h)
		}
	}
	return holdings, nil
}

// readLocksOn fills in found for the given groups of indexes. It reads the locks in one
// round trip and then counts their waiters.
func (s *Store) readLocksOn(ctx context.Context, n *transport.Node, groups [][]int, names []string, found []*driver.Holding, strict bool) error {
	calls := make([]transport.Call, len(groups))
	var channels []string
	for g, indexes := range groups {
		now := n.Clock.Now()
		var keys []string
		for _, i := range indexes {
			keys = append(keys, s.keys.Lock(names[i]), s.keys.Counter(names[i]))
			channels = append(channels, s.keys.Channel(names[i]))
		}
		calls[g] = transport.Call{Script: s.scripts.Inspect, Keys: keys, Args: []any{now}}
	}
	results := s.transport.RunPipeline(ctx, n, calls)
	counts := s.countWaiters(ctx, n, channels)
	for g, indexes := range groups {
		if results[g].Err != nil {
			return results[g].Err
		}
		reply := script.NewReply(results[g].Value)
		n.Clock.Update(reply.Int(0))
		for j, i := range indexes {
			h, err := s.decodeHolding(n, names[i], reply.Field(j+1))
			if err != nil && strict {
				return err
			}
			if err == nil && h != nil {
				h.Waiters = counts[s.keys.Channel(names[i])]
				found[i] = h
			}
		}
		if err := reply.Err(); err != nil {
			return err
		}
	}
	return nil
}

// countWaiters returns the number of subscribers per channel. The count is -1 if the
// server refuses the command or if peers may wait without subscribing.
func (s *Store) countWaiters(ctx context.Context, n *transport.Node, channels []string) map[string]int {
	counts := make(map[string]int, len(channels))
	for _, c := range channels {
		counts[c] = -1
	}
	count := func(numSub func(redis.UniversalClient, context.Context, ...string) *redis.MapStringIntCmd) {
		value, err := s.transport.Query(ctx, n, func(ctx context.Context, rdb redis.UniversalClient) (any, error) {
			return numSub(rdb, ctx, channels...).Result()
		})
		if err != nil || s.peersMayPoll() {
			return
		}
		for c, n := range value.(map[string]int64) {
			counts[c] = max(counts[c], int(n))
		}
	}
	mode := s.publishMode()
	if mode.UsesGlobal() {
		count(redis.UniversalClient.PubSubNumSub)
	}
	if mode.UsesSharded() {
		count(redis.UniversalClient.PubSubShardNumSub)
	}
	return counts
}

// decodeHolding decodes one lock in the reply of inspect.lua. It returns nil for a free
// lock.
func (s *Store) decodeHolding(n *transport.Node, name string, field any) (*driver.Holding, error) {
	if field == int64(0) {
		return nil, nil
	}
	reply := script.NewReply(field)
	stored, pttl, counter, content := reply.Text(0), reply.Int(1), reply.Text(2), reply.Text(3)
	if err := reply.Err(); err != nil {
		return nil, err
	}
	h := &driver.Holding{Name: name, Key: s.keys.Lock(name), Left: script.TTL(pttl)}
	if content != "" {
		if h.Kind = rwLockKind(content); h.Kind == 0 {
			return nil, s.wrongKindError(name, content)
		}
		h.Owner, h.Foreign = stored, true
		return h, nil
	}
	v := keyspace.ParseLockValue(stored)
	h.Kind, h.Owner, h.Resting, h.Revoked = driver.Mutex, v.Owner, v.Resting, v.Revoked
	if h.Foreign = keyspace.ClientID(v.Owner) == ""; h.Foreign {
		return h, nil
	}
	h.Token, _ = strconv.ParseInt(counter, 10, 64)
	if s.options.Tokens == OwnTokens {
		h.Since = n.GrantTime(h.Token)
	}
	return h, nil
}
