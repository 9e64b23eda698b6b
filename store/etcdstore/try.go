package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Kind != driver.Mutex && r.Kind != driver.Read && r.Kind != driver.Write {
		return driver.Grant{}, fmt.Errorf("%w: the etcd store has no %v locks", driver.ErrRefused, r.Kind)
	}
	sent, start := time.Now(), s.clock.Now()
	q, err := s.enter(ctx, r)
	if err != nil {
		return driver.Grant{}, err
	}
	id, i := claimID{r.Name, r.Owner}, q.index(r.Owner)
	waits := q.blocker(r.Kind, i) >= 0
	if q.other != nil || i < 0 || waits && !r.Queue {
		return driver.Grant{}, s.withdraw(ctx, r, q)
	}
	own := q.entries[i]
	if own.State == revoked {
		return driver.Grant{}, s.busy(ctx, r, q, true)
	}
	if waits {
		r = forTicket(r)
	}
	// A lease that was prolonged a moment ago needs no keep-alive.
	slack := min(r.TTL/20, 400*time.Millisecond)
	n := renewal{id: id, entry: own, ttl: r.TTL, need: max(r.TTL-slack, r.AtLeast)}
	s.prolong(ctx, start, q.header.GetRaftTerm(), []*renewal{&n})
	if n.err != nil {
		return driver.Grant{}, keyRemains(n.err)
	}
	if waits {
		return driver.Grant{}, s.busy(ctx, r, q, true)
	}
	return driver.Grant{
		Hold:  driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: own.token(), TTL: r.TTL, NotAfter: r.NotAfter},
		First: own.token(), Last: own.token(),
		Validity: driver.Validity{Sent: sent, TTL: min(n.left, r.TTL)},
	}, nil
}

// maxTicketTTL limits how long a dead waiter delays the queue.
const maxTicketTTL = 30 * time.Second

// forTicket returns r with the TTL that its key has until the grant.
func forTicket(r driver.Request) driver.Request {
	r.TTL, r.AtLeast = min(r.TTL, maxTicketTTL), 0
	return r
}

// keyRemains converts an error that came after the owner's key was written, so that the
// engine releases the key.
func keyRemains(err error) error {
	if errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrClosed) {
		return err
	}
	return fmt.Errorf("%w: %v", driver.ErrUnknown, err)
}

// enter finds or creates the owner's key, as far as r allows, and returns the queue.
func (s *Store) enter(ctx context.Context, r driver.Request) (queue, error) {
	id := claimID{r.Name, r.Owner}
	if c, ok := s.claims.get(id); ok {
		q, err := s.reread(ctx, r, c)
		if err != nil || q.index(r.Owner) >= 0 && !c.ending {
			return q, err
		}
		if err := s.discard(ctx, id); err != nil {
			return q, err
		}
	}
	q, err := s.create(ctx, r)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) { // revoked, or lost with the cluster's data
		s.claims.clearIdle()
		q, err = s.create(ctx, r)
	}
	return q, err
}

// reread returns the queue at least up to the key of c. A waiter that was woken is
// usually first, and leaves out the keys behind it.
func (s *Store) reread(ctx context.Context, r driver.Request, c claim) (queue, error) {
	switch {
	case r.Kind == driver.Read:
		return s.readForReader(ctx, r, c)
	case c.woken:
		return s.readUpTo(ctx, r.Name, c.created)
	}
	return s.readQueue(ctx, r.Name)
}

// create writes a key for an owner that has none, as far as r allows.
func (s *Store) create(ctx context.Context, r driver.Request) (queue, error) {
	// The first write takes no ticket. That is faster for a free lock, and writes nothing
	// among ordinary keys.
	q, err := s.createFirst(ctx, r)
	// The keys of longer names, or that of a downgraded writer, also make that write fail.
	if err == nil && q.other == nil && q.index(r.Owner) < 0 && (r.Queue || q.blocker(r.Kind, len(q.entries)) < 0) {
		return s.createTicket(ctx, forTicket(r))
	}
	return q, err
}

// createFirst writes the owner's key if the lock has no keys. For a reader, the keys with
// readMark do not count.
func (s *Store) createFirst(ctx context.Context, r driver.Request) (queue, error) {
	id, dir := claimID{r.Name, r.Owner}, s.dir(r.Name)
	c, err := s.beginClaim(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	rec, key := s.newRecord(r), []byte(dir+firstLeaf)
	mustBeEmpty := []*pb.RangeRequest{prefixRange(dir)}
	if r.Kind == driver.Read {
		rec.Immediate, key = true, s.leaseKey(r, c.lease)
		mustBeEmpty = []*pb.RangeRequest{exclusiveRange(dir), {Key: key}}
	}
	kv := &mvccpb.KeyValue{Key: key, Value: rec.encode(), Lease: c.lease.id}
	txn := rpc.If(rpc.Put(kv.Key, kv.Value, kv.Lease))
	for _, keys := range mustBeEmpty {
		txn.Compare = append(txn.Compare, rpc.Absent(keys.Key, keys.RangeEnd))
		txn.Failure = append(txn.Failure, rpc.Get(keys))
	}
	reply, err := s.writeClaim(ctx, id, txn)
	if err != nil {
		return queue{}, err
	}
	if reply.Succeeded {
		kv.CreateRevision, kv.ModRevision = reply.Header.GetRevision(), reply.Header.GetRevision()
		return queue{header: reply.Header, entries: []entry{{KeyValue: kv, record: rec}}}, nil
	}
	q := parseReads(dir, reply)
	if q.index(r.Owner) < 0 {
		s.dropClaim(id)
	}
	return q, nil
}

// createTicket writes the owner's key at the end of the queue. It reads the queue
// separately, because etcd applies no other write during a transaction.
func (s *Store) createTicket(ctx context.Context, r driver.Request) (queue, error) {
	id := claimID{r.Name, r.Owner}
	c, err := s.beginClaim(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	key := s.leaseKey(r, c.lease)
	if _, err := s.writeClaim(ctx, id, rpc.If(rpc.Put(key, s.newRecord(r).encode(), c.lease.id), rpc.Absent(key, nil))); err != nil {
		return queue{}, err
	}
	q, err := s.reread(ctx, r, c)
	if err == nil && q.index(r.Owner) < 0 {
		err = errors.New("the new key was deleted")
	}
	if err != nil {
		return queue{}, keyRemains(err)
	}
	return q, nil
}

func (s *Store) newRecord(r driver.Request) record {
	return record{
		Kind: r.Kind.String(), Owner: r.Owner, Created: time.Now().UnixMilli(),
		Host: s.info.Host, PID: s.info.PID, Program: s.info.Program, Label: s.info.Label,
	}
}

// writeClaim sends the request that beginClaim has counted.
func (s *Store) writeClaim(ctx context.Context, id claimID, txn *pb.TxnRequest) (*pb.TxnResponse, error) {
	reply, err := s.etcd.Write(ctx, id.name, txn)
	switch {
	case errors.Is(err, driver.ErrUnknown):
	case errors.Is(err, driver.ErrFull): // etcd applies the write that exceeds its quota
		_ = s.discard(ctx, id)
	default:
		s.claims.update(id, func(c *claim) { c.unanswered-- })
		if err != nil {
			s.dropClaim(id)
		}
	}
	return reply, err
}

// dropClaim ends a claim that has no key.
func (s *Store) dropClaim(id claimID) {
	if c, ok := s.claims.remove(id); ok && c.settled() {
		s.claims.putIdle(c.lease)
	}
}

// beginClaim finds a lease for id and counts a request that is about to use it.
func (s *Store) beginClaim(ctx context.Context, id claimID, ttl time.Duration) (c claim, err error) {
	now := s.clock.Now()
	l, ok := s.claims.takeIdle(ttl, now)
	if !ok {
		if l, err = s.grant(ctx, ttl); err != nil {
			return c, err
		}
	}
	s.claims.add(id, claim{lease: l}, now)
	if c, ok = s.claims.update(id, func(c *claim) { c.unanswered++ }); !ok {
		return c, fmt.Errorf("%w: the owner was released during its request", driver.ErrRefused)
	}
	return c, nil
}

// withdraw removes the owner's key, if q has one, and returns why it cannot hold the lock.
func (s *Store) withdraw(ctx context.Context, r driver.Request, q queue) error {
	if q.index(r.Owner) >= 0 {
		if err := s.discard(ctx, claimID{r.Name, r.Owner}); err != nil {
			return keyRemains(err)
		}
	}
	if err := q.kindError(); err != nil {
		return err
	}
	return s.busy(ctx, r, q, false)
}

// busy returns the Busy for r, whose key in q is still there if queued is set. A reader's
// position does not count the readers that wait before it.
func (s *Store) busy(ctx context.Context, r driver.Request, q queue, queued bool) error {
	var err error
	if r.Kind == driver.Read {
		q, err = s.withHolder(ctx, r.Name, q)
	}
	holder := q.entries[0]
	b := &driver.Busy{Owner: holder.Owner, Kind: holder.kind(), Resting: holder.State == resting}
	if err == nil {
		b.Left, err = s.etcd.TimeToLive(ctx, holder.Lease)
	}
	if err != nil && queued {
		return keyRemains(err)
	} else if err != nil {
		return err
	}
	awaited := slices.IndexFunc(q.entries, func(e entry) bool { return e.conflictsWith(r.Kind) })
	if queued {
		i := q.index(r.Owner)
		b.Position = max(i-q.holders(), 0) + 1
		if awaited = q.blocker(r.Kind, i); awaited < 0 { // The owner waits for its revoked hold to end.
			awaited = i
		}
	}
	b.Seen = seen{q.entries[awaited].KeyValue, q.header.GetRevision()}
	return b
}
