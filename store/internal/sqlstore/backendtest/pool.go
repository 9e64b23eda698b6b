package backendtest

import (
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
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
	if _, err := c.Mutex("other", options).TryLock(t.Context()); err == nil || !strings.Contains(err.Error(), "a pool of its own") {
		t.Errorf("TryLock returned %v", err)
	}
}
