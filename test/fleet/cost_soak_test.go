//go:build soak

package fleet

import (
	"context"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// stock has servers with their own limits of connections.
var stock = []setup{
	{"postgres", func(t *testing.T) string { return pgtest.Start(t, pgtest.Options{Defaults: true}).DatabaseURL(t) }, openURL},
	{"mysql", func(t *testing.T) string { return mysqltest.Start(t, mysqltest.Options{Defaults: true}).URL(t) }, openURL},
}

func TestEightyClientsUseAboutOneConnectionEach(t *testing.T) {
	eachSetup(t, stock, func(t *testing.T, s site) {
		c, most := s.gather(t, 80, turn, kinds["mutex"]), 0
		for began := time.Now(); time.Since(began) < 10*time.Second; time.Sleep(100 * time.Millisecond) {
			open := 0
			for _, w := range c.workers {
				open += w.link.Connections()
			}
			most = max(most, open)
			application, err := openURL(t, s.url)
			servertest.Check(t, err)
			servertest.Check(t, application.Close(t.Context()))
		}
		c.awaitRound(t, 10*time.Second)
		t.Logf("the clients had up to %d connections, and %d grants", most, c.grants.Load())
		if most > 88 {
			t.Fail()
		}
	})
}

func TestIdleClientsDoNotFillTheServer(t *testing.T) {
	eachSetup(t, stock, func(t *testing.T, s site) {
		for range 200 {
			client, err := openURL(t, s.url)
			servertest.Check(t, err)
			defer client.Close(context.Background())
			time.Sleep(10 * time.Millisecond)
		}
	})
}

func TestOccasionalLockAndUnlockTakeOneRoundTripEach(t *testing.T) {
	const trip = 100 * time.Millisecond
	eachSetup(t, stock, func(t *testing.T, s site) {
		u, err := url.Parse(s.url)
		servertest.Check(t, err)
		link := servertest.NewLink(t, u.Host)
		client, err := openURL(t, link.URL(s.url))
		servertest.Check(t, err)
		defer client.Close(context.Background())
		var lease *holdfast.Lease
		steps := []func() error{
			func() (err error) { lease, err = client.Mutex("a", nil).Lock(t.Context()); return err },
			func() error { return lease.Unlock() },
		}
		for _, step := range steps { // The first lock creates the tables.
			servertest.Check(t, step())
		}
		link.Delay(trip / 2)
		for i := range 2 * len(steps) {
			time.Sleep(3 * time.Second)
			began := time.Now()
			servertest.Check(t, steps[i%2]())
			if took := time.Since(began); took >= 2*trip {
				t.Errorf("step %d took %v", i, took)
			}
		}
	})
}
