package backendtest

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
)

// ErrorsNameFullPool fills db, which c uses with the default timeout. It takes a few seconds.
func ErrorsNameFullPool(t *testing.T, c *holdfast.Client, db *sql.DB) {
	const size = 4
	db.SetMaxOpenConns(size)
	options := &holdfast.MutexOptions{TTL: 3 * time.Second}
	lease, err := c.Mutex("held", options).Lock(t.Context())
	check(t, err)
	for range size {
		conn, err := db.Conn(t.Context())
		check(t, err)
		defer conn.Close()
	}
	testutil.Receive(t, "the loss", lease.Context().Done())
	if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) || !strings.Contains(err.Error(), "a pool of its own") {
		t.Errorf("the lease ended with %v", err)
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, name := range []string{"a", "b", "c"} { // All but the first wait in a batch.
		wg.Go(func() {
			if _, err := c.Mutex(name, options).TryLock(t.Context()); err == nil || !strings.Contains(err.Error(), "a pool of its own") {
				t.Errorf("TryLock returned %v", err)
			}
		})
	}
}

// LossNamesIdleConnections gives db, which c uses, more idle connections than a lease has time to
// try. Forget must make them all silent. It takes ten seconds.
func LossNamesIdleConnections(t *testing.T, c *holdfast.Client, db *sql.DB, forget func()) {
	const size = 30
	db.SetMaxOpenConns(size)
	db.SetMaxIdleConns(size)
	var conns []*sql.Conn
	for range size {
		conn, err := db.Conn(t.Context())
		check(t, err)
		conns = append(conns, conn)
	}
	for _, conn := range conns {
		conn.Close()
	}
	lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 10 * time.Second}).Lock(t.Context())
	check(t, err)
	forget()
	testutil.Receive(t, "the loss", lease.Context().Done())
	if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) || !strings.Contains(err.Error(), "idle connections") {
		t.Errorf("the lease ended with %v", err)
	}
	if db.Stats().Idle == 0 {
		t.Error("the store has drained the application's pool")
	}
}

// CloseOnSilentNetwork closes s after a request that got no reply. It uses db, which connects
// through link.
func CloseOnSilentNetwork(t *testing.T, s *locks.Store, db *sql.DB, link *servertest.Link) {
	check(t, s.Ping(t.Context()))
	link.Stall()
	defer link.Heal()
	link.ClearHistory()
	ctx, cancel := context.WithCancel(t.Context())
	var request sync.WaitGroup
	request.Go(func() { _ = s.Ping(ctx) })
	link.WaitRequest(t, "")
	cancel()
	request.Wait()
	check(t, s.Close(t.Context()))
	testutil.Eventually(t, "the return of the connection", func() bool { return db.Stats().InUse == 0 })
	check(t, db.Close())
}
