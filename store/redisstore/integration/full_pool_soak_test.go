//go:build soak

package integration

import (
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

const smallPool = 4

// onFullPool calls f with a lease on each type of client, after the application has blocked all
// connections of its first pool.
func onFullPool(t *testing.T, pipelinePool int, f func(*testing.T, *holdfast.Client, *holdfast.Lease)) {
	t.Parallel()
	clients := map[string]func(t *testing.T) redis.UniversalClient{
		"single": func(t *testing.T) redis.UniversalClient {
			return redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), PoolSize: smallPool, PipelinePoolSize: pipelinePool})
		},
		"MaxActiveConns": func(t *testing.T) redis.UniversalClient {
			return redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), MaxActiveConns: smallPool, PipelinePoolSize: pipelinePool})
		},
		"cluster with MaxActiveConns": func(t *testing.T) redis.UniversalClient {
			addrs := redistest.SharedCluster(t).Addrs()
			return redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, MaxActiveConns: smallPool, PipelinePoolSize: pipelinePool})
		},
		"cluster": func(t *testing.T) redis.UniversalClient {
			addrs := redistest.SharedCluster(t).Addrs()
			return redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, PoolSize: smallPool, PipelinePoolSize: pipelinePool})
		},
		"sentinel": func(t *testing.T) redis.UniversalClient {
			o := failoverOptions(redistest.SharedGroup(t))
			o.PoolSize, o.PipelinePoolSize = smallPool, pipelinePool
			return redis.NewFailoverClient(o)
		},
	}
	for name, connect := range clients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rdb, prefix := connect(t), "{"+rand.Text()+"}:"
			c, err := redisstore.New(rdb, &redisstore.Options{Prefix: prefix})
			if err != nil {
				t.Fatal(err)
			}
			var wg sync.WaitGroup
			defer wg.Wait()
			defer rdb.Close()
			defer c.Close(canceledContext())
			lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 6 * time.Second}).Lock(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for range 2 * smallPool { // Concurrent dials can exceed MaxActiveConns.
				wg.Go(func() {
					// At MaxActiveConns, a command fails instead of waiting for a connection.
					for errors.Is(rdb.BLPop(t.Context(), 0, prefix+"jobs").Err(), redis.ErrPoolExhausted) {
						time.Sleep(time.Millisecond)
					}
				})
			}
			f(t, c, lease)
		})
	}
}

func namesPool(t *testing.T, err error) bool {
	if strings.HasSuffix(t.Name(), "MaxActiveConns") {
		return err != nil && strings.Contains(err.Error(), "MaxActiveConns")
	}
	return err != nil && strings.Contains(err.Error(), "pool (4) are in use")
}

func TestLeaseOutlastsAFullPool(t *testing.T) {
	onFullPool(t, 0, func(t *testing.T, c *holdfast.Client, lease *holdfast.Lease) {
		time.Sleep(7 * time.Second)
		if _, err := c.Mutex("other", nil).TryLock(t.Context()); !namesPool(t, err) {
			t.Errorf("TryLock returned %v", err)
		}
		time.Sleep(7 * time.Second)
		if err := lease.Check(); err != nil {
			t.Error(err)
		}
	})
}

func TestLossNamesAFullPoolThatHasNoSecondOne(t *testing.T) {
	onFullPool(t, -1, func(t *testing.T, _ *holdfast.Client, lease *holdfast.Lease) {
		testutil.Receive(t, "the loss", lease.Context().Done())
		if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) || !namesPool(t, err) {
			t.Errorf("the lease ended with %v", err)
		}
	})
}
