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
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

func TestErrorsNameAFullPool(t *testing.T) {
	t.Parallel()
	const size = 4
	clients := map[string]func(t *testing.T) redis.UniversalClient{
		"single": func(t *testing.T) redis.UniversalClient {
			return redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), PoolSize: size})
		},
		"cluster": func(t *testing.T) redis.UniversalClient {
			return redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs(), PoolSize: size})
		},
		"sentinel": func(t *testing.T) redis.UniversalClient {
			o := failoverOptions(redistest.SharedGroup(t))
			o.PoolSize = size
			return redis.NewFailoverClient(o)
		},
	}
	namesPool := func(err error) bool { return err != nil && strings.Contains(err.Error(), "pool (4) are in use") }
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
			options := &holdfast.MutexOptions{TTL: 3 * time.Second}
			lease, err := c.Mutex("held", options).Lock(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for range size {
				wg.Go(func() { rdb.BLPop(t.Context(), 0, prefix+"jobs") })
			}
			testutil.Receive(t, "the loss", lease.Context().Done())
			if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) || !namesPool(err) {
				t.Errorf("the lease ended with %v", err)
			}
			if _, err := c.Mutex("other", options).TryLock(t.Context()); !namesPool(err) {
				t.Errorf("TryLock returned %v", err)
			}
		})
	}
}
