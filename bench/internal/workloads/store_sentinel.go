package workloads

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

var sentinelStore = redisServers("sentinel", "Redis with Sentinel", func(tb testing.TB) string {
	return redistest.StartGroup(tb, redistest.Spec{}).URL() + "?" + redistest.NoPause
})

// sentinelConnections counts the connections that a client keeps to all sentinels.
var sentinelConnections = Workload{
	Name: "connections", Title: "one client", once: true,
	Columns: []Column{{"connections", "connections to three sentinels"}},
	measure: func(t *trial) Values {
		t.startWorker(defaultTTL).call(connect)
		t.sleep(18 * time.Second) // The first periodic lookup, within 15 s, adds a connection that stays.
		return Values{"connections": float64(t.clientsOfSentinels())}
	},
}

func (t *trial) clientsOfSentinels() (n int) {
	const own = "sentinel-meter" // The sentinels' connections to each other have this prefix too.
	for _, addr := range contestants.Hosts(t.url) {
		c := redis.NewClient(&redis.Options{Addr: addr, Protocol: 2, DisableIdentity: true, ClientName: own})
		list, err := c.ClientList(t.ctx).Result()
		c.Close()
		t.check(err)
		n += strings.Count(list, "\n") - strings.Count(list, " name=sentinel-")
	}
	return n
}
