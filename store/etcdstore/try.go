package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if err := storeutil.CheckKind(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	sent, start := time.Now(), s.clock.Now()
	q, err := s.enter(ctx, r)
	if err != nil {
		return driver.Grant{}, err
	}
	id, i := keyID{r.Name, r.Owner}, q.index(r.Owner)
	waits := q.blocks(r)
	if q.mismatch(r) != nil || i < 0 || waits && !r.Queue {
		return driver.Grant{}, s.withdraw(ctx, r, q)
	}
	own := q.entries[i]
	waited := s.tickets.has(id)
	if !waits || own.State == revoked {
		s.tickets.remove(id)
	}
	if own.State == revoked {
		return driver.Grant{}, s.busy(ctx, r, q, true)
	}
	term := r
	if waits {
		s.keepTicket(r)
		s.keyStates.update(id, func(k *keyState) { k.raftTerm = q.header.GetRaftTerm() })
		term = s.forTicket(r)
	}
	n := renewal{id: id, entry: own, ttl: term.TTL, need: neededTime(term), ticket: waited}
	s.prolong(ctx, start, q.header.GetRaftTerm(), []*renewal{&n})
	if n.err != nil {
		return driver.Grant{}, keyRemains(n.err)
	}
	if waits {
		return driver.Grant{}, s.busy(ctx, r, q, true)
	}
	valid := driver.Validity{Sent: sent, TTL: min(n.left, r.TTL)}
	if r.Handoff { // The lease has the whole TTL, from the request that last prolonged it.
		valid = driver.Validity{Sent: sent.Add(valid.TTL - r.TTL), TTL: r.TTL}
	}
	return driver.Grant{
		Hold:  driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: own.token(), TTL: r.TTL, NotAfter: r.NotAfter},
		First: own.token(), Last: own.token(),
		Validity: valid,
	}, nil
}

// neededTime returns the time that a lease must have left to serve r without a keep-alive. One
// that was prolonged a moment ago has enough.
func neededTime(r driver.Request) time.Duration {
	slack := min(r.TTL/20, 400*time.Millisecond)
	return max(r.TTL-slack, r.AtLeast)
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
	id := keyID{r.Name, r.Owner}
	if k, ok := s.keyStates.get(id); ok {
		if q, taken, err := s.takeTurn(ctx, r, k); taken || err != nil {
			return q, err
		}
		q, err := s.reread(ctx, r, k)
		if err != nil || q.index(r.Owner) >= 0 && !k.ending && !q.overtaken(r) {
			return q, err
		}
		if r.After != nil && q.erased(r.Owner, k, s.clock.Now()) {
			return q, storeutil.Erased(r)
		}
		if err := s.discard(ctx, id); err != nil {
			return q, err
		}
	}
	q, err := s.create(ctx, r)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) { // revoked, or lost with the cluster's data
		s.keyStates.clearIdle()
		q, err = s.create(ctx, r)
	}
	return q, err
}

// takeTurn saves the read before a move, if the ticket of k probably holds the lock and a lease
// is at hand. The write itself checks that no older key is left.
func (s *Store) takeTurn(ctx context.Context, r driver.Request, k keyState) (q queue, taken bool, err error) {
	e, ok := parseEntry(&mvccpb.KeyValue{Key: k.key, Value: k.value, CreateRevision: k.created, ModRevision: k.modified, Lease: k.lease.id})
	id := keyID{r.Name, r.Owner}
	if !ok || !k.settled() || k.moving || k.lease.seconds == seconds(r.TTL) || !s.tickets.has(id) {
		return q, false, nil
	}
	conditions := rpc.Unchanged(e.KeyValue)
	switch keys := prefixRange(s.dir(r.Name)); {
	case k.admitted == k.created:
	case k.cleared && (r.Kind == driver.Mutex || r.Kind == driver.Write):
		conditions = append(conditions, rpc.NoneBefore(keys.Key, keys.RangeEnd, k.created))
	default:
		return q, false, nil
	}
	now := s.clock.Now()
	l, ok := s.keyStates.takeIdle(r.TTL, now, now)
	if !ok {
		return q, false, nil
	}
	s.keyStates.update(id, func(k *keyState) { k.moving = true })
	// The lease is restarted beside the move, which saves a round trip while nobody works.
	var restart sync.WaitGroup
	var ttls []time.Duration
	if l.expiry.Sub(now) < neededTime(r) {
		restart.Go(func() { ttls, _ = s.etcd.KeepAlive(ctx, []int64{l.id}, k.raftTerm) }) // Try repeats one that fails.
	}
	reply, err := s.change(ctx, r.Name, k.key, rpc.If(rpc.Put(k.key, k.value, l.id), conditions...))
	restart.Wait()
	switch {
	case reply.GetSucceeded():
		s.keyStates.update(id, func(k *keyState) { k.moveTo(l) })
		// After an election, the keep-alive may have reached only the replaced leader; see prolong.
		if len(ttls) == 1 && reply.Header.GetRaftTerm() == k.raftTerm {
			s.keyStates.update(id, func(k *keyState) { k.lease.expiry = clock.Later(l.expiry, now.Add(ttls[0])) })
			s.auditIfDue(id, now)
		}
		e.Lease, e.ModRevision = l.id, reply.Header.GetRevision()
		return queue{header: reply.Header, entries: []entry{e}}, true, nil
	case errors.Is(err, driver.ErrUnknown), errors.Is(err, driver.ErrFull): // see writeKey
		return q, false, keyRemains(err)
	}
	s.keyStates.update(id, func(k *keyState) { k.moving = false })
	return q, false, nil
}

// reread returns the queue at least up to the key of k. A waiter that was woken is
// usually first, and leaves out the keys behind it.
func (s *Store) reread(ctx context.Context, r driver.Request, k keyState) (queue, error) {
	switch {
	case r.Kind == driver.Read:
		return s.readForReader(ctx, r, k)
	case k.admitted != 0:
		return s.readAdmitted(ctx, r.Name, k)
	case k.woken:
		return s.readUpTo(ctx, r.Name, k.created)
	}
	return s.readQueue(ctx, r.Name)
}

// create writes a key for an owner that has none, as far as r allows.
func (s *Store) create(ctx context.Context, r driver.Request) (queue, error) {
	if r.Kind == driver.Permit {
		return s.createPermit(ctx, r)
	}
	// The first write takes no ticket. That is faster for a free lock, and writes nothing
	// among ordinary keys.
	q, err := s.createFirst(ctx, r)
	// The keys of longer names, or that of a downgraded writer, also make that write fail.
	if err == nil && q.mismatch(r) == nil && q.index(r.Owner) < 0 && (r.Queue || !q.blocks(r)) {
		return s.createTicket(ctx, s.forTicket(r))
	}
	return q, err
}

// createFirst writes the owner's key if the lock has no keys. For a reader, the keys with
// readMark do not count.
func (s *Store) createFirst(ctx context.Context, r driver.Request) (queue, error) {
	id, dir := keyID{r.Name, r.Owner}, s.dir(r.Name)
	k, err := s.prepareKey(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	rec, key := s.newRecord(r), []byte(dir+firstLeaf)
	mustBeEmpty := []*pb.RangeRequest{prefixRange(dir)}
	if r.Kind == driver.Read {
		rec.Immediate, key = true, s.leaseKey(r, k.lease)
		mustBeEmpty = []*pb.RangeRequest{exclusiveRange(dir), {Key: key}}
	}
	q, _, err := s.putIfEmpty(ctx, id, newEntry(key, rec, k.lease), mustBeEmpty)
	return q, err
}

func newEntry(key []byte, rec record, l lease) entry {
	return entry{KeyValue: &mvccpb.KeyValue{Key: key, Value: rec.encode(), Lease: l.id}, record: rec}
}

// putIfEmpty writes e and runs the reads, unless one of the ranges has a key. The queue has
// only e, or else the keys of those ranges.
func (s *Store) putIfEmpty(ctx context.Context, id keyID, e entry, mustBeEmpty []*pb.RangeRequest, reads ...*pb.RequestOp) (queue, *pb.TxnResponse, error) {
	txn := rpc.If(rpc.Put(e.Key, e.Value, e.Lease))
	txn.Success = append(txn.Success, reads...)
	for _, keys := range mustBeEmpty {
		txn.Compare = append(txn.Compare, rpc.Absent(keys.Key, keys.RangeEnd))
		txn.Failure = append(txn.Failure, rpc.Get(keys))
	}
	reply, err := s.writeKey(ctx, id, txn)
	if err != nil {
		return queue{}, nil, err
	}
	if reply.Succeeded {
		e.CreateRevision, e.ModRevision = reply.Header.GetRevision(), reply.Header.GetRevision()
		return queue{header: reply.Header, entries: []entry{e}}, reply, nil
	}
	q := parseReads(s.dir(id.name), reply)
	if q.index(id.owner) < 0 {
		s.forgetKey(id)
	}
	return q, reply, nil
}

// createTicket writes the owner's key at the end of the queue. It reads the queue
// separately, because etcd applies no other write during a transaction.
func (s *Store) createTicket(ctx context.Context, r driver.Request) (queue, error) {
	id := keyID{r.Name, r.Owner}
	k, err := s.prepareKey(ctx, id, r.TTL)
	if err != nil {
		return queue{}, err
	}
	key := s.leaseKey(r, k.lease)
	if _, err := s.writeKey(ctx, id, rpc.If(rpc.Put(key, s.newRecord(r).encode(), k.lease.id), rpc.Absent(key, nil))); err != nil {
		return queue{}, err
	}
	return s.readCreated(ctx, r, k)
}

// readCreated returns the queue after the key of k was written.
func (s *Store) readCreated(ctx context.Context, r driver.Request, k keyState) (queue, error) {
	q, err := s.reread(ctx, r, k)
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
		Kind: r.Kind.String(), Owner: r.Owner, Created: time.Now().UnixMilli(), Permits: r.Permits, Capacity: r.Capacity,
		Host: s.info.Host, PID: s.info.PID, Program: s.info.Program, Label: s.info.Label,
	}
}

// writeKey sends the request that prepareKey has counted.
func (s *Store) writeKey(ctx context.Context, id keyID, txn *pb.TxnRequest) (*pb.TxnResponse, error) {
	reply, err := s.etcd.Write(ctx, id.name, txn)
	switch {
	case errors.Is(err, driver.ErrUnknown):
	case errors.Is(err, driver.ErrFull): // etcd applies the write that exceeds its quota
		_ = s.discard(ctx, id)
	default:
		s.keyStates.update(id, func(k *keyState) { k.unanswered-- })
		if err != nil {
			s.forgetKey(id)
		}
	}
	return reply, err
}

// forgetKey forgets the state of a key that does not exist.
func (s *Store) forgetKey(id keyID) {
	if k, ok := s.keyStates.remove(id); ok && k.settled() {
		s.keyStates.putIdle(k.lease)
	}
}

// prepareKey finds a lease for id and counts a request that is about to use it.
func (s *Store) prepareKey(ctx context.Context, id keyID, ttl time.Duration) (k keyState, err error) {
	now := s.clock.Now()
	l, ok := s.keyStates.takeIdle(ttl, now, now)
	if !ok {
		if l, err = s.grant(ctx, ttl); err != nil {
			return k, err
		}
	}
	s.keyStates.add(id, keyState{lease: l}, now)
	if k, ok = s.keyStates.update(id, func(k *keyState) { k.unanswered++ }); !ok {
		return k, fmt.Errorf("%w: the owner was released during its request", driver.ErrRefused)
	}
	return k, nil
}

// withdraw removes the owner's key, if q has one, and returns why it cannot hold the lock.
func (s *Store) withdraw(ctx context.Context, r driver.Request, q queue) error {
	if q.index(r.Owner) >= 0 {
		if err := s.discard(ctx, keyID{r.Name, r.Owner}); err != nil {
			return keyRemains(err)
		}
	}
	if err := q.mismatch(r); err != nil {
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
	if queued {
		b.Position = max(q.index(r.Owner)-q.holders(), 0) + 1
	}
	storeutil.HideShortRest(r, b)
	if queued && storeutil.RestBegan(r, b) && storeutil.WorthWaking(b.Position+1, b.Left) {
		s.wakeNext(ctx, r.Name, q.entries[q.index(r.Owner)])
	}
	switch {
	case r.Kind == driver.Permit && q.blocks(r):
		b.Seen = s.permitPlace(r, q, queued)
	case b.Resting:
		b.Seen = seen{holder.KeyValue, q.header.GetRevision()}
	default:
		b.Seen = seen{q.awaited(r, queued).KeyValue, q.header.GetRevision()}
	}
	return b
}

// wakeNext writes a ticket again as it is, which wakes the waiters that watch it. If that fails,
// they only keep an older view of the holder.
func (s *Store) wakeNext(ctx context.Context, name string, e entry) {
	reply, _ := s.change(ctx, name, e.Key, rpc.If(rpc.Put(e.Key, e.Value, e.Lease), rpc.Unchanged(e.KeyValue)...))
	if reply.GetSucceeded() {
		s.keyStates.update(keyID{name, e.Owner}, func(k *keyState) { k.modified = reply.Header.GetRevision() })
	}
}

// awaited returns the one entry whose change may let r proceed.
func (q queue) awaited(r driver.Request, queued bool) entry {
	if !queued {
		return q.entries[slices.IndexFunc(q.entries, func(e entry) bool { return e.conflictsWith(r.Kind) })]
	}
	i := q.index(r.Owner)
	if !q.blocks(r) { // The owner waits for its revoked hold to end.
		return q.entries[i]
	}
	return q.entries[q.blocker(r.Kind, i)]
}
