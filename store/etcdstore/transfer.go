package etcdstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// Transfer implements driver.Transferer. It changes only the key's value and lease, so the
// hold keeps its create revision, and with it its token and its place before the waiters.
func (s *Store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent, start := time.Now(), s.clock.Now()
	e, l, err := s.rewriteHolder(ctx, t.From, t.TTL, func(r *record) bool {
		if r.Owner != t.From.Owner && r.Owner != t.To {
			return false
		}
		r.Owner, r.Detached = t.To, t.Detached
		r.Host, r.PID, r.Program, r.Label = s.info.Host, s.info.PID, s.info.Program, s.info.Label
		return true
	})
	if err != nil {
		return driver.Grant{}, err
	}
	if id := (keyID{t.From.Name, t.To}); !t.Detached {
		s.keyStates.remove(id) // that of an earlier copy of the request
		s.keyStates.add(id, keyState{key: e.Key, value: e.encode(), created: e.CreateRevision, lease: l}, start)
	}
	// A stray request of the old owner may use its lease. If this fails, its key expires with it.
	if old, _ := s.keyStates.remove(keyID{t.From.Name, t.From.Owner}); old.unanswered > 0 {
		_ = s.etcd.Revoke(ctx, old.lease.id)
	}
	return driver.Grant{
		Hold:  driver.Hold{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, Token: e.token(), TTL: t.TTL},
		First: e.token(), Last: e.token(),
		Validity: driver.Validity{Sent: sent, TTL: l.expiry.Sub(start)},
	}, nil
}

// renewDetached renews a hold that has no keyState, and returns its time left since start. It
// writes the key, because another client's concurrent write could undo a keep-alive.
func (s *Store) renewDetached(ctx context.Context, start time.Time, h driver.Hold) (time.Duration, error) {
	_, l, err := s.rewriteHolder(ctx, h, h.TTL, func(r *record) bool { return r.Detached && r.Owner == h.Owner })
	if err != nil {
		return 0, err
	}
	return l.expiry.Sub(start), nil
}

// expiryPause is the time between reads of a key whose lease has ended.
const expiryPause = 50 * time.Millisecond

// rewriteHolder edits the record of the mutex hold with the name and token of h, and attaches
// its key to a new lease that lasts for ttl, and no less than the old one. Whoever knows the
// old lease can then no longer affect the key. It returns ErrGone if edit reports false.
func (s *Store) rewriteHolder(ctx context.Context, h driver.Hold, ttl time.Duration, edit func(*record) bool) (entry, lease, error) {
	for { // repeats only if the key changed after it was read, or is about to expire
		q, err := s.readUpTo(ctx, h.Name, h.Token)
		if err != nil {
			return entry{}, lease{}, err
		}
		if len(q.entries) == 0 {
			return entry{}, lease{}, driver.ErrGone
		}
		e := q.entries[0]
		id := keyID{h.Name, e.Owner}
		switch {
		case e.foreign, e.kind() != driver.Mutex, e.State == resting, h.Token != 0 && h.Token != e.token(), !edit(&e.record):
			return entry{}, lease{}, driver.ErrGone
		case e.State == revoked:
			return entry{}, lease{}, driver.ErrRevoked
		}
		if l, ok, err := s.replaceLease(ctx, id, e, ttl); ok || err != nil {
			return e, l, err
		}
	}
}

// replaceLease writes the record of e with a new lease, unless the key has changed. The key
// belongs to id until then.
func (s *Store) replaceLease(ctx context.Context, id keyID, e entry, ttl time.Duration) (l lease, ok bool, err error) {
	left, err := s.etcd.TimeToLive(ctx, e.Lease)
	if err != nil {
		return l, false, err
	}
	if left == 0 { // The lease has ended, or the leader lags. The next read decides.
		backoff.Sleep(ctx, expiryPause)
		return l, false, nil
	}
	if k, ok := s.keyStates.update(id, func(k *keyState) { k.moving = true }); ok {
		left = max(left, k.lease.expiry.Sub(s.clock.Now()))
	}
	if l, err = s.grant(ctx, max(ttl, left)); err != nil {
		return l, false, err
	}
	reply, err := s.change(ctx, id.name, e.Key, rpc.If(rpc.Put(e.Key, e.encode(), l.id), rpc.Unchanged(e.KeyValue)...))
	if reply.GetSucceeded() {
		_ = s.etcd.Revoke(ctx, e.Lease) // Otherwise it expires.
	}
	return l, reply.GetSucceeded(), err
}
