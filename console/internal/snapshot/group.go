package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// longUnserved is how long shards may be unserved before that is a problem. It exceeds the
// default TTL, after which those of a crashed worker move.
const longUnserved = time.Minute

// A Group is a semaphore whose holders are the workers of package shard.
type Group struct {
	*shardgroup.Group
	Name          string
	Partial       bool      // the list is incomplete, so more shards may be served
	UnservedSince time.Time // since when each read has found unserved shards; zero if this one has not

	certain  bool               // it remains a group although few or none of its shards are served
	renewals map[string]renewal // by the fingerprint of a permit
}

// A renewal is a permit's expiry, with the time at which it was first read.
type renewal struct{ seen, until time.Time }

// track returns the latest renewal of a permit. The expiry varies a little between reads.
func (r renewal) track(until, now time.Time) renewal {
	if r.seen.IsZero() || until.Sub(r.until) > r.until.Sub(r.seen)/6 {
		return renewal{now, until}
	}
	return r
}

// overdue reports whether the next renewal is missing. It is due after a third of the TTL.
func (r renewal) overdue(now time.Time) bool {
	return !r.until.IsZero() && now.Sub(r.seen) > r.until.Sub(r.seen)/2
}

// indexGroups builds Groups from Locks. The snapshot before is the preceding one.
func (s *Snapshot) indexGroups(before *Snapshot) {
	shards := make(map[string][]holdfast.Holder)
	for _, l := range s.Locks {
		if name, _, ok := shardgroup.Split(l.Name); ok {
			shards[name] = append(shards[name], l.Holds...)
		}
	}
	for _, l := range s.Locks {
		size, old := shardgroup.Size(l.Holds), new(Group)
		if was := before.Find(l.Name); was != nil && was.Group != nil && was.Group.Shards == size {
			old = was.Group
		}
		if size == 0 || len(shards[l.Name]) == 0 && !old.certain {
			continue
		}
		if l.Group = s.newGroup(l, shards[l.Name], old); l.Group != nil {
			s.Groups = append(s.Groups, l.Group)
		}
	}
}

// newGroup returns nil if l is an ordinary semaphore.
func (s *Snapshot) newGroup(l *Lock, shards []holdfast.Holder, old *Group) *Group {
	locked := shardgroup.New(l.Holds, shards)
	if !old.certain && !locked.Likely(len(l.Holds)) {
		return nil
	}
	g := &Group{Name: l.Name, Partial: s.Held().Partial, certain: old.certain || locked.Certain(len(l.Holds)), renewals: make(map[string]renewal)}
	// In a crash loop, the shards are nearly always locked, but by dead workers.
	alive := make(map[string]bool)
	for _, h := range l.Holds {
		r := old.renewals[h.Fingerprint].track(h.Until, s.ReadAt)
		g.renewals[h.Fingerprint], alive[h.Owner] = r, alive[h.Owner] || !r.overdue(s.ReadAt)
	}
	g.Group = shardgroup.New(l.Holds, slices.DeleteFunc(shards, func(h holdfast.Holder) bool { return !alive[h.Owner] }))
	if len(g.Unserved) > 0 && !g.Partial {
		g.UnservedSince = cmp.Or(old.UnservedSince, s.ReadAt)
	}
	return g
}

// LongUnserved reports whether the lock is a group whose shards stay unserved.
func (l *Lock) LongUnserved() bool {
	return l.Group != nil && !l.Group.UnservedSince.IsZero() && l.ReadAt.Sub(l.Group.UnservedSince) >= longUnserved
}

// Fold removes from found the locks for which a group among them stands. It keeps those that have
// a problem or are held by others than the group's workers.
func Fold(found []*Lock) []*Lock {
	type part struct{ name, owner string }
	parts := make(map[part]bool)
	for _, l := range found {
		if l.Group == nil {
			continue
		}
		for _, w := range l.Group.Workers {
			parts[part{l.Name, w.Owner}] = true
		}
	}
	return slices.DeleteFunc(found, func(l *Lock) bool {
		group, _, ok := shardgroup.Split(l.Name)
		if !ok {
			group, ok = strings.CutSuffix(l.Name, "/notices")
		}
		return ok && len(l.Holds) > 0 && l.Record == nil && l.Group == nil && !l.HasProblem() && parts[part{group, l.Holds[0].Owner}]
	})
}
