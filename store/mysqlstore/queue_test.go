package mysqlstore

import (
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestTicketFormat(t *testing.T) {
	url := newURL(t)
	f, r := openDSN(t, url, "timestamp=1700000000"), backendtest.FairRequest("a")
	f.acquire("a")
	mysqltest.Exec(t, url, "DROP TABLE holdfast_locks_queue") // A fair request creates it.
	r.Owner = "c:1"
	f.Try(t.Context(), r)
	const want = "1258613504894522363 a 1 c:1 1700000004000000 mutex 0 1700000000000000 1"
	if got := mysqltest.Exec(t, url, "SELECT CONCAT_WS(' ', id, name, arrival, owner, expires_at, kind, shared, arrived_at, client LIKE '%pid=1&%') FROM holdfast_locks_queue"); got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	if hs, err := f.Inspect(t.Context(), "a"); len(hs) != 1 || hs[0].Waiters != 1 {
		t.Errorf("Inspect returned %+v, %v, want one waiter", hs, err)
	}
}

func TestTicketCleanup(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "timestamp=100&sql_safe_updates=1").init()
	mysqltest.Exec(t, url, "INSERT INTO holdfast_locks_queue VALUES (1, 'a', 1, 'old', 39e6, 'read', 1, 0, '', 0, 0), (2, 'a', 2, 'recent', 41e6, 'read', 1, 0, '', 0, 0)")
	_, err := f.backend.Sweep(t.Context(), "")
	check(t, err)
	if got := mysqltest.Exec(t, url, "SELECT GROUP_CONCAT(owner) FROM holdfast_locks_queue"); got != "recent" {
		t.Errorf("the cleanup left %q", got)
	}
}

func TestOnlyFairLocksNeedTheQueueTable(t *testing.T) {
	s, name := mysqltest.Shared(t), servertest.Name()
	url := fmt.Sprintf("mysql://%s:s3cret@%s/%[1]s", name, s.Addr())
	script, err := Schema(url)
	check(t, err)
	s.Exec(t, fmt.Sprintf(`CREATE DATABASE %s; CREATE USER %[1]s IDENTIFIED BY 's3cret'; %s
		REVOKE ALL ON holdfast_locks_queue FROM %[1]s; DROP TABLE holdfast_locks_queue`, name, script))
	f := open(t, url)
	h := f.acquire("a")
	_, err = f.Inspect(t.Context(), "")
	check(t, err)
	f.release(h)
	wantError(t, backendtest.TryFair(t, f, "a"), driver.ErrRefused, "holdfast init --print")
	wantError(t, f.Init(t.Context(), driver.InitOptions{}), driver.ErrRefused, "holdfast init --print")
	f.wantFinding("queue", driver.Warning)

	s.Exec(t, script)
	f.wantFinding("queue", driver.Fine)
	backendtest.Tickets(t, f.backend)
}
