package mysqlstore

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func lock(t *testing.T, c *holdfast.Client, ttl time.Duration) *holdfast.Lease {
	t.Helper()
	lease, err := c.Mutex("k", &holdfast.MutexOptions{TTL: ttl, Wait: testutil.Timeout}).Lock(t.Context())
	check(t, err)
	return lease
}

func TestB009RenewalNeverInserts(t *testing.T) {
	url := newURL(t)
	f := open(t, url)
	h := f.acquire("k")
	mysqltest.Exec(t, url, "DELETE FROM holdfast_locks"+backendtest.LockRows)
	wantError(t, f.renew(h), driver.ErrGone, "")
	f.acquire("k")
	mysqltest.Exec(t, url, "UPDATE holdfast_locks SET expires_at = 1"+backendtest.LockRows)
	wantError(t, f.renew(h), driver.ErrGone, "")
	f.acquire("k")
}

func TestB019LateReleaseLeavesNextHold(t *testing.T) {
	s := mysqltest.Shared(t)
	url, link := s.URL(t), servertest.NewLink(t, s.Addr())
	f, slow := open(t, url), open(t, link.URL(url))
	h := f.acquire("k")
	owner := string(toHex(h.Owner))
	link.HoldRequests(owner)
	result := background(t, func() error {
		_, err := slow.Release(t.Context(), h)
		return err
	})
	link.WaitRequest(t, owner)
	f.release(h)
	next := f.acquire("k")
	link.Resume()
	check(t, result())
	f.wantHeld("k", next.Owner)
}

func TestB047EachStatementOnAnotherConnection(t *testing.T) {
	db := mysqltest.Open(t, newURL(t))
	db.SetMaxIdleConns(0)
	clients := []*holdfast.Client{newClient(t, db), newClient(t, db)}
	for i := range testutil.Rounds(t, 10, 100) {
		check(t, storetest.Unlock(lock(t, clients[i%2], time.Hour)))
	}
}

func TestB097FailedAttemptsKeepNoConnection(t *testing.T) {
	url := newURL(t)
	open(t, url).acquire("k")
	db := mysqltest.Open(t, url)
	c := newClient(t, db)
	m := c.Mutex("k", &holdfast.MutexOptions{Wait: time.Millisecond})
	for range testutil.Rounds(t, 20, 1000) {
		_, err := m.TryLock(t.Context())
		wantError(t, err, holdfast.ErrHeld, "")
		if _, err := m.Lock(t.Context()); err == nil {
			t.Fatal("Lock acquired a held lock")
		}
	}
	testutil.Eventually(t, "all connections to be idle", func() bool { return db.Stats().InUse == 0 })
	check(t, errors.Join(c.Close(t.Context()), db.Ping()))
}
