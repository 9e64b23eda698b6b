package redisstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Propose implements driver.Proposer.
func (s *Store) Propose(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
	s.inQuorum.Store(true)
	if p.Token < 1 || p.Token >= script.TokenLimit {
		return driver.Grant{}, fmt.Errorf("%w: token %d is outside the range [1, %d)", driver.ErrRefused, p.Token, script.TokenLimit)
	}
	if p.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: a quorum has no locks of kind %s", driver.ErrRefused, p.Kind)
	}
	if reason := s.configUnfitReason(); reason != "" {
		return driver.Grant{}, fmt.Errorf("%w: %s", driver.ErrRefused, reason)
	}
	mode := ""
	if p.Repair {
		mode = "repair"
	} else if p.Claim.Window > 0 {
		mode = fmt.Sprintf("%d %d", p.Claim.Rank, script.Millis(p.Claim.Window))
	}
	p.Block = 1 // the quorum has chosen the token
	return s.acquire(ctx, p.Request, func(ctx context.Context, n *transport.Node, keys keyspace.LockKeys, r driver.Request) (script.Reply, error) {
		pinned := s.pinned.Load()
		if pinned != nil && n.Clock.RecentlyVerified() { // otherwise the server may have been a replica since
			reply, err := s.runPropose(ctx, n, keys, r, pinned.propose, p.Token, mode, pinned.run)
			if !errors.Is(err, transport.ErrMasterChanged) && !inQuarantine(reply, err) {
				return reply, err
			}
			s.pinned.CompareAndSwap(pinned, nil) // the run ID has changed, and nothing was written
		}
		reply, err := s.runPropose(ctx, n, keys, r, s.scripts.Propose, p.Token, mode, "")
		if inQuarantine(reply, err) {
			s.pinned.CompareAndSwap(pinned, nil)
		}
		return reply, err
	})
}

// runPropose runs propose.lua.
func (s *Store) runPropose(ctx context.Context, n *transport.Node, keys keyspace.LockKeys, r driver.Request, sc script.Script, token int64, mode, run string) (script.Reply, error) {
	reply, err := s.transport.Propose(ctx, n, sc, &transport.Proposal{
		NodeRecord: s.keys.NodeRecord(), GroupMarks: s.keys.GroupMarks(), Run: run,
		Lock: keys.Lock, Counter: keys.Counter, Owner: r.Owner, Mode: mode,
		Millis: script.Millis(r.TTL), NotAfter: notAfter(n, r.NotAfter), Token: token, Group: int64(keyspace.Group(r.Name)),
	}, s.registry.Piggyback(n, r.Name, r.TTL))
	if reply.Resent && inQuarantine(reply, err) { // an earlier copy may have been granted
		return script.Reply{}, errResent
	}
	return reply, err
}

// Withdraw implements driver.Proposer.
func (s *Store) Withdraw(ctx context.Context, name, client string, rank int64) error {
	_, err := s.transport.Run(ctx, transport.Call{Script: script.Withdraw, Keys: []string{s.keys.Claim(name)}, Args: []any{rank, client}})
	return err
}

func inQuarantine(reply script.Reply, err error) bool {
	return err == nil && reply.Field(0) == "quarantine"
}

// A pinnedPropose is the propose script, pinned to one run ID. A restart clears the
// script cache, so this copy does not need to read the run ID with INFO, which would
// take longer than the rest of the script.
type pinnedPropose struct {
	run     string
	propose script.Script
}

// pinPropose loads a pinned propose script into a voting server. conn must be the
// connection that returned standing. Servers before Redis 7 are skipped, because their
// scripts can survive a restart.
func (s *Store) pinPropose(ctx context.Context, conn dial.Commander, standing *script.Reply) {
	info := serverinfo.Parse(standing.Text(1))
	run, pinned := runID(info), s.pinned.Load()
	if run == "" || run != standing.Text(2) || pinned != nil && pinned.run == run || serverinfo.Older(info["redis_version"], "7.0") {
		return
	}
	pinned = &pinnedPropose{run, s.scripts.Propose.PinnedTo(run)}
	if conn.Eval(ctx, pinned.propose.Text(), []string{s.keys.NodeRecord()}).Err() == nil {
		s.pinned.Store(pinned)
	}
}

// Standing implements driver.Proposer. For a replica, it succeeds and sets Unfit.
func (s *Store) Standing(ctx context.Context) (driver.Standing, error) {
	n, err := s.transport.Route(ctx, s.keys.NodeRecord(), transport.NeedHandshake)
	if err != nil && !errors.Is(err, transport.ErrReplica) {
		return driver.Standing{}, err
	}
	now := n.Clock.Now()
	value, err := s.transport.Do(ctx, func(ctx context.Context) (any, error) {
		var res transport.Result
		dial.WithConn(ctx, n.Client(), func(conn dial.Commander, single bool) {
			res = transport.Call{Script: script.Standing, Keys: []string{s.keys.NodeRecord()}, Args: []any{now}}.Exec(ctx, conn)
			if single {
				s.pinPropose(ctx, conn, script.NewReply(res.Value))
			}
		})
		return res.Value, res.Err
	})
	if err != nil && strings.Contains(err.Error(), "not allowed from script") { // a proxy may reject the whole script
		return driver.Standing{}, infoRefusedError("not allowed from scripts")
	}
	if err != nil {
		return driver.Standing{}, err
	}
	reply := script.NewReply(value)
	n.Clock.Update(reply.Int(0))
	switch reply.Len() {
	case 2:
		return driver.Standing{}, infoRefusedError(reply.Text(1))
	case 3:
		return driver.Standing{}, s.corruptRecordError(reply.Text(2))
	}
	info, votingRun, mark, quarantinedRun, due := serverinfo.Parse(reply.Text(1)), reply.Text(2), reply.Int(3), reply.Text(4), reply.Int(5)
	run := runID(info)
	standing := driver.Standing{
		Run: run, Kin: info["master_replid"], Voting: votingRun == run, New: votingRun == "-", Unused: reply.Int(6) == 1,
		Mark: mark, Clock: time.UnixMicro(reply.Int(0)), Unfit: s.configUnfitReason(),
	}
	if quarantinedRun == standing.Run {
		standing.Due = time.UnixMicro(due)
	}
	if standing.Unfit == "" {
		standing.Unfit = serverUnfitReason(info)
	}
	return standing, reply.Err()
}

func infoRefusedError(reply string) error {
	return fmt.Errorf("%w: a quorum detects restarts with INFO in scripts, which failed (%s); use a server and a user that allow it", driver.ErrRefused, reply)
}

// runID is the Go equivalent of currentRun in node.lua.
func runID(info serverinfo.Fields) string {
	run := info["run_id"]
	if run != "" && info.Promoted() {
		run += "-" + info["master_replid2"]
	}
	return run
}

// configUnfitReason returns why this store's configuration rules it out as a quorum
// node, or "".
func (s *Store) configUnfitReason() string {
	switch {
	case s.transport.IsCluster():
		return "a Redis Cluster cannot be a node of a quorum; use independent servers"
	case s.options.Tokens == RedissonTokens:
		return optTokens.setting(s.source, RedissonTokens) + " cannot be used in a quorum, which chooses its own tokens; remove it"
	case s.options.Replicas > 0:
		return optReplicas.name(s.source) + " cannot be used in a quorum, which already stores each lock on a majority; remove it"
	}
	return ""
}

// serverUnfitReason returns why a server must not vote, or "".
func serverUnfitReason(info serverinfo.Fields) string {
	switch policy := info["maxmemory_policy"]; {
	case info["run_id"] == "":
		return "the server does not report its run ID, which a quorum needs to detect restarts and duplicate servers, even without a quarantine; use a server whose INFO includes run_id"
	case policy != "noeviction":
		return fmt.Sprintf("maxmemory-policy is %q, which evicts locks; run CONFIG SET maxmemory-policy noeviction", policy)
	case info["role"] == "slave":
		return "the server is a replica; list only its master"
	}
	return ""
}

// Quarantine implements driver.Proposer.
func (s *Store) Quarantine(ctx context.Context, run string, due time.Time) error {
	return s.updateQuarantine(ctx, run, "due", due.UnixMicro())
}

// Admit implements driver.Proposer.
func (s *Store) Admit(ctx context.Context, run string, floor int64) error {
	return s.updateQuarantine(ctx, run, "admit", floor)
}

func (s *Store) updateQuarantine(ctx context.Context, run, action string, value int64) error {
	reply, err := s.transport.Run(ctx, transport.Call{Script: script.Admit, Keys: []string{s.keys.NodeRecord()}, Args: []any{run, action, value}})
	if err != nil {
		return err
	}
	if text, ok := reply.Field(0).(string); ok {
		return s.corruptRecordError(text)
	}
	return reply.Err()
}
