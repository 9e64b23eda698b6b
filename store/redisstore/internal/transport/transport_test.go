package transport

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

func newClient(t *testing.T, s *redistest.Server) *redis.Client {
	rdb := dial.NewClient(&redis.Options{Addr: s.Addr()}, time.Minute)
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func newTransport(t *testing.T, rdb redis.UniversalClient) *Transport {
	tasks := task.NewGroup()
	t.Cleanup(func() {
		tasks.Stop()
		tasks.Wait()
	})
	return New(rdb, tasks, Config{
		Batch: script.NewSet(script.Config{}).Batch, EpochKey: keyspace.Keys{}.Epoch(),
		OnNewMaster: func() {}, OnClusterChange: func() {},
	})
}

// go-redis returns ErrClosed both for a closed client and for a node that has left the
// cluster. The transport distinguishes the two.
func TestClosedCluster(t *testing.T) {
	t.Parallel()
	for _, used := range []bool{false, true} {
		rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs()})
		tr := newTransport(t, rdb)
		if used {
			if _, err := tr.Ping(t.Context(), "key", time.Minute); err != nil {
				t.Fatal(err)
			}
		}
		if err := tr.handleError(redis.ErrClosed); !errors.Is(err, driver.ErrUnavailable) {
			t.Errorf("a node that has left (used: %t): %v, want ErrUnavailable", used, err)
		}
		if err := rdb.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := tr.Ping(t.Context(), "key", time.Minute); !errors.Is(err, driver.ErrClosed) {
			t.Errorf("a closed client (used: %t): %v, want ErrClosed", used, err)
		}
	}
}

// A subscription can receive MOVED from a proxy even if the client is not a cluster client.
func TestRecordRedirectWithoutCluster(t *testing.T) {
	rdb := newClient(t, redistest.Shared(t))
	moved := rdb.Eval(t.Context(), "return redis.error_reply('MOVED 1 node:6379')", nil).Err()
	if !rediserr.IsRedirect(moved) {
		t.Fatalf("got %v, want MOVED", moved)
	}
	newTransport(t, rdb).RecordRedirect(moved) // must not panic
}
