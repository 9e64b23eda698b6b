package etcdstore

import (
	"context"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// Release implements driver.Store. Keys, leases and, after a loss of data, revisions are
// used again, so each write compares the value, which contains the owner ID.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	id := keyID{h.Name, h.Owner}
	k, known := s.keyStates.remove(id)
	freed, err := s.release(ctx, h, k)
	if err != nil && known {
		k.ending = true
		s.keyStates.add(id, k, s.clock.Now())
	}
	return driver.Released{Freed: freed, Waiters: -1}, err
}

func (s *Store) release(ctx context.Context, h driver.Hold, k keyState) (freed bool, err error) {
	if k.key != nil && k.settled() && h.Rest == 0 {
		reply, err := s.change(ctx, h.Name, k.key, rpc.If(rpc.Delete(k.key), rpc.HasValue(k.key, k.value)))
		if reply.GetSucceeded() {
			s.keyStates.recycle(k)
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	for !freed { // repeats only if the key changed after it was read
		q, err := s.readQueue(ctx, h.Name)
		if err != nil {
			return false, err
		}
		i := q.index(h.Owner)
		if i < 0 {
			break
		}
		if freed, err = s.end(ctx, h, q.entries[i]); err != nil {
			return false, err
		}
	}
	if k.unanswered > 0 {
		if err = s.etcd.Revoke(ctx, k.lease.id); err != nil && freed {
			err = fmt.Errorf("%w: %v", driver.ErrUnknown, err) // no other error allows for the deletion
		}
	}
	return freed, err
}

// discard removes the key of an owner that may try again. Unlike a deletion, a late
// revocation cannot affect the owner's next key.
func (s *Store) discard(ctx context.Context, id keyID) error {
	k, ok := s.keyStates.update(id, func(k *keyState) { k.ending = true })
	if !ok {
		return nil
	}
	err := s.etcd.Revoke(ctx, k.lease.id)
	if err == nil {
		s.keyStates.remove(id)
	}
	return err
}

// end deletes e, or turns it into a tombstone.
func (s *Store) end(ctx context.Context, h driver.Hold, e entry) (bool, error) {
	op := rpc.Delete(e.Key)
	if h.Rest > 0 {
		l, err := s.grant(ctx, h.Rest)
		if err != nil {
			return false, err
		}
		e.State = resting
		op = rpc.Put(e.Key, e.encode(), l.id)
	}
	reply, err := s.change(ctx, h.Name, e.Key, rpc.If(op, rpc.HasValue(e.Key, e.Value)))
	return reply.GetSucceeded(), err
}

// change runs a transaction that concerns only an existing key. Those of different readers
// or permit holders may share a request, because many of them often leave at once.
func (s *Store) change(ctx context.Context, name string, key []byte, txn *pb.TxnRequest) (*pb.TxnResponse, error) {
	if _, leaf := splitKey(key); isShared(leaf) {
		return s.etcd.Write(ctx, string(key), txn)
	}
	return s.etcd.Write(ctx, name, txn)
}

// Break implements driver.Store. It never revokes the etcd lease, which may have other
// keys if it belongs to another library.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	for { // repeats only if the key changed after it was read
		q, err := s.readQueue(ctx, name)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(q.entries[:q.holders()], func(e entry) bool { return e.Owner == owner && e.token() == token })
		if i < 0 {
			return driver.ErrGone
		}
		e := q.entries[i]
		op := rpc.Delete(e.Key)
		switch {
		case now:
		case e.foreign:
			return fmt.Errorf("%w: the holder does not use Holdfast and would keep renewing the lock; free it immediately instead", driver.ErrRefused)
		case e.State != "":
			return nil
		default:
			e.State = revoked
			op = rpc.Put(e.Key, e.encode(), e.Lease)
		}
		if reply, err := s.change(ctx, name, e.Key, rpc.If(op, rpc.Unchanged(e.KeyValue)...)); err != nil || reply.Succeeded {
			return err
		}
	}
}
