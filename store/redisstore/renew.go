package redisstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/witness"
)

// Renew implements driver.Store. It contacts cluster nodes concurrently, so an
// unresponsive node does not delay the holds on other nodes.
func (s *Store) Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error)) {
	r := &renewal{s: s, sent: time.Now(), holds: holds, done: done, witness: s.witnessRenewal(ctx, holds)}
	keys := make([]string, len(holds))
	for i, h := range holds {
		keys[i] = s.keys.Lock(h.Name)
	}
	byNode, err := s.transport.Partition(ctx, keys)
	if err != nil {
		for i := range holds {
			done(i, driver.Validity{}, err)
		}
		return
	}
	if len(byNode) == 1 {
		for n, groups := range byNode {
			r.renewOn(ctx, n, groups)
		}
		return
	}
	type result struct {
		i   int
		v   driver.Validity
		err error
	}
	results := make(chan result)
	r.done = func(i int, v driver.Validity, err error) { results <- result{i, v, err} }
	for n, groups := range byNode {
		go r.renewOn(ctx, n, groups) // returns after sending its last result
	}
	for range holds {
		res := <-results
		done(res.i, res.v, res.err)
	}
}

// isOwnCheck reports whether the store renews holds for itself. It then passes no tokens, and asks
// for no more time than the server has confirmed before.
func isOwnCheck(holds []driver.Hold) bool {
	return len(holds) == 0 || holds[0].Token == 0 && holds[0].Proof != nil
}

// PatientRenewals implements driver.Store.
func (s *Store) PatientRenewals() int {
	if o := dial.OptionsOf(s.rdb); o != nil {
		return min(o.PoolSize/2, storeutil.PatientRenewals)
	}
	return storeutil.PatientRenewals
}

// A renewal is the state of one call of Renew.
type renewal struct {
	s       *Store
	sent    time.Time
	holds   []driver.Hold
	done    func(int, driver.Validity, error)
	witness *witness.Check // may be nil
}

func (r *renewal) fail(indexes []int, err error) {
	for _, i := range indexes {
		r.done(i, driver.Validity{}, err)
	}
}

// renewOn renews the holds on one node.
func (r *renewal) renewOn(ctx context.Context, n *transport.Node, groups [][]int) {
	if err := r.s.transport.Prepare(ctx, n, r.s.keys.Lock(r.holds[groups[0][0]].Name), transport.NeedClock); err != nil {
		r.fail(slices.Concat(groups...), err)
		return
	}
	for _, pipeline := range transport.Pipelines(r.splitByScript(groups)) {
		r.runPipeline(ctx, n, pipeline, false)
	}
}

// splitByScript divides each group into the holds that one script can renew.
func (r *renewal) splitByScript(groups [][]int) (split [][]int) {
	for _, g := range groups {
		for len(g) > 0 {
			scripts := r.s.sharedScripts(r.holds[g[0]].Kind)
			same := func(i int) bool { return r.s.sharedScripts(r.holds[i].Kind) == scripts }
			other := func(i int) bool { return !same(i) }
			var rest []int
			if slices.ContainsFunc(g, other) {
				rest = slices.DeleteFunc(slices.Clone(g), same)
			}
			split, g = append(split, slices.DeleteFunc(g, other)), rest
		}
	}
	return split
}

// runPipeline renews groups of holds in one round trip. If a single key may have caused
// a group to be refused, it retries that group's holds individually.
//
// It also checks a hold that a group did not find on its own, with recheck set. A proxy
// may have sent the whole group to the shard of its first key.
func (r *renewal) runPipeline(ctx context.Context, n *transport.Node, groups [][]int, recheck bool) {
	calls, shadows := make([]transport.Call, len(groups)), n.Shadows()
	for g, indexes := range groups {
		calls[g] = r.newCall(n, indexes, shadows)
		// A new master has no replicas yet, and a holder must still learn which holds it lacks.
		calls[g].Script.Grants = !isOwnCheck(r.holds)
	}
	var retry, missing [][]int
	for g, res := range r.s.transport.RunPipeline(ctx, n, calls) {
		indexes := groups[g]
		switch {
		case res.Err == nil:
			for _, i := range indexes {
				registry.HoldOf(r.holds[i]).SetShadowed(shadows)
			}
			missing = slices.AppendSeq(missing, slices.Chunk(r.handleReply(ctx, n, indexes, script.NewReply(res.Value), recheck), 1))
		case len(indexes) > 1 && mayAffectOneKey(res.Err):
			retry = slices.AppendSeq(retry, slices.Chunk(indexes, 1))
		default:
			r.fail(indexes, res.Err)
		}
	}
	if len(retry) > 0 {
		r.runPipeline(ctx, n, retry, false)
	}
	if len(missing) > 0 {
		r.runPipeline(ctx, n, missing, true)
	}
}

// mayAffectOneKey reports whether err may concern only some keys of a request, such as a
// key that the user may not access or one that has already migrated.
func mayAffectOneKey(err error) bool {
	return lockerr.IsPermanentRefusal(err) || rediserr.IsRedirect(err)
}

// newCall returns the call for a group. If shadows is set, it gives one to each hold that lacks it.
func (r *renewal) newCall(n *transport.Node, indexes []int, shadows bool) transport.Call {
	now := n.Clock.Now()
	keys, args := make([]string, 0, 2*len(indexes)), make([]any, 0, 2*len(indexes)+2)
	args = append(args, now)
	for _, i := range indexes {
		h := r.holds[i]
		keys = append(keys, r.s.keys.Lock(h.Name))
		args = append(args, h.Owner, script.Millis(h.TTL))
	}
	if setting := n.ShadowSetting(); setting != "" {
		lacksShadow := func(i int) bool { return registry.HoldOf(r.holds[i]).LacksShadow() }
		if shadows && slices.ContainsFunc(indexes, lacksShadow) {
			setting += "\n" + r.s.transport.ShadowIndex(n, keys[0])
		}
		args = append(args, setting)
	}
	if shared := r.s.sharedScripts(r.holds[indexes[0]].Kind); shared != nil {
		for _, i := range indexes {
			keys = append(keys, r.s.keys.Stem(r.holds[i].Name))
		}
		return transport.Call{Script: shared.Renew, Keys: keys, Args: args}
	}
	if r.s.renewsCounters(n) {
		for _, i := range indexes {
			keys = append(keys, r.s.keys.Counter(r.holds[i].Name))
		}
	}
	return transport.Call{Script: r.s.scripts.Renew, Keys: keys, Args: args}
}

// renewsCounters reports whether extending a mutex on n must extend its counter too. Counters
// on several shards last a day. A second key would also make a cluster refuse the request
// while the slot moves.
func (s *Store) renewsCounters(n *transport.Node) bool {
	return s.options.shortCounters() && !s.transport.IsCluster() && !n.Sharded()
}

// handleReply reports the result for each hold of a group, except for the missing holds
// that need a recheck, which it returns.
func (r *renewal) handleReply(ctx context.Context, n *transport.Node, indexes []int, reply *script.Reply, recheck bool) (missing []int) {
	serverTime := reply.Int(0)
	if err := reply.Err(); err != nil {
		r.fail(indexes, err)
		return nil
	}
	n.Clock.Update(serverTime)
	for j, i := range indexes {
		ttl, err := renewedTTL(reply, j)
		if err == nil && r.witness != nil {
			err = r.witness.Wait(ctx)
		}
		switch {
		case errors.Is(err, driver.ErrGone) && len(indexes) > 1:
			missing = append(missing, i)
		case err != nil:
			if errors.Is(err, driver.ErrGone) {
				r.s.registry.Missing(r.holds[i].Owner)
				if reply.Int(j+1) == onlyShadowLeft { // The hold still needs a stand-in in any later life.
					r.s.keeper.Check()
				} else {
					r.s.keeper.Missing(r.holds[i].Owner)
				}
			}
			r.done(i, driver.Validity{}, err)
		default:
			if recheck {
				n.MarkSharded()
			}
			if r.s.registry.MayBeDetached(r.holds[i]) {
				r.s.registry.DetachedRenewed(ctx, r.holds[i].Owner, ttl)
			}
			ttl = r.s.registry.Renewed(r.holds[i], r.sent, ttl)
			r.s.keeper.Renewed(r.holds[i].Owner, r.sent.Add(ttl))
			r.done(i, driver.Validity{Sent: r.sent, TTL: ttl, Early: r.s.transport.EarlyExpiry(n)}, nil)
		}
	}
	return missing
}

// onlyShadowLeft is the result of renew.lua for a hold that may have been evicted.
const onlyShadowLeft = -4

// renewedTTL decodes the result for hold j of a group; see renew.lua.
func renewedTTL(reply *script.Reply, j int) (time.Duration, error) {
	field := reply.From(j + 1)
	switch n := field.Int(0); {
	case field.Err() != nil:
		return 0, field.Err()
	case n == -3:
		return 0, driver.ErrRevoked
	case n < 0:
		return 0, driver.ErrGone
	default:
		return script.TTL(n), nil
	}
}
