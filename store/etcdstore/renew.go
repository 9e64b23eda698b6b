package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// A renewal is a request to prolong one key, and its result.
type renewal struct {
	id     keyID
	entry  entry
	ttl    time.Duration
	need   time.Duration // a key with this much time left is not prolonged
	ticket bool          // the key has not been granted yet, so it may be shortened to ttl

	lease int64 // the one to restart
	left  time.Duration
	err   error
}

var errUnconfirmed = fmt.Errorf("%w: etcd's current leader did not confirm the lease", driver.ErrUnknown)

// Renew implements driver.Store.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent, start := time.Now(), s.clock.Now()
	rpc.InChunks(len(hs), func(from, to int) {
		all, live, term := s.readOwn(ctx, hs[from:to])
		s.prolong(ctx, start, term, live)
		for i, n := range all {
			if n.err == driver.ErrGone {
				if _, known := s.keyStates.get(n.id); !known {
					n.left, n.err = s.renewDetached(ctx, start, hs[from+i])
				}
			}
			done(from+i, driver.Validity{Sent: sent, TTL: n.left}, n.err)
		}
	})
}

// PatientRenewals implements driver.Store.
func (s *Store) PatientRenewals() int { return storeutil.PatientRenewals }

// readOwn reads the keys of hs, because a keep-alive also succeeds for a deleted key. It
// returns a renewal for each, those of them that have no error yet, and the Raft term.
func (s *Store) readOwn(ctx context.Context, hs []driver.Hold) (all []renewal, live []*renewal, term uint64) {
	all, keys := make([]renewal, len(hs)), make([][]byte, len(hs))
	for i, h := range hs {
		all[i] = renewal{id: keyID{h.Name, h.Owner}, ttl: h.TTL, need: h.TTL}
		k, _ := s.keyStates.get(all[i].id)
		if keys[i] = k.key; k.key == nil {
			keys[i] = []byte(s.dir(h.Name) + firstLeaf)
		}
	}
	kvs, term, err := s.etcd.Read(ctx, keys)
	for i := range all {
		n := &all[i]
		switch e, ok := parseEntry(kvs[i]); {
		case err != nil:
			n.err = err
		case !ok || !e.ownedBy(n.id.owner) || hs[i].Token != 0 && hs[i].Token != e.token():
			n.err = driver.ErrGone
		case e.State == revoked:
			n.err = driver.ErrRevoked
		default:
			n.entry, live = e, append(live, n)
		}
	}
	return all, live, term
}

// prolong sets the result of each renewal, counted from start. The entries must come from
// a linearizable request that was sent after start and answered in the given Raft term.
//
// A leader answers keep-alives alone, even after it has been replaced, so a reply from an
// earlier term proves nothing. Any leader of a later term takes over after start, and
// then gives each lease its full TTL.
func (s *Store) prolong(ctx context.Context, start time.Time, term uint64, all []*renewal) {
	var due []*renewal
	for _, n := range all {
		if n.err = s.prepareLease(ctx, start, n); n.err == nil && n.left < n.need {
			due = append(due, n)
		}
	}
	s.keepAlive(ctx, start, term, due)
}

// prepareLease is the part of prolong that moves a key if its lease does not suit.
func (s *Store) prepareLease(ctx context.Context, start time.Time, n *renewal) error {
	var moves, overlapped bool
	k, ok := s.keyStates.update(n.id, func(k *keyState) {
		if overlapped = k.hasMover; overlapped {
			return
		}
		k.key, k.value, k.created, k.modified = n.entry.Key, n.entry.Value, n.entry.CreateRevision, n.entry.ModRevision
		k.woken, k.cleared = false, false
		n.lease, n.left = k.lease.id, k.lease.expiry.Sub(start)
		if n.ticket && k.lease.seconds > seconds(n.ttl) {
			n.left = 0
		}
		moves = k.moving || n.entry.Lease != k.lease.id || n.left < n.need && k.lease.seconds != seconds(n.ttl)
		k.hasMover = moves
	})
	switch {
	case !ok:
		return driver.ErrGone
	case overlapped:
		return errUnconfirmed
	case !moves:
		return nil
	}
	defer s.keyStates.update(n.id, func(k *keyState) { k.hasMover = false })
	ctx, cancel := context.WithTimeout(ctx, 2*s.timeout) // No other renewal can succeed meanwhile.
	defer cancel()
	err := s.move(ctx, start, n)
	// A full cluster grants no lease, but restarts the longer one of an extension. That
	// counts only if the key is on that lease, and no request can still move it.
	if errors.Is(err, driver.ErrFull) && !n.ticket && k.lease.seconds > seconds(n.ttl) && !k.moving && n.entry.Lease == k.lease.id {
		return nil
	}
	return err
}

// keepAlive is the part of prolong that restarts leases. It writes no key and shortens
// nothing, so it may overlap the owners' other calls.
func (s *Store) keepAlive(ctx context.Context, start time.Time, term uint64, due []*renewal) {
	var ids []int64
	for _, n := range due {
		ids = append(ids, n.lease)
	}
	replies, err := s.etcd.KeepAlive(ctx, ids, term)
	for i, n := range due {
		switch {
		case i >= len(replies):
			n.err = err
		case replies[i] <= 0 && n.left <= 0:
			n.err = driver.ErrGone
		case replies[i] <= 0: // The leader may lag behind its follower. The next read decides.
			n.err = errUnconfirmed
		default:
			n.left = replies[i]
			s.keyStates.update(n.id, func(k *keyState) {
				if k.lease.id != ids[i] || k.moving || k.hasMover { // a move has not allowed for this time
					n.err = errUnconfirmed
				} else {
					k.lease.expiry = clock.Later(k.lease.expiry, start.Add(n.left))
				}
			})
			s.auditIfDue(n.id, start)
		}
	}
}

// move attaches a key to another lease, because the TTL of a lease is fixed. The key keeps
// its create revision, and so its token. The write makes earlier, delayed moves fail.
func (s *Store) move(ctx context.Context, start time.Time, n *renewal) (err error) {
	l, reused := s.keyStates.takeIdle(n.ttl, s.clock.Now(), start.Add(n.left))
	if !reused {
		if l, err = s.grant(ctx, max(n.ttl, n.left)); err != nil {
			return err
		}
	}
	var wasMoving bool
	old, _ := s.keyStates.update(n.id, func(k *keyState) { wasMoving, k.moving = k.moving, true })
	if err := s.attach(ctx, n.id, n.entry, l); reused && errors.Is(err, rpctypes.ErrLeaseNotFound) {
		s.keyStates.clearIdle()
		return s.move(ctx, start, n)
	} else if errors.Is(err, driver.ErrFull) {
		// etcd applies the write that fills it, although it replies with an error.
		_, live, _ := s.readOwn(ctx, []driver.Hold{{Name: n.id.name, Owner: n.id.owner, Token: n.entry.token()}})
		if len(live) == 0 || live[0].entry.Lease != n.entry.Lease {
			return fmt.Errorf("%w: %v", driver.ErrUnknown, err)
		}
		s.keyStates.update(n.id, func(k *keyState) { k.moving = wasMoving })
		return err
	} else if err != nil {
		return err
	}
	s.keyStates.update(n.id, func(k *keyState) { k.moveTo(l) })
	n.lease, n.left = l.id, l.expiry.Sub(start)
	if old.unanswered > 0 {
		// A stray request may use the old lease. If this fails, its key expires with it.
		_ = s.etcd.Revoke(ctx, old.lease.id)
	}
	return nil
}

// attach writes e with the lease l, unless anything but a downgrade has changed its key.
func (s *Store) attach(ctx context.Context, id keyID, e entry, l lease) error {
	reply, err := s.change(ctx, id.name, e.Key, rpc.If(rpc.Put(e.Key, e.Value, l.id), rpc.Unchanged(e.KeyValue)...))
	if err != nil || reply.Succeeded {
		return err
	}
	if e.kind() == driver.Write {
		_, live, _ := s.readOwn(ctx, []driver.Hold{{Name: id.name, Owner: id.owner, Token: e.token()}})
		if len(live) == 1 && live[0].entry.kind() == driver.Read && live[0].entry.Lease == e.Lease {
			return s.attach(ctx, id, live[0].entry, l)
		}
	}
	return errUnconfirmed
}

func (s *Store) grant(ctx context.Context, ttl time.Duration) (lease, error) {
	sent := s.clock.Now()
	reply, err := s.etcd.Grant(ctx, seconds(ttl))
	expiry := sent.Add(time.Duration(reply.GetTTL()) * time.Second)
	return lease{id: reply.GetID(), seconds: seconds(ttl), expiry: expiry, audit: &leaseAudit{next: expiry}}, err
}
