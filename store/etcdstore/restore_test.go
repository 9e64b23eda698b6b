package etcdstore

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// renewAndAudit renews h as if a TTL had passed, and waits for any audit of its lease.
func (f *fixture) renewAndAudit(h driver.Hold) {
	id := keyID{h.Name, h.Owner}
	f.s.keyStates.update(id, func(k *keyState) { k.lease.audit.next = time.Time{} })
	check(f.t, renew(f.t.Context(), f.s, h))
	testutil.Eventually(f.t, "the audit has ended", func() (ended bool) {
		f.s.keyStates.update(id, func(k *keyState) { ended = !k.lease.audit.running })
		return ended
	})
}

func TestReusedLeaseKeepsNoRestoredKey(t *testing.T) {
	f := newFixture(t)
	ended := acquire(t, f.s, request("ended"))
	backup := f.entries("ended")[0]
	release(t, f.s, ended)
	must(f.raw.Put(t.Context(), string(backup.Key), string(backup.Value), clientv3.WithLease(clientv3.LeaseID(backup.Lease))))(t)

	h := acquire(t, f.s, request("k"))
	wantEqual(t, "the lease", f.entries("k")[0].Lease, backup.Lease)
	f.renewAndAudit(h)
	wantBusy(t, f.other, request("ended")) // an erased holder may still be at work
	f.renewAndAudit(h)
	acquire(t, f.other, request("ended"))
	release(t, f.s, h)
}

func TestLeaseIsAuditedOnlyOnceAfterItsReuse(t *testing.T) {
	f := newFixture(t)
	for want := range 2 {
		h := acquire(t, f.s, request("k"))
		for range 3 {
			f.renewAndAudit(h)
		}
		wantEqual(t, "the audits", f.count("LeaseTimeToLive"), want)
		release(t, f.s, h)
	}
}
