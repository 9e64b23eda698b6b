package redisstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// kindHint returns what to do about the lack of read-write locks, or "" if the store has them.
func (s *Store) kindHint() string {
	switch {
	case s.source == rediserr.FromQuorumURL:
		return "use one server, Sentinel or a cluster"
	case s.options.Layout != HashLayout:
		return "use " + optLayout.setting(s.source, HashLayout)
	}
	return ""
}

// checkKind returns an error unless k is a kind of read-write lock that the store has.
func (s *Store) checkKind(k driver.Kind) error {
	if k != driver.Read && k != driver.Write {
		return fmt.Errorf("%w: the Redis store has no locks of kind %s", driver.ErrRefused, k)
	}
	if hint := s.kindHint(); hint != "" {
		return fmt.Errorf("%w: this Redis store has no read-write locks; %s", driver.ErrRefused, hint)
	}
	return nil
}

// isReadWrite reports whether h needs the scripts of read-write locks. The string layout has
// none, and those of the mutex find that there is no such hold.
func (s *Store) isReadWrite(h driver.Hold) bool {
	return (h.Kind == driver.Read || h.Kind == driver.Write) && s.options.Layout == HashLayout
}

// acquireCode returns the code of an acquire of a read-write lock in batch.lua.
func acquireCode(k driver.Kind) string {
	if k == driver.Read {
		return "R"
	}
	return "W"
}

// rwLockKind returns the mode of a read-write lock for a content code, or 0, and whether
// Redisson may hold it. Scripts use these codes for keys that do not hold a mutex; see
// lua/lib/hash.lua in package script.
func rwLockKind(content string) (kind driver.Kind, redisson bool) {
	switch mode, own := strings.CutPrefix(content, "own-"); mode {
	case "read":
		return driver.Read, !own
	case "write":
		return driver.Write, !own
	}
	return 0, false
}

func timeoutKeyError(pattern string) error {
	return fmt.Errorf("%w: Redisson holds the lock for reading, and joining its readers needs the keys %q; allow them in the user's ACL", driver.ErrRefused, pattern)
}

// Downgrade implements driver.Downgrader.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	if err := s.checkKind(h.Kind); err != nil {
		return err
	}
	keys := s.keys.All(h.Name)
	n, err := s.transport.Route(ctx, keys.Lock, transport.NeedClock)
	if err != nil {
		return err
	}
	reply, err := s.sendRelease(ctx, n, transport.Op{LockKeys: keys, ReadWrite: true, Code: "D", Owner: h.Owner, Publish: string(s.publishMode())})
	if err != nil {
		return err
	}
	switch reply.Text(0) {
	case "ok":
		return nil
	case "gone":
		return driver.ErrGone
	case "revoked":
		return driver.ErrRevoked
	}
	return reply.Unexpected()
}

// readRWLocks reads the holds of read-write locks on n in one round trip. It returns those
// that it could read, by lock and then by token, and the first error.
func (s *Store) readRWLocks(ctx context.Context, n *transport.Node, names []string) (all []driver.Holding, failure error) {
	calls := make([]transport.Call, len(names))
	for i, name := range names {
		calls[i] = transport.Call{Script: s.scripts.InspectRW, Keys: []string{s.keys.Lock(name), s.keys.Stem(name)}, Args: []any{n.Clock.Now()}}
	}
	for i, result := range s.transport.RunPipeline(ctx, n, calls) {
		holdings, err := s.decodeRWHoldings(n, names[i], result.Value)
		all, failure = append(all, holdings...), cmp.Or(failure, result.Err, err)
	}
	return all, failure
}

// decodeRWHoldings decodes a reply of rw/inspect.lua.
func (s *Store) decodeRWHoldings(n *transport.Node, name string, value any) (holdings []driver.Holding, err error) {
	entries, _ := value.([]any) // otherwise the lock was released since its kind was read
	for _, entry := range entries {
		reply := script.NewReply(entry)
		h := driver.Holding{Name: name, Key: s.keys.Lock(name), Owner: reply.Text(0), Left: script.TTL(reply.Int(2)), Revoked: reply.Int(4) != 0}
		h.Kind, _ = rwLockKind(reply.Text(1))
		h.Token, _ = strconv.ParseInt(reply.Text(3), 10, 64)
		if err := reply.Err(); err != nil {
			return nil, err
		}
		if h.Foreign = h.Token == 0; !h.Foreign && s.options.Tokens == OwnTokens {
			h.Since = n.GrantTime(h.Token)
		}
		holdings = append(holdings, h)
	}
	slices.SortFunc(holdings, func(a, b driver.Holding) int {
		return cmp.Or(cmp.Compare(a.Token, b.Token), cmp.Compare(a.Owner, b.Owner), cmp.Compare(b.Kind, a.Kind))
	})
	return holdings, nil
}
