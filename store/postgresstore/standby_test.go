package postgresstore

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// A canceled wait for a standby leaves a commit that is visible, but that a failover would lose.
func TestWriteWithoutItsStandbyIsUnconfirmed(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{Settings: []string{"synchronous_standby_names=absent", "synchronous_commit=local"}})
	for _, name := range []string{"url", "pgxpool", "sql"} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t, server)
			check(t, p.open().Init(t.Context(), driver.InitOptions{}))
			p.base += "&synchronous_commit=on&client_min_messages=error"
			s := openers[name](p)
			wantUnconfirmed := func(write func(context.Context) error) {
				t.Helper()
				done := async(func() error { return write(t.Context()) })
				testutil.Eventually(t, "a reply", func() bool {
					server.Exec(t, "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
					return len(done) > 0
				})
				wantError(t, <-done, driver.ErrUnknown, "standby may lack it")
			}
			r, permit := request("a"), request("b")
			permit.Kind, permit.Permits, permit.Capacity = driver.Permit, 1, 1
			for range 2 { // The second round finds its own writes.
				for _, r := range []driver.Request{r, permit} {
					wantUnconfirmed(func(ctx context.Context) error { _, err := s.Try(ctx, r); return err })
				}
				wantUnconfirmed(func(ctx context.Context) error {
					_, err := s.Put(ctx, driver.Put{Name: "v", Version: 1, Data: []byte("x")})
					return err
				})
			}
		})
	}
}
