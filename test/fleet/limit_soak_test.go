//go:build soak

package fleet

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestBusyQueuesLeaveConnectionsToTheApplication(t *testing.T) {
	t.Run("30 clients", func(t *testing.T) { shareServer(t, 3, 0.02) })
	// On two cores, so many polls overlap that they fill the server even if no waiter keeps a connection.
	t.Run("80 clients", func(t *testing.T) { shareServer(t, 8, 0.5) })
}

// shareServer runs ten busy names beside an application that has 70 of 100 connections.
func shareServer(t *testing.T, perName int, maxRefused float64) {
	start := func(t *testing.T) string {
		return pgtest.Start(t, pgtest.Options{Settings: []string{"max_connections=100"}}).DatabaseURL(t)
	}
	eachSetup(t, []setup{{"postgres", start, openURL}}, func(t *testing.T, s site) {
		holder, err := openURL(t, s.url)
		servertest.Check(t, err)
		defer holder.Close(t.Context())
		lease, err := holder.Mutex("leader", &holdfast.MutexOptions{TTL: 10 * time.Second}).Lock(t.Context())
		servertest.Check(t, err)
		for range 70 {
			conn, err := pgx.Connect(t.Context(), s.url)
			servertest.Check(t, err)
			defer conn.Close(context.Background())
		}
		var crowds []*crowd
		for i := range 10 {
			crowds = append(crowds, s.gather(t, perName, 20*time.Millisecond, mutex(fmt.Sprint(i), holdfast.MutexOptions{Fair: true})))
			time.Sleep(time.Second)
		}

		grants := func() (n int64) {
			for _, c := range crowds {
				n += c.grants.Load()
			}
			return n
		}
		before, logins, refused := grants(), 0, 0
		for began := time.Now(); time.Since(began) < 20*time.Second; time.Sleep(100 * time.Millisecond) {
			logins++
			if conn, err := pgx.Connect(t.Context(), s.url); err == nil {
				conn.Close(t.Context())
			} else {
				refused++
			}
		}
		t.Logf("%d of %d logins were refused, beside %d grants", refused, logins, grants()-before)
		if float64(refused) > maxRefused*float64(logins) {
			t.Fail()
		}
		servertest.Check(t, lease.Unlock())
	})
}
