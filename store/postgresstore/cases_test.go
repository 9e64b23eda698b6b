package postgresstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func TestB009RenewalNeverInserts(t *testing.T) {
	p := shared(t)
	s := p.open()
	h := s.acquire("a")
	p.exec("DELETE FROM holdfast_locks" + lockRows)
	wantError(t, s.renew(h), driver.ErrGone, "")
	s.acquire("a")
	wantError(t, s.renew(h), driver.ErrGone, "")
	p.exec("UPDATE holdfast_locks SET expires_at = now()" + lockRows)
	wantError(t, s.renew(h), driver.ErrGone, "")
	s.acquire("a")
}

func TestB097FailedAttemptsKeepNoConnection(t *testing.T) {
	p := shared(t)
	p.open().acquire("a")
	db := p.db(false)
	db.SetMaxOpenConns(10)
	db.SetMaxIdleConns(10)
	c, err := New(db, p.options())
	check(t, err)
	defer c.Close(t.Context())
	m := c.Mutex("a", &holdfast.MutexOptions{TTL: time.Hour, Wait: 2 * time.Millisecond})
	for range testutil.Rounds(t, 30, 1000) {
		_, err := m.TryLock(t.Context())
		wantError(t, err, holdfast.ErrHeld, "")
		_, err = m.Lock(t.Context())
		wantError(t, err, holdfast.ErrHeld, "")
	}
	testutil.Eventually(t, "an idle pool", func() bool { return db.Stats().InUse == 0 })
	if n := db.Stats().OpenConnections; n > sqlstore.MaxCalls+1 {
		t.Errorf("%d connections are open", n)
	}
}
