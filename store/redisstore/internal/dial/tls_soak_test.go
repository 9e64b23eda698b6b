//go:build soak

package dial_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

// A dial that outlasts its request leaves a connection in the pool, with unread session tickets.
func TestUnusedTLSConnectionIsKeptUnlessClosed(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true})
	for command, want := range map[string]int32{"LIST": 1, "KILL": 2} {
		config, err := redisurl.Parse(s.URL()+"?tls_ca="+s.CAFile()+"&tls_cert="+s.CertFile()+"&tls_key="+s.KeyFile(), noEnv)
		servertest.Check(t, err)
		var dials atomic.Int32
		next := config.Redis.Dialer
		config.Redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
			dials.Add(1)
			return next(ctx, network, addr)
		}
		config.Redis.MinIdleConns, config.Redis.PoolSize = 1, 1
		rdb := dial.NewClient(config.Redis, time.Minute)
		defer rdb.Close()
		testutil.Eventually(t, "the pool has a connection", func() bool { return rdb.PoolStats().TotalConns == 1 })
		s.Do("CLIENT", command, "TYPE", "normal")
		if err := rdb.Ping(t.Context()).Err(); err != nil || min(dials.Load(), 2) != want {
			t.Errorf("after CLIENT %s: %v with %d dials, want success with %d", command, err, dials.Load(), want)
		}
	}
}
