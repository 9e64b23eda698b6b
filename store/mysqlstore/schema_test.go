package mysqlstore

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// TestStoredFormat pins schema version 2, which clients of all releases must share.
func TestStoredFormat(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "timestamp=1700000000").init()
	want := func(query, want string) {
		t.Helper()
		if got := mysqltest.Exec(t, url, query); got != want {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	const row = "SELECT CONCAT_WS(' ', name, state, owner, token, granted_at, expires_at, wanted_at, request > 0, client) FROM holdfast_locks" + backendtest.LockRows
	want("SELECT CONCAT_WS(' ', id, version, token_floor, swept_at) FROM holdfast_locks_meta", "1 2 0 0")
	want("SELECT CONCAT_WS(' ', HEX(name), state, token, granted_at, expires_at, request = @@server_id) FROM holdfast_locks",
		"03 free 1700000000000000 0 7258118400000000 1")
	ops := []*sqlstore.Op{{Name: "ä", Owner: "o:1", TTL: time.Second}}
	check(t, f.backend.Acquire(t.Context(), "pid=1", ops))
	want(row, "ä held o:1 1700000000000000 1700000000000000 1700000001000000 0 1 pid=1")
	f.wantHeld("ä", "o:1")
	check(t, f.backend.Release(t.Context(), again(ops, 0)))
	want(row, "ä free o:1 1700000000000000 1700000000000000 1700000000000000 1700000000000000 1 pid=1")

	// Later releases can add columns, and states that exclude this one.
	mysqltest.Exec(t, url, "ALTER TABLE holdfast_locks ADD extra INT; UPDATE holdfast_locks SET state = 'later', expires_at = 2 * expires_at")
	open(t, url).wantHeld("ä", "o:1")
}

func TestConcurrentFirstUse(t *testing.T) {
	url := newURL(t)
	for round := range testutil.Rounds(t, 2, 50) {
		var results []func() error
		for i := range 12 {
			f := open(t, fmt.Sprint(url, "?table=t", round))
			results = append(results, background(t, func() error { return errors.Join(f.try(fmt.Sprint(i)), f.Close(t.Context())) }))
		}
		for _, result := range results {
			check(t, result())
		}
	}
}

func TestReadersCreateNoTables(t *testing.T) {
	url := newURL(t)
	f := open(t, url)
	_, err := f.Inspect(t.Context(), "")
	check(t, errors.Join(err, f.Ping(t.Context())))
	f.wantFinding("role", driver.Fine)
	f.wantFinding("probe", driver.Fine)
	if table := mysqltest.Exec(t, url, "SHOW TABLES"); table != "" {
		t.Errorf("%s was created", table)
	}
}

func TestUserWithoutDDLRights(t *testing.T) {
	s := mysqltest.Shared(t)
	user, db := servertest.Name(), servertest.Name()+"-x"
	s.Exec(t, fmt.Sprintf("CREATE DATABASE `%s`; CREATE USER %s IDENTIFIED BY 's3cret'", db, user))
	url := fmt.Sprintf("mysql://%s:s3cret@%s/%s?table=order", user, s.Addr(), db)
	wantError(t, open(t, url).try("a"), driver.ErrRefused, "grants")
	s.Exec(t, fmt.Sprintf("GRANT SELECT ON `%s`.* TO %s", db, user))
	wantError(t, open(t, url).try("a"), driver.ErrRefused, "holdfast init --print")
	open(t, url).wantFinding("probe", driver.Critical)
	s.Exec(t, fmt.Sprintf("REVOKE SELECT ON `%s`.* FROM %s", db, user))

	script, err := Schema(url)
	check(t, err)
	s.Exec(t, script+script)
	f := open(t, url).init()
	checkLifeCycle(t, f, f, "a", "b")
	backendtest.SharedBatch(t, f, f.backend)
	backendtest.PermitBatch(t, f, f.backend)
	backendtest.ValueStatements(t, f.Store, f.backend)
	s.Exec(t, fmt.Sprintf("UPDATE `%s`.`order` SET expires_at = 1", db))
	_, err = f.backend.Sweep(t.Context(), "")
	check(t, err)
	f.wantFinding("schema", driver.Fine)
	f.wantFinding("readers", driver.Fine)
	s.Exec(t, fmt.Sprintf("REVOKE DELETE ON `%s`.order_shared FROM %s", db, user))
	f.wantFinding("readers", driver.Warning)
	f.wantFinding("values", driver.Fine)
	s.Exec(t, fmt.Sprintf("REVOKE UPDATE ON `%s`.order_values FROM %s", db, user))
	f.wantFinding("values", driver.Warning)
}

func TestAccountWithAHost(t *testing.T) {
	s := mysqltest.Shared(t)
	user, db := servertest.Name(), mysqltest.Config(t, s.URL(t)).DBName
	s.Exec(t, fmt.Sprintf("CREATE USER %s@'127.0.0.1'", user))
	url := fmt.Sprintf("mysql://%s@%s/%s", user, s.Addr(), db)
	wantError(t, open(t, url).try("a"), driver.ErrRefused, "the account's host")
	s.Exec(t, fmt.Sprintf("GRANT SELECT ON %s.* TO %s@'127.0.0.1'", db, user))
	wantError(t, open(t, url).try("a"), driver.ErrRefused, "the account's host")

	script, err := Schema(url)
	check(t, err)
	s.Exec(t, strings.ReplaceAll(script, "@'%'", "@'127.0.0.1'"))
	check(t, open(t, url).try("a"))
}

func TestTableOfAnotherShape(t *testing.T) {
	for change, want := range map[string]string{
		"ALTER TABLE holdfast_locks MODIFY name VARCHAR(255) NOT NULL":                               "name varbinary(1024)",
		"ALTER TABLE holdfast_locks DROP PRIMARY KEY":                                                "primary key",
		"ALTER TABLE holdfast_locks DROP PRIMARY KEY, ADD PRIMARY KEY (name, granted_at)":            "another shape",
		"ALTER TABLE holdfast_locks ADD i INT NOT NULL, DROP PRIMARY KEY, ADD PRIMARY KEY (name, i)": "name alone",
		"ALTER TABLE holdfast_locks MODIFY expires_at INT":                                           "expires_at bigint",
		"DROP TABLE holdfast_locks, holdfast_locks_meta; CREATE TABLE holdfast_locks (id INT)":       "another shape",
		"UPDATE holdfast_locks_meta SET version = 1; ALTER TABLE holdfast_locks DROP permits":        "drop the tables holdfast_locks, holdfast_locks_meta,",
		"ALTER TABLE holdfast_locks_meta DROP version":                                               "another table",
		"UPDATE holdfast_locks_meta SET version = 3":                                                 "upgrade Holdfast",
	} {
		url := newURL(t)
		running := open(t, url).init()
		mysqltest.Exec(t, url, "UPDATE holdfast_locks SET expires_at = 1e9; "+change)
		wantError(t, open(t, url).try("a"), driver.ErrRefused, want)
		if strings.Contains(change, "version") && !strings.Contains(change, "permits") {
			wantError(t, running.try("a"), driver.ErrRefused, want)
		}
	}
}
