package redisstore

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strconv"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Inspect implements driver.Store. With an empty name, it is like List, but fails if
// any server does. Locks of other libraries can be inspected only by name.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		list, err := s.List(ctx, math.MaxInt64)
		if len(list.Failures) > 0 {
			return nil, list.Failures[0]
		}
		return list.Holdings, err
	}
	n, err := s.transport.Route(ctx, s.keys.Lock(name), transport.NeedAddress)
	if err != nil {
		return nil, err
	}
	holdings, err := s.readLocks(ctx, n, []string{name}, true)
	// In the string layout, a count looks like another library's lock without a TTL.
	mayBeLatch := errors.Is(err, driver.ErrKind) || len(holdings) == 1 && holdings[0].Foreign && holdings[0].Left < 0
	if mayBeLatch {
		if own, err := s.isOwnLatch(ctx, name); own || err != nil {
			return nil, err
		}
	}
	if err != nil || len(holdings) == 0 {
		return nil, err
	}
	// The records are optional: the user may lack permission, or their node may be down.
	if records, err := s.registry.ReadOwners(ctx, owners(holdings)); err == nil {
		records.Annotate(holdings)
	}
	return holdings, nil
}

// isOwnLatch reports whether Holdfast has set a latch of that name. Any other number may be
// the application's data. It fails only if the server does not reply.
func (s *Store) isOwnLatch(ctx context.Context, name string) (bool, error) {
	l, err := s.Latch(ctx, name)
	if errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrUnavailable) {
		return false, err
	}
	return err == nil && l.Round != 0, nil
}

func owners(holdings []driver.Holding) []string {
	ids := make([]string, len(holdings))
	for i, h := range holdings {
		ids[i] = h.Owner
	}
	return ids
}

// readLocks reads locks on n in one round trip, and another if some can have several holds.
// It then counts their waiters. It returns the holds that it could read, and the first
// error. A key that does not contain a lock is an error if strict is set, and is skipped
// otherwise.
//
// Each lock gets its own call, because one address may hide several shards.
func (s *Store) readLocks(ctx context.Context, n *transport.Node, names []string, strict bool) (holdings []driver.Holding, failure error) {
	if err := s.transport.Prepare(ctx, n, s.keys.Lock(names[0]), transport.NeedHandshake); err != nil {
		return nil, err
	}
	calls := make([]transport.Call, len(names))
	for i, name := range names {
		keys := []string{s.keys.Lock(name), s.keys.Counter(name)}
		calls[i] = transport.Call{Script: s.scripts.Inspect, Keys: keys, Args: []any{n.Clock.Now(), n.ShadowSetting()}}
	}
	var shared []driver.Holding
	for i, result := range s.transport.RunPipeline(ctx, n, calls) {
		reply := script.NewReply(result.Value)
		now, entry := reply.Int(0), reply.Field(1)
		if err := cmp.Or(result.Err, reply.Err()); err != nil {
			failure = cmp.Or(failure, err)
			continue
		}
		if i == len(calls)-1 { // the earlier times are out of date
			n.Clock.Update(now)
		}
		h, err := s.decodeHolding(n, names[i], entry)
		switch {
		case h != nil && h.Kind == driver.Mutex:
			holdings = append(holdings, *h)
		case h != nil:
			shared = append(shared, *h)
		case strict:
			failure = cmp.Or(failure, err)
		}
	}
	if len(shared) > 0 {
		more, err := s.readShared(ctx, n, shared)
		holdings, failure = append(holdings, more...), cmp.Or(failure, err)
	}
	if len(holdings) > 0 {
		s.countWaiters(ctx, n, holdings)
	}
	return holdings, failure
}

// readShared reads the holds of read-write locks and semaphores on n in one round trip. locks
// has their names and kinds. It returns the holds that it could read, by lock and then by token,
// and the first error.
func (s *Store) readShared(ctx context.Context, n *transport.Node, locks []driver.Holding) (all []driver.Holding, failure error) {
	calls := make([]transport.Call, len(locks))
	for i, l := range locks {
		calls[i] = transport.Call{Script: s.sharedScripts(l.Kind).Inspect, Keys: []string{l.Key, s.keys.Stem(l.Name)}, Args: []any{n.Clock.Now(), n.ShadowSetting()}}
	}
	for i, result := range s.transport.RunPipeline(ctx, n, calls) {
		holdings, err := s.decodeShared(n, locks[i].Name, result.Value)
		all, failure = append(all, holdings...), cmp.Or(failure, result.Err, err)
	}
	return all, failure
}

// decodeShared decodes a reply of rw/inspect.lua or sem/inspect.lua.
func (s *Store) decodeShared(n *transport.Node, name string, value any) (holdings []driver.Holding, err error) {
	entries, _ := value.([]any) // otherwise the lock was released since its kind was read
	for _, entry := range entries {
		reply := script.NewReply(entry)
		h := driver.Holding{
			Name: name, Key: s.keys.Lock(name), Owner: reply.Text(0), Left: script.TTL(reply.Int(2)), Revoked: reply.Int(4) != 0,
			Permits: int(reply.OptionalInt(5)), Capacity: int(reply.OptionalInt(6)),
		}
		h.Kind, _ = contentKind(reply.Text(1))
		h.Token, _ = strconv.ParseInt(reply.Text(3), 10, 64)
		if err := reply.Err(); err != nil {
			return nil, err
		}
		if h.Foreign = h.Token == 0 && keyspace.ClientID(h.Owner) == ""; !h.Foreign && s.options.Tokens == OwnTokens {
			h.Since = n.GrantTime(h.Token)
		}
		holdings = append(holdings, h)
	}
	slices.SortFunc(holdings, func(a, b driver.Holding) int {
		return cmp.Or(cmp.Compare(a.Token, b.Token), cmp.Compare(a.Owner, b.Owner), cmp.Compare(b.Kind, a.Kind))
	})
	return holdings, nil
}

// decodeHolding decodes the entry in a reply of inspect.lua. It returns nil for a free
// lock, and only the name and kind for a read-write lock or a semaphore.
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
		if h.Kind, _ = contentKind(content); h.Kind == 0 {
			return nil, s.wrongKindError(name, content)
		}
		return h, nil
	}
	v := keyspace.ParseLockValue(stored)
	h.Kind, h.Owner, h.Resting, h.Revoked = driver.Mutex, v.Owner, v.Resting, v.Revoked
	if h.Foreign = keyspace.ClientID(v.Owner) == ""; h.Foreign {
		h.Unrecognized = !keyspace.IsOwnerID(v.Owner, pttl >= 0)
		return h, nil
	}
	h.Token, _ = strconv.ParseInt(counter, 10, 64)
	if s.options.Tokens == OwnTokens {
		h.Since = n.GrantTime(h.Token)
	}
	return h, nil
}
