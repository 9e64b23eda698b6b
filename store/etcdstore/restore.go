package etcdstore

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// A backup has the keys that each lease had at the time. After a restore, a lease that the client
// uses again would keep the key of a former owner alive. Nothing in a reply proves a restore: the
// cluster's ID and term can repeat, and its revision can be raised. So a lease that was used again
// and is still being prolonged has its keys listed, at most once per TTL.

// A leaseAudit is shared by all copies of a lease. It is guarded by keyTable.mu.
type leaseAudit struct {
	needed  bool      // the lease has had another owner since it was last found clean
	next    time.Time // the earliest time of the next audit, on Store.clock
	running bool      // the lease must get no other owner meanwhile

	// suspect is set if the latest audit found a forgotten key. Only the next one deletes it, when
	// it would have expired, because the restore may have erased a later holder that is still at work.
	suspect bool
}

// An auditRequest names a lease, and the only key that it should have.
type auditRequest struct {
	lease lease
	owner keyID
	key   []byte
}

// auditIfDue is called when the lease of id has been restarted.
func (s *Store) auditIfDue(id keyID, now time.Time) {
	if s.keyStates.queueAudit(id, now) {
		s.etcd.Go(s.runAudits)
	}
}

// queueAudit adds the lease of id to the queue of audits if one is due. It reports whether the
// caller must start runAudits.
func (t *keyTable) queueAudit(id keyID, now time.Time) (start bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.byID[id]
	if k == nil {
		return false
	}
	a := k.lease.audit
	if !a.needed || a.running || now.Before(a.next) {
		return false
	}
	a.running = true
	t.audits = append(t.audits, auditRequest{k.lease, id, k.key})
	return len(t.audits) == 1
}

// firstAudit returns the audit that is running, and whether the lease is a suspect.
func (t *keyTable) firstAudit() (_ auditRequest, suspect bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.audits[0], t.audits[0].lease.audit.suspect
}

// finishAudit records the result of the first audit, and reports whether there are more.
func (t *keyTable) finishAudit(found bool, err error, now time.Time) (more bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.audits[0].lease
	*l.audit = leaseAudit{needed: found || err != nil, suspect: found, next: now.Add(time.Duration(l.seconds) * time.Second)}
	t.audits = t.audits[1:]
	return len(t.audits) > 0
}

func (s *Store) runAudits(ctx context.Context) {
	for more := true; more && ctx.Err() == nil; {
		r, suspect := s.keyStates.firstAudit()
		found, err := s.audit(ctx, r, suspect)
		more = s.keyStates.finishAudit(found, err, s.clock.Now())
	}
}

// audit reports whether a lease has the keys of former owners. If remove is set, it deletes them.
func (s *Store) audit(ctx context.Context, r auditRequest, remove bool) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	keys, err := s.etcd.LeaseKeys(ctx, r.lease.id)
	keys = slices.DeleteFunc(keys, func(key []byte) bool { return bytes.Equal(key, r.key) })
	if len(keys) == 0 || !remove {
		return len(keys) > 0, err
	}
	kvs, _, err := s.etcd.Read(ctx, keys)
	if err != nil {
		return true, err
	}
	for _, kv := range kvs {
		e, ok := parseEntry(kv)
		if !ok || e.foreign || e.Lease != r.lease.id || e.Owner == r.owner.owner {
			continue
		}
		if _, err := s.etcd.Txn(ctx, rpc.If(rpc.Delete(e.Key), rpc.Unchanged(kv)...)); err != nil {
			return true, err
		}
	}
	return true, nil
}
