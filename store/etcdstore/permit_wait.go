package etcdstore

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// A place says what a semaphore's waiter waits for.
type place struct {
	created  int64  // the keys that were created before this revision are ahead
	room     int    // the permits that those keys may have for the waiter to fit
	from, to string // the range to watch; its keys alone have too many permits
	whole    bool   // the range has all keys of the semaphore
}

// permitPlace returns the place of r, which q blocks.
//
// A waiter far back in the queue watches only the tickets just before it, so that a release
// does not notify every client. Those keys are usually adjacent, because lease IDs grow.
// They have twice the capacity, so when they stop blocking it, the waiter is near the front.
// A client's further tickets share one watch of all keys.
func (s *Store) permitPlace(r driver.Request, q queue, queued bool) place {
	all := prefixRange(permitPrefix(s.dir(r.Name), r.Capacity))
	p := place{created: q.header.GetRevision() + 1, room: r.Capacity - r.Permits, from: string(all.Key), to: string(all.RangeEnd), whole: true}
	if !queued {
		return p
	}
	i, client := q.index(r.Owner), ownerid.Client(r.Owner)
	p.created = q.entries[i].CreateRevision
	tickets := q.entries[q.holders():i]
	near := blockers(tickets, p.room+r.Capacity)
	if near != nil && !slices.ContainsFunc(tickets, func(e entry) bool { return ownerid.Client(e.Owner) == client }) {
		byKey := func(a, b entry) int { return bytes.Compare(a.Key, b.Key) }
		p.from, p.to, p.whole = string(slices.MinFunc(near, byKey).Key), string(slices.MaxFunc(near, byKey).Key)+"\x00", false
	}
	return p
}

// A view is the keys in a group's range at its latest read, without those whose deletion
// the watch has reported since. The oldest is first.
type view []entry

// without removes the deleted keys from v. A key may have been created again since.
func (v view) without(deleted []*mvccpb.KeyValue) view {
	revisions := make(map[string]int64, len(deleted))
	for _, kv := range deleted {
		revisions[string(kv.Key)] = kv.ModRevision
	}
	return slices.DeleteFunc(v, func(e entry) bool { return revisions[string(e.Key)] > e.CreateRevision })
}

// find returns the number of keys ahead of w, and whether the next one is its ticket. If so,
// v lacks none of the keys in its range that are ahead.
func (v view) find(w *waiter) (ahead int, found bool) {
	ahead, found = sort.Find(len(v), func(i int) int { return cmp.Compare(w.place.created, v[i].CreateRevision) })
	return ahead, found && v[ahead].ownedBy(w.hold.Owner)
}

// unblocked returns the waiters for which the keys of v leave enough permits.
func (v view) unblocked(waiters []*waiter) []*waiter {
	used := make([]int, len(v)+1) // the permits before each key
	for i := range v {
		used[i+1] = used[i] + v[i].Permits
	}
	return slices.DeleteFunc(waiters, func(w *waiter) bool {
		ahead, _ := v.find(w)
		return used[ahead] > w.place.room
	})
}

// awaitPermits wakes each waiter of g when it may fit. It returns when g has no waiters, or
// when it can no longer tell.
func (s *Store) awaitPermits(g *group, name string) {
	ticker := time.NewTicker(min(g.id.ttl/3, s.poll))
	defer ticker.Stop()
	w := s.etcd.WatchDeletions([]byte(g.id.key), []byte(g.id.end))
	defer w.Stop()
	var v view
	started, heard := false, false // heard: the watch has reported a deletion since the last poll
	for ok := true; ok; {
		select {
		case <-g.ctx.Done():
			return
		case <-w.Done:
			return
		case <-w.Started:
			started = true
		case <-g.joined:
		case <-w.Deleted:
			v, heard = v.without(w.Deletions()), true
		case <-ticker.C:
			if !w.Current() || !heard && !s.stillBlocked(g, v) {
				return
			}
			heard = false
		}
		if started { // An earlier read could miss a deletion.
			v, ok = s.admit(g, name, v)
		}
	}
}

// admit wakes the waiters that v does not block. If v is too old to judge one of them, it
// first reads a new view. It returns the view that it used, or false if the read failed.
func (s *Store) admit(g *group, name string, v view) (view, bool) {
	ready := v.unblocked(s.waiters.members(g))
	if slices.ContainsFunc(ready, func(w *waiter) bool { _, found := v.find(w); return !found }) {
		ctx, cancel := s.pollContext(g)
		defer cancel()
		q, err := s.readRange(ctx, name, &pb.RangeRequest{Key: []byte(g.id.key), RangeEnd: []byte(g.id.end)})
		if err != nil {
			return nil, false
		}
		v = q.entries
		ready = v.unblocked(ready)
	}
	for _, w := range ready {
		_, found := v.find(w)
		s.keyStates.update(keyID{w.hold.Name, w.hold.Owner}, func(k *keyState) {
			if k.woken = true; found && w.place.whole {
				k.admitted = w.place.created
			}
		})
		s.waiters.leave(g, w)
		w.wake()
	}
	return v, true
}

// stillBlocked reports whether the keys that block the first waiter of g are known to exist.
// It detects a watch on a silent member without reading the whole queue.
func (s *Store) stillBlocked(g *group, v view) bool {
	waiters := s.waiters.members(g)
	if len(waiters) == 0 {
		return false
	}
	first := slices.MinFunc(waiters, func(a, b *waiter) int { return cmp.Compare(a.place.created, b.place.created) })
	ahead, _ := v.find(first)
	ctx, cancel := s.pollContext(g)
	defer cancel()
	for chunk := range slices.Chunk(blockers(v[:ahead], first.place.room), rpc.ChunkSize) {
		var keys [][]byte
		for _, e := range chunk {
			keys = append(keys, e.Key)
		}
		kvs, _, err := s.etcd.Read(ctx, keys)
		for i, e := range chunk {
			if err != nil || rpc.OrZero(kvs[i]).CreateRevision != e.CreateRevision {
				return false
			}
		}
	}
	return true
}
