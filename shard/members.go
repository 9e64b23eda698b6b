package shard

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"

	"github.com/holdfast-go/holdfast/internal/count"
)

// A member is the permit of a worker, with what is known about that worker.
type member struct {
	holdfast.Holder
	own      bool
	aside    bool // it is revoked, or has posted that notice
	newcomer bool // it has not yet shown that it survives its work
}

// readMembers returns the members of the group, the oldest first.
func (g *Group) readMembers(ctx context.Context, own *holdfast.Lease) ([]member, error) {
	// A notice outlasts its permit. In this order, a member that was seen to leave never counts again.
	holds, err := g.readNotices(ctx)
	if err != nil {
		return nil, err
	}
	permits, err := g.locks.HoldersOf(ctx, g.name)
	slices.SortFunc(permits, func(a, b holdfast.Holder) int { return cmp.Compare(a.Token, b.Token) })

	// A notice names only its client. If that has several members, it goes to the oldest of the
	// others, so that a mistake can only raise this worker's share.
	type posting struct {
		client string
		notice notice
	}
	notices := make(map[posting]int)
	for _, h := range holds {
		notices[posting{h.Owner, notice(h.Permits)}]++
	}
	posted := func(m member, n notice) bool {
		key := posting{m.Owner, n}
		if m.own || notices[key] == 0 {
			return false
		}
		notices[key]--
		return true
	}
	members, fingerprint := make([]member, len(permits)), own.Fingerprint()
	for i, h := range permits {
		m := member{Holder: h, own: h.Fingerprint == fingerprint}
		m.aside, m.newcomer = posted(m, aside) || h.Revoked, posted(m, untried) || g.neverRenewed(h)
		members[i] = m
	}
	return members, err
}

// probation is the time within which a live member first renews its permit.
func (g *Group) probation() time.Duration { return min(g.opts.TTL, defaultTTL) / 3 }

// neverRenewed is false if the store does not show the times, or they are from a clock that is far off.
func (g *Group) neverRenewed(h holdfast.Holder) bool {
	known := !h.Since.IsZero() && !h.Until.IsZero() && time.Until(h.Since) < g.probation()
	return known && h.Until.Sub(h.Since) < g.opts.TTL+g.probation()/2
}

// overdue reports whether m has missed a renewal.
func (g *Group) overdue(m member) bool {
	return !m.Until.IsZero() && time.Until(m.Until) < g.opts.TTL/2
}

// outlivedProbation reports whether m is so old that a predecessor's permit is overdue or gone.
func (g *Group) outlivedProbation(m member) bool { return time.Since(m.Since) > g.probation()*3/2 }

// share returns the number of shards for the worker's own member. Members that stand aside do not
// count. The newcomers with tokens above after may all be one worker in a crash loop, so they
// count as one, or as the number of them that are known to be alive.
//
// Leaving out members never lowers a share. Workers whose views differ can therefore only want
// too many shards, and none gives up a shard that nobody wants.
func (g *Group) share(members []member, after int64) int {
	members = slices.DeleteFunc(slices.Clone(members), func(m member) bool { return m.aside && !m.own })
	pooled := func(m member) bool { return m.newcomer && !m.own && m.Token > after }
	places := max(1, count.Func(members, func(m member) bool {
		return pooled(m) && g.outlivedProbation(m) && !g.neverRenewed(m.Holder) && !g.overdue(m)
	}))
	counted, rank := 0, 0
	for _, m := range members {
		if pooled(m) {
			if places--; places < 0 {
				continue
			}
		}
		if m.own {
			rank = counted
		}
		counted++
	}
	// A join raises no share and a departure lowers none, so only the necessary shards move.
	return (g.shards - rank + counted - 1) / counted
}
