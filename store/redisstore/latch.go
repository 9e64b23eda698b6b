package redisstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var _ driver.Latcher = (*Store)(nil)

// latchOps has the names of the operations in latch/update.lua.
var latchOps = map[driver.LatchOp]string{driver.SetLatch: "set", driver.CountDown: "down", driver.ClearLatch: "clear"}

// UpdateLatch implements driver.Latcher.
func (s *Store) UpdateLatch(ctx context.Context, u driver.LatchUpdate) (int64, error) {
	op, ok := latchOps[u.Op]
	if !ok {
		return 0, fmt.Errorf("%w: unknown latch operation %d", driver.ErrRefused, u.Op)
	}
	keys := append(s.latchKeys(u.Name), s.keys.LatchUpdate(u.Name, u.ID))
	n, err := s.transport.Route(ctx, keys[0], transport.NeedHandshake)
	if err != nil {
		return 0, err
	}
	if u.Op == driver.SetLatch {
		if err := s.checkEviction(ctx, n, keys[0]); err != nil {
			return 0, err
		}
	}
	for retried := false; ; retried = true {
		reply, err := s.transport.Run(ctx, transport.Call{Script: s.scripts.UpdateLatch, Keys: keys, Args: []any{
			n.Clock.Now(), notAfter(n, u.NotAfter), op, u.Count, u.ID, script.Millis(driver.LatchMemory), string(s.publishMode()), s.latchChannel(u.Name),
		}})
		if errors.Is(err, driver.ErrFull) && n.Shadows() { // Old stamps may be what fills the server.
			s.retainStamps(ctx, "")
		}
		if err != nil {
			return 0, err
		}
		if reply.Text(0) == "late" { // as in acquireOn
			now := reply.Int(1)
			if err := reply.Err(); err != nil {
				return 0, err
			}
			if n.Clock.Update(now); retried {
				return 0, lateError(u.NotAfter, now)
			}
			continue
		}
		l, err := s.settleLatch(ctx, u.Name, reply)
		if u.Op == driver.SetLatch && l.Round == u.ID {
			s.addToIndex(ctx, s.keys.LatchIndex(), latchMember(u.Name, l.Round), -1)
		}
		return l.Count, err
	}
}

// Latch implements driver.Latcher.
func (s *Store) Latch(ctx context.Context, name string) (driver.Latch, error) {
	return s.readLatch(ctx, name, "")
}

// readLatch runs latch/get.lua with the given argument.
func (s *Store) readLatch(ctx context.Context, name, purpose string) (driver.Latch, error) {
	reply, err := s.read(ctx, s.latchCall(name, purpose))
	if err != nil {
		return driver.Latch{}, err
	}
	l, err := s.settleLatch(ctx, name, reply)
	if err != nil {
		return l, err
	}
	l.Opened = reply.Int(5) == 1
	l.Unset = l.Count == 0 && !l.Opened && s.options.Peers == NoPeers
	stamps := strings.Fields(reply.Text(7))
	for i, text := range stamps[:min(len(stamps), len(l.Stamps))] {
		l.Stamps[i], _ = strconv.ParseInt(text, 10, 64) // a corrupt stamp is an unknown one
	}
	if reply.Int(6) == 1 {
		l.Stamp = l.Stamps[0]
	}
	return l, reply.Err()
}

// WaitLatch implements driver.Latcher.
func (s *Store) WaitLatch(ctx context.Context, l driver.Latch) error {
	return s.waitForChange(ctx, s.keys.Lock(l.Name), s.latchChannel(l.Name), func() (bool, error) {
		now, err := s.readLatch(ctx, l.Name, "wait")
		return (now.Count == 0) != (l.Count == 0) || now.Count != 0 && (now.Round != l.Round || now.Stamp != l.Stamp), err
	})
}

// Latches implements driver.Latcher. It never scans the keyspace. It also removes the index
// entries of latches that another program has opened.
func (s *Store) Latches(ctx context.Context) ([]driver.Latch, error) {
	index := s.keys.LatchIndex()
	replies, err := s.readIndexed(ctx, index, func(member string) transport.Call { return s.latchCall(latchName(member), "") })
	if err != nil {
		return nil, err
	}
	var latches []driver.Latch
	var stale []string
	for member, reply := range replies {
		l, err := s.decodeLatch(latchName(member), reply)
		if err == nil && reply.Int(4) == 1 {
			s.retainStamps(ctx, l.Name)
		}
		switch {
		case err != nil && !errors.Is(err, driver.ErrKind):
			return nil, err
		case l.Count > 0 && member == latchMember(l.Name, l.Round):
			latches = append(latches, l)
		default:
			stale = append(stale, member)
		}
	}
	s.removeFromIndex(ctx, index, stale...)
	slices.SortFunc(latches, func(a, b driver.Latch) int { return cmp.Compare(a.Name, b.Name) })
	return latches, nil
}

func (s *Store) latchKeys(name string) []string {
	return []string{s.keys.Lock(name), s.keys.LatchRound(name), s.keys.LatchOpened(name), s.keys.LatchStamps(name)}
}

func (s *Store) latchCall(name, purpose string) transport.Call {
	return transport.Call{Script: s.scripts.GetLatch, Keys: s.latchKeys(name), Args: []any{purpose}}
}

func (s *Store) latchChannel(name string) string {
	return s.keys.LatchChannel(name, s.transport.IsCluster() || s.transport.HidesServers())
}

// decodeLatch decodes a reply of the scripts in lua/latch.
func (s *Store) decodeLatch(name string, reply *script.Reply) (l driver.Latch, err error) {
	if reply.Text(0) == "other" {
		return l, s.notLatchError(name, reply.Text(1))
	}
	l = driver.Latch{Name: name, Count: reply.Int(1)}
	l.Round, _ = strconv.ParseInt(reply.Text(2), 10, 64) // a corrupt round is an unknown one
	return l, reply.Err()
}

// settleLatch is like decodeLatch, and also updates the indexes, which the script cannot reach.
func (s *Store) settleLatch(ctx context.Context, name string, reply *script.Reply) (driver.Latch, error) {
	l, err := s.decodeLatch(name, reply)
	if err != nil {
		return l, err
	}
	if reply.Int(4) == 1 {
		s.retainStamps(ctx, name)
	}
	if ended, _ := strconv.ParseInt(reply.Text(3), 10, 64); ended != 0 {
		s.removeFromIndex(ctx, s.keys.LatchIndex(), latchMember(name, ended))
	}
	return l, reply.Err()
}

// stampsTTL is the same as in latch/stamps.lua.
const stampsTTL = time.Hour

// retainStamps lists stamps that were stored without a TTL, and lets some old ones expire.
func (s *Store) retainStamps(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	index, key := s.keys.StampsIndex(), s.keys.LatchStamps(name)
	expire := func(key string) {
		_, _ = s.transport.Do(ctx, func(ctx context.Context) (any, error) { return s.rdb.PExpire(ctx, key, stampsTTL).Result() })
	}
	var unlisted *script.Reply
	n, err := s.transport.Route(ctx, index, transport.NeedClock)
	if err == nil {
		unlisted, err = s.transport.Run(ctx, transport.Call{Script: script.RetainStamps, Keys: []string{index}, Args: []any{key, n.Clock.Now()}})
	}
	if err != nil { // The key would stay forever.
		expire(key)
		return
	}
	for i := range unlisted.Len() {
		expire(unlisted.Text(i))
	}
}

// latchMember returns a latch's entry in the index. It includes the round, so that a late
// removal cannot affect the next one.
func latchMember(name string, round int64) string { return strconv.FormatInt(round, 10) + " " + name }

func latchName(member string) string {
	_, name, _ := strings.Cut(member, " ")
	return name
}
