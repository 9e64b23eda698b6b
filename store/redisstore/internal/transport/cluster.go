package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
)

// clusterClient is the part of redis.ClusterClient that routing needs.
type clusterClient interface {
	MasterForKey(ctx context.Context, key string) (*redis.Client, error)
	ForEachMaster(ctx context.Context, f func(context.Context, *redis.Client) error) error
	ForEachShard(ctx context.Context, f func(context.Context, *redis.Client) error) error
	ReloadState(ctx context.Context)
	Subscribe(ctx context.Context, channels ...string) *redis.PubSub
}

// A clusterRouter keeps the nodes of a Redis Cluster.
type clusterRouter struct {
	client    dial.Client // a clusterClient, whose type must not be reachable; see package dial
	newNode   func(dial.Client) *Node
	mapLoaded atomic.Bool // client has a slot map, so MasterForKey does not block
	recent    masterList
	detour    atomic.Pointer[detour]

	mu     sync.Mutex       // guards the fields below
	nodes  map[string]*Node // by address
	hints  map[uint16]slotHint
	spares map[string]dial.Client // by announced address
}

// A slotHint is the target of a recent MOVED reply. It overrides the slot map, which
// go-redis reloads later and possibly from a node that is not up to date.
type slotHint struct {
	node *Node
	at   time.Time
}

const (
	hintTTL = 3 * time.Second
	// maxNodes exceeds the size of any cluster. Beyond it, most known nodes are stale.
	maxNodes = 2000
)

func newClusterRouter(client dial.Client, newNode func(dial.Client) *Node) *clusterRouter {
	return &clusterRouter{
		client: client, newNode: newNode, recent: masterList{loading: make(chan struct{}, 1)},
		nodes: make(map[string]*Node), hints: make(map[uint16]slotHint), spares: make(map[string]dial.Client),
	}
}

// nodeFor returns the node of rdb, creating it if necessary.
func (r *clusterRouter) nodeFor(rdb dial.Client) *Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	addr := dial.OptionsOf(rdb).Addr
	n := r.nodes[addr]
	if n == nil || n.rdb != rdb { // go-redis creates a new client for a node that rejoins
		if len(r.nodes) > maxNodes {
			clear(r.nodes)
		}
		n = r.newNode(rdb)
		r.nodes[addr] = n
	}
	return n
}

// nodeAt returns the node that the cluster announces as addr, or nil if go-redis does
// not know it. go-redis can only look up a node by key, so nodeAt tries many keys.
func (r *clusterRouter) nodeAt(addr string) *Node {
	for i := range maxNodes {
		rdb, err := r.masterFor(context.Background(), strconv.Itoa(i)) // the slot map is loaded
		if err != nil {
			return nil
		}
		if hasAddr(rdb, addr) {
			return r.nodeFor(rdb)
		}
	}
	return nil
}

// redirectTarget returns the node that a MOVED or ASK reply points to, or nil.
func (r *clusterRouter) redirectTarget(err error) *Node {
	if _, _, addr := parseRedirect(err); addr != "" {
		return r.nodeAt(addr)
	}
	return nil
}

// RecordRedirect updates the routing if err is a MOVED reply from a cluster.
func (t *Transport) RecordRedirect(err error) {
	kind, slot, addr := parseRedirect(err)
	if kind != "MOVED" || t.cluster == nil {
		return
	}
	if d := t.cluster.detour.Load(); d != nil && slices.ContainsFunc(d.replaced, func(c dial.Client) bool { return hasAddr(c, addr) }) {
		t.cluster.detour.CompareAndSwap(d, nil) // That node is a master after all.
	}
	if n := t.cluster.nodeAt(addr); n != nil {
		t.cluster.setHint(slot, n)
	}
}

// parseRedirect parses a reply such as "MOVED 3999 127.0.0.1:6381". It returns zero
// values for other errors.
func parseRedirect(err error) (kind string, slot uint16, addr string) {
	if reply, ok := errors.AsType[redis.Error](err); ok {
		if _, err := fmt.Sscan(reply.Error(), &kind, &slot, &addr); err != nil {
			return "", 0, ""
		}
	}
	return kind, slot, addr
}

func (r *clusterRouter) setHint(slot uint16, n *Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hints[slot] = slotHint{n, time.Now()}
}

// hintFor returns the node to which the slot of key has recently moved, or nil.
func (r *clusterRouter) hintFor(key string) *Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.hints) == 0 {
		return nil
	}
	slot := keyspace.Slot(key)
	hint := r.hints[slot]
	if time.Since(hint.at) > hintTTL {
		delete(r.hints, slot)
		return nil
	}
	return hint.node
}

// clearHints is called after a failure, because a hint may point to the failed node.
func (r *clusterRouter) clearHints() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.hints)
}

// clientClosed reports whether the cluster client itself is closed. It keeps its slot map then,
// but an open one closes only the nodes that have left the map.
func (r *clusterRouter) clientClosed() bool {
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // so that nothing is sent
	master, err := r.client.(clusterClient).MasterForKey(ctx, "any")
	if err == nil {
		err = master.Ping(ctx).Err()
	} else if errors.Is(err, context.Canceled) { // It has no slot map, and go-redis 9.24 has looked no further.
		sub := r.client.(clusterClient).Subscribe(ctx)
		defer sub.Close()
		err = sub.Ping(ctx)
	}
	return errors.Is(err, redis.ErrClosed)
}
