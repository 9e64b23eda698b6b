//go:build soak

package postgresstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// The standby gets every read that Pgpool-II may balance, and lags without end.
func TestConformanceThroughPgpool(t *testing.T) {
	t.Parallel()
	primary := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, primary)
	standby := primary.StartReplica(t)
	pooled := p.via(standby.StartPgpool(t).Addr())
	standby.Link.DropReplies()
	if got := pgtest.Exec(t, pooled.base, "SELECT current_setting('transaction_read_only')"); got != "on" {
		t.Fatal("Pgpool-II does not send reads to the standby")
	}

	for _, open := range openers {
		s := open(pooled)
		check(t, s.Ping(t.Context()))
		s.release(s.acquire("a"))
		wantFindings(t, s, driver.Fine, "role", "schema", "queue", "readers", "values")
	}
	wantError(t, p.via(standby.Addr()).open().Ping(t.Context()), driver.ErrRefused, "connect to the primary")
	backendtest.ReadersAndWriters(t, 30, pooled.client(), pooled.client())
	backendtest.PermitHolders(t, 30, pooled.client(), pooled.client())
	drivertest.Run(t, drivertest.Harness{
		Unit: 400 * time.Millisecond, Parallel: true,
		Place: func(tb testing.TB) func() driver.Store {
			url := pooled.base + "&table=" + p.role + "." + servertest.Name()
			return func() driver.Store { return openURL(tb, url).Store }
		},
	})
}
