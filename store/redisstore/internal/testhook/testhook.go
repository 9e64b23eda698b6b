// Package testhook gives tests in other packages access to the internals of a Store.
// Only tests import it.
package testhook

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook/bridge"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// The range of the number of concurrent requests per server. Further calls are queued.
const MinInFlight, MaxInFlight = transport.MinInFlight, transport.MaxInFlight

// FixLanes keeps the known servers at MinInFlight, however slow the machine is.
func FixLanes(s *redisstore.Store) { transportHooks(s).FixLanes() }

// Connect returns the client and options that Open would create for url.
func Connect(url string) (redis.UniversalClient, *redisstore.Options, error) {
	rdb, options, err := bridge.Connect(url)
	if err != nil {
		return nil, nil, err
	}
	return rdb.(redis.UniversalClient), options.(*redisstore.Options), nil
}

// NewStore returns the store that Open would create for url, without a client.
func NewStore(url string) (*redisstore.Store, error) {
	store, err := bridge.NewStore(url)
	s, _ := store.(*redisstore.Store)
	return s, err
}

// OpenStore is like redisstore.Open, but also returns the store.
func OpenStore(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, *redisstore.Store, error) {
	c, store, err := bridge.Open(ctx, url, o)
	s, _ := store.(*redisstore.Store)
	return c, s, err
}

// ScriptSHAs returns the SHAs of a layout's scripts on a server without replicas, given its INFO.
func ScriptSHAs(l redisstore.Layout, info string) (batch, renew string) {
	set := script.NewSet(script.Config{StringLayout: l == redisstore.StringLayout})
	return set.Batch.PinnedTo(serverinfo.Parse(info)["master_replid"]).SHA(), set.Renew.SHA()
}

// QueuedCalls returns the number of calls that wait for a lane.
func QueuedCalls(s *redisstore.Store) int { return transportHooks(s).QueuedCalls() }

// TakeLanes makes calls to the known servers queue until release is called.
func TakeLanes(s *redisstore.Store) (release func()) { return transportHooks(s).TakeLanes() }

// AddLane allows one more request in flight to the store's only server.
func AddLane(s *redisstore.Store) { transportHooks(s).AddLane() }

// AgeMasterState makes the handshakes with all cluster nodes seem d older.
func AgeMasterState(s *redisstore.Store, d time.Duration) { transportHooks(s).AgeMasterState(d) }

// AgeLastReply makes the last verified reply of the store's only server seem d older.
func AgeLastReply(s *redisstore.Store, d time.Duration) { transportHooks(s).AgeLastReply(d) }

// MakeRecordDue makes the next acquire write the client's record.
func MakeRecordDue(s *redisstore.Store) { registryHooks(s).MakeRecordDue() }

// PauseRegistry stops the writes of the client's record that depend on time, and leaves
// only the first. Call it before the first acquire.
func PauseRegistry(s *redisstore.Store) {
	registryHooks(s).PauseRegistry()
	bridge.PauseKeeper(s)
}

// PauseRefreshes keeps s from refreshing its tickets. Call it before the first wait.
func PauseRefreshes(s *redisstore.Store) {
	_, _, q := bridge.Parts(s)
	queue.TestHooks{C: q}.PauseRefreshes()
}

// Subscribe subscribes s to the releases of a lock until s is closed.
func Subscribe(s *redisstore.Store, name string) { bridge.Subscribe(s, name) }

func transportHooks(s *redisstore.Store) transport.TestHooks {
	t, _, _ := bridge.Parts(s)
	return transport.TestHooks{T: t}
}

func registryHooks(s *redisstore.Store) registry.TestHooks {
	_, r, _ := bridge.Parts(s)
	return registry.TestHooks{R: r}
}
