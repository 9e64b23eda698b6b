package transport

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// lateHook delays each command before it takes a connection.
type lateHook struct{ failingHook }

func (lateHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		time.Sleep(4 * probePatience)
		return next(context.WithoutCancel(ctx), cmd)
	}
}

func TestPurgeWaitsForAProbeThatStartsLate(t *testing.T) {
	t.Parallel()
	rdb := newClient(t, redistest.Shared(t))
	servertest.Check(t, rdb.Ping(t.Context()).Err())
	rdb.AddHook(lateHook{})
	tr, before := newTransport(t, rdb), *rdb.PoolStats()
	tr.purgePool(t.Context(), tr.single, "key", false)
	if now := rdb.PoolStats(); now.IdleConns > 0 && now.Hits == before.Hits {
		t.Error("the purge has left a connection in the pool without probing it")
	}
}
