package mysqlstore

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestWaitersStayOutWhenTablesAreErased(t *testing.T) {
	for name, reset := range map[string]string{
		"dropped":   "DROP DATABASE @",
		"recreated": "DROP DATABASE @; CREATE DATABASE @",
		"emptied":   "TRUNCATE holdfast_locks; TRUNCATE holdfast_locks_queue; TRUNCATE holdfast_locks_shared",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := newURL(t)
			database := mysqltest.Config(t, url).DBName
			clientURL := url
			if name == "dropped" { // Without its database, the plain URL cannot connect.
				clientURL += "?table=" + database + ".holdfast_locks"
			}
			backendtest.ErasedTables(t, func() driver.Store { return open(t, clientURL).Store }, func() {
				mysqltest.Exec(t, url, strings.ReplaceAll(reset, "@", database))
			})
		})
	}
}

func TestCleanupLeavesPinnedRows(t *testing.T) {
	url := newURL(t)
	backendtest.Pins(t, open(t, url).init().backend, func() { mysqltest.Exec(t, url, "UPDATE holdfast_locks SET expires_at = 1 WHERE token > 0") })
}

func TestTableInADatabaseOfItsOwn(t *testing.T) {
	t.Parallel()
	url, own := newURL(t), servertest.Name()
	open(t, url).init()
	f := open(t, url+"?table="+own+".locks")
	wantError(t, f.try("a"), driver.ErrRefused, "already has lock tables")
	h := f.init().acquire("a")
	permit := backendtest.Take(t, f.Store, "b", 1, 1)
	mysqltest.Exec(t, url, "DROP DATABASE "+mysqltest.Config(t, url).DBName)
	f.backend.reconnect()
	f.release(h)
	f.release(permit)
}

func TestDoctorNamesOtherWriters(t *testing.T) {
	s := mysqltest.Shared(t)
	f := open(t, s.AdminURL()+mysqltest.Config(t, s.URL(t)).DBName)
	found, err := f.backend.writers(t.Context())
	if err != nil || !strings.Contains(found.Found, "'app'@'%'") || strings.Contains(found.Found, "'root'@'127.0.0.1'") {
		t.Errorf("the finding is %+v, %v", found, err)
	}
}
