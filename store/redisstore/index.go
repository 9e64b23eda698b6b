package redisstore

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// An index lists the names of values or of latches, so that they can be found without a scan.
// In a cluster it is in another slot than they are, so it takes a request of its own. Like the
// client registry, it serves inspection only, and a failure to update it is ignored.

const (
	// indexMargin is how long an entry outlasts what it lists.
	indexMargin = time.Minute
	// indexForever is the TTL of an entry for a key without one.
	indexForever = 5 * 365 * 24 * time.Hour
)

// addToIndex lists a member whose key has the given TTL, or none if ttl is negative.
func (s *Store) addToIndex(ctx context.Context, index, member string, ttl time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	if ttl < 0 {
		ttl = indexForever
	}
	if n, err := s.transport.Route(ctx, index, transport.NeedClock); err == nil {
		args := []any{member, script.Millis(ttl + indexMargin), n.Clock.Now()}
		_, _ = s.transport.RunShared(ctx, transport.Call{Script: script.Index, Keys: []string{index}, Args: args})
	}
}

// removeFromIndex removes members. Those that it does not reach are left to a later listing.
func (s *Store) removeFromIndex(ctx context.Context, index string, members ...string) {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	for chunk := range slices.Chunk(members, transport.MaxKeys) {
		_, _ = s.transport.Do(ctx, func(ctx context.Context) (any, error) { return s.rdb.ZRem(ctx, index, chunk).Result() })
	}
}

// readIndexed runs a call for each member of an index, and returns the replies by member.
func (s *Store) readIndexed(ctx context.Context, index string, call func(member string) transport.Call) (map[string]*script.Reply, error) {
	_, members, err := s.transport.Members(ctx, index)
	if err != nil {
		return nil, err
	}
	byNode, err := s.divideByNode(ctx, members, func(member string) string { return call(member).Keys[0] }, transport.NeedHandshake)
	if err != nil {
		return nil, err
	}
	replies := make(map[string]*script.Reply)
	for n, members := range byNode {
		for chunk := range slices.Chunk(members, transport.MaxKeys) {
			calls := make([]transport.Call, len(chunk))
			for i, member := range chunk {
				calls[i] = call(member)
			}
			for i, result := range s.transport.RunPipeline(ctx, n, calls) {
				if result.Err != nil {
					return nil, result.Err
				}
				replies[chunk[i]] = script.NewReply(result.Value)
			}
		}
	}
	return replies, nil
}

// read runs a script that reads a value or a latch.
func (s *Store) read(ctx context.Context, c transport.Call) (*script.Reply, error) {
	if _, err := s.transport.Route(ctx, c.Keys[0], transport.NeedHandshake); err != nil {
		return nil, err
	}
	return s.transport.Run(ctx, c)
}
