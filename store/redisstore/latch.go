package redisstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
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
	keys := []string{s.keys.Lock(u.Name), s.keys.LatchRound(u.Name), s.keys.LatchOpened(u.Name), s.keys.LatchUpdate(u.Name, u.ID)}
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
		if err != nil {
			return 0, err
		}
		if reply.Text(0) == "late" { // as in acquireOn
			if reply.TakeTime(1); reply.Err() != nil {
				return 0, reply.Err()
			}
			if n.Clock.Update(reply.Time); retried {
				return 0, lateError(u.NotAfter, reply)
			}
			continue
		}
		l, ended, err := s.decodeLatch(u.Name, reply)
		s.unlistLatch(ctx, u.Name, ended)
		if u.Op == driver.SetLatch && l.Round == u.ID {
			s.addToIndex(ctx, s.keys.LatchIndex(), latchMember(u.Name, l.Round), -1)
		}
		return l.Count, err
	}
}

// Latch implements driver.Latcher.
func (s *Store) Latch(ctx context.Context, name string) (driver.Latch, error) {
	reply, err := s.read(ctx, s.latchCall(name))
	if err != nil {
		return driver.Latch{}, err
	}
	l, ended, err := s.decodeLatch(name, reply)
	s.unlistLatch(ctx, name, ended)
	l.Opened = err == nil && reply.Int(4) == 1
	return l, err
}

// WaitLatch implements driver.Latcher.
func (s *Store) WaitLatch(ctx context.Context, l driver.Latch) error {
	return s.waitForChange(ctx, s.keys.Lock(l.Name), s.latchChannel(l.Name), func() (bool, error) {
		now, err := s.Latch(ctx, l.Name)
		return (now.Count == 0) != (l.Count == 0) || now.Count != 0 && now.Round != l.Round, err
	})
}

// Latches implements driver.Latcher. It never scans the keyspace. It also removes the index
// entries of latches that another program has opened.
func (s *Store) Latches(ctx context.Context) ([]driver.Latch, error) {
	index := s.keys.LatchIndex()
	replies, err := s.readIndexed(ctx, index, func(member string) transport.Call { return s.latchCall(latchName(member)) })
	if err != nil {
		return nil, err
	}
	var latches []driver.Latch
	var stale []string
	for member, reply := range replies {
		switch l, _, err := s.decodeLatch(latchName(member), reply); {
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

func (s *Store) latchCall(name string) transport.Call {
	return transport.Call{Script: s.scripts.GetLatch, Keys: []string{s.keys.Lock(name), s.keys.LatchRound(name), s.keys.LatchOpened(name)}, Args: []any{""}}
}

func (s *Store) latchChannel(name string) string {
	return s.keys.LatchChannel(name, s.transport.IsCluster() || s.transport.HidesServers())
}

// decodeLatch decodes a reply of the scripts in lua/latch. ended is a round that the script
// has deleted, or 0.
func (s *Store) decodeLatch(name string, reply *script.Reply) (l driver.Latch, ended int64, err error) {
	if reply.Text(0) == "other" {
		return l, 0, s.notLatchError(name, reply.Text(1))
	}
	l = driver.Latch{Name: name, Count: reply.Int(1)}
	l.Round, _ = strconv.ParseInt(reply.Text(2), 10, 64) // a corrupt round is an unknown one
	ended, _ = strconv.ParseInt(reply.Text(3), 10, 64)
	return l, ended, reply.Err()
}

// latchMember returns a latch's entry in the index. It includes the round, so that a late
// removal cannot affect the next one.
func latchMember(name string, round int64) string { return strconv.FormatInt(round, 10) + " " + name }

func latchName(member string) string {
	_, name, _ := strings.Cut(member, " ")
	return name
}

func (s *Store) unlistLatch(ctx context.Context, name string, round int64) {
	if round != 0 {
		s.removeFromIndex(ctx, s.keys.LatchIndex(), latchMember(name, round))
	}
}
