package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: the etcd store has no %v locks", driver.ErrRefused, r.Kind)
	}
	sent, start := time.Now(), s.clock.Now()
	q, err := s.enter(ctx, r)
	if err != nil {
		return driver.Grant{}, err
	}
	id, i := claimID{r.Name, r.Owner}, q.index(r.Owner)
	if q.other != nil || i < 0 || i > 0 && !r.Queue {
		return driver.Grant{}, s.withdraw(ctx, id, q)
	}
	own := q.entries[i]
	if own.State == revoked {
		return driver.Grant{}, s.busy(ctx, q, i+1)
	}
	if i > 0 {
		r = forTicket(r)
	}
	// A lease that was prolonged a moment ago needs no keep-alive.
	slack := min(r.TTL/20, 400*time.Millisecond)
	n := renewal{id: id, entry: own, ttl: r.TTL, need: max(r.TTL-slack, r.AtLeast)}
	s.prolong(ctx, start, q.header.GetRaftTerm(), []*renewal{&n})
	if n.err != nil {
		return driver.Grant{}, keyRemains(n.err)
	}
	if i > 0 {
		return driver.Grant{}, s.busy(ctx, q, i)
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
		q, err := s.readQueue(ctx, r.Name)
		if err != nil || q.index(r.Owner) >= 0 && !c.ending {
			return q, err
		}
		if err := s.discard(ctx, id); err != nil {
			return q, err
		}
	}
	// The first request takes no ticket. That is faster for a free lock, and writes nothing
	// among ordinary keys.
	q, err := s.create(ctx, r, false)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) { // revoked, or lost with the cluster's data
		s.claims.clearIdle()
		q, err = s.create(ctx, r, false)
	}
	// A lock without entries needs a ticket too if it has the keys of longer names under it.
	if err == nil && q.other == nil && q.index(r.Owner) < 0 && (r.Queue || len(q.entries) == 0) {
		return s.create(ctx, forTicket(r), true)
	}
	return q, err
}

// create writes the owner's key if the lock has no keys or join is set.
func (s *Store) create(ctx context.Context, r driver.Request, join bool) (queue, error) {
	id, dir := claimID{r.Name, r.Owner}, s.dir(r.Name)
	c, err := s.beginClaim(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	rec := record{
		Kind: r.Kind.String(), Owner: r.Owner, Created: time.Now().UnixMilli(),
		Host: s.info.Host, PID: s.info.PID, Program: s.info.Program, Label: s.info.Label,
	}
	kv := &mvccpb.KeyValue{Key: []byte(dir + firstLeaf), Value: rec.encode(), Lease: c.lease.id}
	all := prefixRange(dir)
	txn := rpc.If(rpc.Put(kv.Key, kv.Value, kv.Lease), rpc.Absent(all.Key, all.RangeEnd))
	if join {
		ticket := []byte(dir + leaseLeaf(kv.Lease))
		put := rpc.If(rpc.Put(ticket, kv.Value, kv.Lease), rpc.Absent(ticket, nil))
		txn.Failure = []*pb.RequestOp{rpc.Nest(put)}
	}
	txn.Failure = append(txn.Failure, rpc.Get(all))
	reply, err := s.etcd.Write(ctx, r.Name, txn)
	if errors.Is(err, driver.ErrUnknown) {
		return queue{}, err
	}
	if errors.Is(err, driver.ErrFull) { // etcd applies the write that exceeds its quota
		_ = s.discard(ctx, id)
		return queue{}, err
	}
	s.claims.update(id, func(c *claim) { c.unanswered-- })
	q := queue{header: reply.GetHeader()}
	if reply.GetSucceeded() {
		kv.CreateRevision, kv.ModRevision = q.header.GetRevision(), q.header.GetRevision()
		q.entries = []entry{{KeyValue: kv, record: rec}}
	} else if err == nil {
		q = parseQueue(dir, q.header, reply.Responses[len(reply.Responses)-1].GetResponseRange().GetKvs())
	}
	if q.index(r.Owner) < 0 {
		if c, ok := s.claims.remove(id); ok && c.settled() {
			s.claims.putIdle(c.lease)
		}
	} else if !reply.Succeeded && q.index(r.Owner) < len(q.entries)-1 {
		// The request ran twice and left two keys, so the lease must be revoked.
		s.claims.update(id, func(c *claim) { c.unanswered++ })
	}
	return q, err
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
func (s *Store) withdraw(ctx context.Context, id claimID, q queue) error {
	if q.index(id.owner) >= 0 {
		if err := s.discard(ctx, id); err != nil {
			return keyRemains(err)
		}
	}
	if err := q.kindError(); err != nil {
		return err
	}
	return s.busy(ctx, q, 0)
}

// busy returns the Busy for an owner at a position of q, or outside it if that is 0.
func (s *Store) busy(ctx context.Context, q queue, position int) error {
	holder := q.entries[0]
	left, err := s.etcd.TimeToLive(ctx, holder.Lease)
	if err != nil && position > 0 {
		return keyRemains(err)
	} else if err != nil {
		return err
	}
	return &driver.Busy{
		Owner: holder.Owner, Kind: driver.Mutex, Left: left, Resting: holder.State == resting, Position: position,
		Seen: seen{q.entries[max(position-1, 0)].KeyValue, q.header.GetRevision()},
	}
}
