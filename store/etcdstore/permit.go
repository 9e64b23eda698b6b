package etcdstore

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// createPermit is create for a semaphore. A transaction cannot compare a count, so it counts
// first to choose between a hold and a ticket. Only what it finds after the write grants.
func (s *Store) createPermit(ctx context.Context, r driver.Request) (queue, error) {
	count := newPermitCount(s.dir(r.Name), r)
	reply, err := s.etcd.Get(ctx, count.reads)
	if err != nil {
		return queue{}, err
	}
	if count.atMost(reply.Responses)+r.Permits > r.Capacity {
		if r.Queue {
			return s.putPermit(ctx, s.forTicket(r), nil)
		}
		if q, err := s.readQueue(ctx, r.Name); err != nil || q.mismatch(r) != nil || q.blocks(r) {
			return q, err
		}
	}
	q, err := s.putPermit(ctx, r, count)
	if err != nil || !r.Queue || !q.overtaken(r) {
		return q, err
	}
	if err := s.discard(ctx, keyID{r.Name, r.Owner}); err != nil {
		return q, keyRemains(err)
	}
	return s.putPermit(ctx, s.forTicket(r), nil)
}

// overtaken reports whether the owner's key was written as a hold, but others took the
// permits first. It cannot serve as a ticket, because its TTL may be too long.
func (q queue) overtaken(r driver.Request) bool {
	i := q.index(r.Owner)
	return i >= 0 && q.entries[i].Immediate && q.blocks(r)
}

// putPermit writes the owner's key, unless the name is in use with another kind or capacity.
// The key is a ticket if count is nil.
func (s *Store) putPermit(ctx context.Context, r driver.Request, count *permitCount) (queue, error) {
	id, dir := keyID{r.Name, r.Owner}, s.dir(r.Name)
	k, err := s.prepareKey(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	rec, key := s.newRecord(r), s.leaseKey(r, k.lease)
	var reads []*pb.RequestOp
	if count != nil {
		rec.Immediate, reads = true, count.reads
	}
	all, same := prefixRange(dir), prefixRange(permitPrefix(dir, r.Capacity))
	mustBeEmpty := []*pb.RangeRequest{{Key: all.Key, RangeEnd: same.Key}, {Key: same.RangeEnd, RangeEnd: all.RangeEnd}, {Key: key}}
	q, reply, err := s.putIfEmpty(ctx, id, newEntry(key, rec, k.lease), mustBeEmpty, reads...)
	switch {
	case err != nil:
		return q, err
	case reply.Succeeded && count != nil && count.atMost(reply.Responses[1:]) <= r.Capacity:
		return q, nil
	case q.index(r.Owner) >= 0:
		return s.readCreated(ctx, r, k)
	case q.mismatch(r) != nil:
		return q, nil
	}
	// The write failed because of the keys of longer names.
	return s.createTicket(ctx, s.forTicket(r))
}

// readAdmitted reads only the key of k, if that is still the ticket that is known to fit.
func (s *Store) readAdmitted(ctx context.Context, name string, k keyState) (queue, error) {
	q, err := s.readRange(ctx, name, &pb.RangeRequest{Key: k.key})
	if err != nil || len(q.entries) == 1 && q.entries[0].CreateRevision == k.admitted {
		return q, err
	}
	return s.readQueue(ctx, name)
}

// A permitCount finds an upper bound of the permits in a semaphore's keys. The server
// counts the keys in a few ranges of sizes, for which it needs only its index in memory.
// The bound is exact if all keys have the request's size or a power of two.
type permitCount struct {
	reads []*pb.RequestOp
	sizes []int // the largest size that each read counts
}

func newPermitCount(dir string, r driver.Request) *permitCount {
	largest := min(r.Capacity, driver.MaxPermits)
	sizes := []int{max(r.Permits-1, 1), r.Permits, largest}
	for size := 1; size < largest; size *= 2 {
		sizes = append(sizes, size)
	}
	slices.Sort(sizes)
	count := &permitCount{sizes: slices.Compact(sizes)}
	from := []byte(permitPrefix(dir, r.Capacity))
	for _, size := range count.sizes {
		to := []byte(sizePrefix(dir, r.Capacity, size+1))
		count.reads = append(count.reads, rpc.Get(&pb.RangeRequest{Key: from, RangeEnd: to, CountOnly: true}))
		from = to
	}
	return count
}

// atMost returns the bound, given the replies to c.reads.
func (c *permitCount) atMost(replies []*pb.ResponseOp) (permits int) {
	for i, size := range c.sizes {
		permits += size * int(replies[i].GetResponseRange().GetCount())
	}
	return permits
}
