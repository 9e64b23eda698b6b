//go:build soak

package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// The replica lags without end.
func TestConformanceThroughSplittingProxy(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{Binlog: true})
	url, replica := s.URL(t), s.StartReplica(t)
	proxy := replica.StartSplitter(t)
	replica.Link.DropReplies()
	url = servertest.WithAddr(t, url, proxy.Addr)
	if got := mysqltest.Exec(t, url, "SELECT @@read_only"); got == "0" || proxy.Reads.Swap(0) != 1 {
		t.Fatal("the proxy does not send reads to the replica")
	}

	check(t, ping(t, url))
	open(t, url).init().wantFinding("role", driver.Fine)
	wantError(t, ping(t, servertest.WithAddr(t, url, replica.Addr())), holdfast.ErrRefused, "read-only")
	t.Run("conformance", func(t *testing.T) {
		conform(t, s, func(tb testing.TB, url string) *fixture { return open(tb, servertest.WithAddr(tb, url, proxy.Addr)) })
	})
	if n := proxy.Reads.Load(); n > 0 {
		t.Errorf("%d reads went to the replica", n)
	}
}

// Aurora marks its readers in this way.
func TestReadOnlyEngineIsRefused(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{})
	url := s.URL(t)
	open(t, url).init().acquire("a")
	s.RestartWith(t, "innodb-read-only")
	f := open(t, url)
	wantError(t, ping(t, url), holdfast.ErrRefused, "read-only")
	wantError(t, f.try("b"), driver.ErrRefused, "read-only")
	_, err := f.Get(t.Context(), "a")
	wantError(t, err, driver.ErrRefused, "read-only")
	if holds, err := f.Inspect(t.Context(), ""); len(holds) != 1 {
		t.Errorf("Inspect = %v, %v, want the one hold", holds, err)
	}
}

func TestSemiSynchronousTimeout(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{Binlog: true})
	if !s.MariaDB() {
		t.Skip("not applicable: MySQL needs a plugin; TestReplicationThatCanFallBack has its variables")
	}
	f := open(t, s.URL(t))
	replica := s.StartReplica(t)
	s.Exec(t, "SET GLOBAL rpl_semi_sync_master_enabled = ON")
	f.wantFinding("replication", driver.Critical) // the replica does not confirm commits yet
	replica.Exec(t, "STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled = ON; START SLAVE")
	s.Exec(t, "CREATE DATABASE confirmed") // it waits for the replica
	f.wantFinding("replication", driver.Warning)
	s.Exec(t, "SET GLOBAL rpl_semi_sync_master_timeout = 4294967295")
	f.wantFinding("replication", driver.Fine)
}
