package etcdstore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// A queue is the state of one lock. In one that was read for a reader, the other keys with
// readMark are missing. A semaphore's key that is known to fit may be the only entry.
type queue struct {
	header  *pb.ResponseHeader
	entries []entry          // oldest first
	other   *mvccpb.KeyValue // a key under the name that belongs to no lock
}

// parseQueue skips the keys of other locks, such as those of "a/b" under "a/".
func parseQueue(dir string, header *pb.ResponseHeader, kvs []*mvccpb.KeyValue) queue {
	q := queue{header: header}
	for _, kv := range kvs {
		if e, ok := parseEntry(kv); !ok {
			q.other = cmp.Or(q.other, kv)
		} else if bytes.IndexByte(kv.Key[len(dir):], '/') < 0 {
			q.entries = append(q.entries, e)
		}
	}
	slices.SortFunc(q.entries, byAge)
	return q
}

// index returns the position of owner, or -1.
func (q queue) index(owner string) int {
	return slices.IndexFunc(q.entries, func(e entry) bool { return e.ownedBy(owner) })
}

// holders returns the number of entries that hold the lock. The rest are tickets.
func (q queue) holders() int {
	if len(q.entries) > 0 && q.entries[0].kind() == driver.Permit {
		return q.permitHolders()
	}
	if i := slices.IndexFunc(q.entries, func(e entry) bool { return e.conflictsWith(driver.Read) }); i >= 0 {
		return max(i, 1)
	}
	return len(q.entries)
}

// permitHolders is holders for a semaphore.
func (q queue) permitHolders() int {
	capacity, used := q.entries[0].Capacity, 0
	for i, e := range q.entries {
		if used += e.Permits; used > capacity || e.Capacity != capacity {
			return max(i, 1)
		}
	}
	return len(q.entries)
}

// ahead returns the entries before that of owner, or all if it has none.
func (q queue) ahead(owner string) []entry {
	if i := q.index(owner); i >= 0 {
		return q.entries[:i]
	}
	return q.entries
}

// blocks reports whether r has to wait for the entries ahead of it.
func (q queue) blocks(r driver.Request) bool {
	ahead := q.ahead(r.Owner)
	if r.Kind == driver.Permit {
		return blockers(ahead, r.Capacity-r.Permits) != nil
	}
	return q.blocker(r.Kind, len(ahead)) >= 0
}

// blockers returns the last entries of ahead that together have more than room permits, or
// nil if all of them have no more.
func blockers(ahead []entry, room int) []entry {
	for i, a := range slices.Backward(ahead) {
		if room -= a.Permits; room < 0 {
			return ahead[i:]
		}
	}
	return nil
}

// blocker returns the index of the last entry before end that conflicts with k, or -1.
func (q queue) blocker(k driver.Kind, end int) int {
	i := end - 1
	for i >= 0 && !q.entries[i].conflictsWith(k) {
		i--
	}
	return i
}

// mismatch returns an error if r cannot wait behind the entries ahead of it.
func (q queue) mismatch(r driver.Request) error {
	for _, e := range q.ahead(r.Owner) {
		switch {
		case (e.kind() == driver.Permit) != (r.Kind == driver.Permit):
			return &driver.KindError{InUse: e.kind(), Wanted: r.Kind}
		case r.Kind == driver.Permit && e.Capacity != r.Capacity:
			return &driver.LimitError{InUse: e.Capacity, Wanted: r.Capacity}
		}
	}
	return q.kindError()
}

func (q queue) kindError() error {
	if q.other == nil {
		return nil
	}
	return fmt.Errorf("%w: the etcd key %.200q is not a lock; use another name", driver.ErrKind, q.other.Key)
}

// parseReads returns the queue that the reads of a transaction have found.
func parseReads(dir string, reply *pb.TxnResponse) queue {
	var kvs []*mvccpb.KeyValue
	for _, r := range reply.GetResponses() {
		kvs = append(kvs, r.GetResponseRange().GetKvs()...)
	}
	return parseQueue(dir, reply.GetHeader(), kvs)
}

// readQueue shares its result between concurrent calls, because one client may have
// thousands of tickets, which all try again after a reconnect.
func (s *Store) readQueue(ctx context.Context, name string) (queue, error) {
	return s.queues.Do(ctx, name, func() (queue, error) { return s.readUpTo(ctx, name, 0) })
}

// readUpTo reads the keys that were created up to a revision, or all if that is 0.
func (s *Store) readUpTo(ctx context.Context, name string, revision int64) (queue, error) {
	keys := prefixRange(s.dir(name))
	keys.MaxCreateRevision = revision
	return s.readRange(ctx, name, keys)
}

func (s *Store) readRange(ctx context.Context, name string, keys *pb.RangeRequest) (queue, error) {
	reply, err := s.etcd.Range(ctx, keys)
	return parseQueue(s.dir(name), reply.GetHeader(), reply.GetKvs()), err
}

// exclusiveRange selects the keys of a lock that sort before those of its readers.
func exclusiveRange(dir string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(dir), RangeEnd: []byte(dir + readMark)}
}

// readForReader reads a reader's key and the keys that it may have to wait for.
func (s *Store) readForReader(ctx context.Context, r driver.Request, k keyState) (queue, error) {
	dir, own := s.dir(r.Name), k.key
	if own == nil {
		own = s.leaseKey(r, k.lease)
	}
	ahead := exclusiveRange(dir)
	ahead.MaxCreateRevision = k.created
	reply, err := s.etcd.Get(ctx, []*pb.RequestOp{rpc.Get(ahead), rpc.Get(&pb.RangeRequest{Key: own})})
	return parseReads(dir, reply), err
}

// withHolder makes a reader's queue start with a holder, which may be one of the readers
// that it omits. The server scans those, so concurrent calls share the request.
func (s *Store) withHolder(ctx context.Context, name string, q queue) (queue, error) {
	if first := q.entries[0]; first.immediate() || first.kind() == driver.Read {
		return q, nil
	}
	oldest, err := s.oldestReaders.Do(ctx, name, func() (queue, error) {
		keys := prefixRange(s.dir(name) + readMark)
		keys.SortTarget, keys.SortOrder, keys.Limit = pb.RangeRequest_CREATE, pb.RangeRequest_ASCEND, 1
		return s.readRange(ctx, name, keys)
	})
	if len(oldest.entries) > 0 && byAge(oldest.entries[0], q.entries[0]) < 0 {
		q.entries = slices.Concat(oldest.entries, q.entries)
	}
	return q, err
}

// erased reports whether the owner's ticket is gone, with all keys before it, although its lease
// cannot have ended. A release deletes only the holder's key.
func (q queue) erased(owner string, k keyState, now time.Time) bool {
	if q.header.GetRevision() < k.modified { // the cluster was rebuilt or restored
		return true
	}
	older := func(e entry) bool { return e.CreateRevision < k.created }
	return k.created != 0 && !k.ending && !k.moving && now.Before(k.lease.expiry) && q.index(owner) < 0 && !slices.ContainsFunc(q.entries, older)
}
