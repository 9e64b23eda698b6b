package integration

import (
	"testing"

	"github.com/redis/go-redis/v9"
)

// A client stays subscribed for a moment after its wait has ended.
func TestCountOfWaitersIsPendingWhileASubscriberHasNoTicket(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		c := e.open()
		defer e.unlock(e.lock(c, "k", longTTL))
		rdb := redis.NewClient(&redis.Options{Addr: e.Addr()})
		defer rdb.Close()
		defer rdb.Subscribe(e.Context(), e.queueKey("k")).Close()
		e.waitMembers(1)
		if h, err := c.Holder(e.Context(), "k"); err != nil || h.Waiters != -1 || !h.WaitersPending {
			e.Errorf("got %+v, %v; want a pending count", h, err)
		}
	})
}
