package transport

import (
	"cmp"
	"context"
	"errors"
	"math/bits"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
)

// A detour is a slot map that the transport has loaded itself. go-redis runs one load at a time, and
// asks one node at a time, so a silent node can hide its own successor for a whole read timeout.
// A holder must reach that successor before it grants the lock again.
type detour struct {
	ranges   []slotRange
	replaced []dial.Client // masters in go-redis's map that this one lacks
	loaded   time.Time
}

type slotRange struct {
	start, end int
	master     dial.Client
}

const (
	detourTTL   = 30 * time.Second      // long enough for go-redis to catch up
	askInterval = 50 * time.Millisecond // a small part of the pause after a failover
	maxAsked    = 8                     // nodes for one load
)

// masterFor returns the master of key. It blocks only if go-redis has no slot map yet.
func (r *clusterRouter) masterFor(ctx context.Context, key string) (dial.Client, error) {
	rdb, err := r.client.(clusterClient).MasterForKey(ctx, key)
	if d := r.detour.Load(); d != nil && time.Since(d.loaded) < detourTTL {
		failed := errors.Is(err, redis.ErrClusterTopologyUnhealthy)
		replaced := err == nil && slices.Contains(d.replaced, dial.Client(rdb))
		if failed || replaced {
			slot := int(keyspace.Slot(key))
			if i := slices.IndexFunc(d.ranges, func(s slotRange) bool { return s.start <= slot && slot <= s.end }); i >= 0 {
				return d.ranges[i].master, nil
			}
		}
	}
	if err != nil {
		return nil, err
	}
	return rdb, nil
}

// loadMasters reloads the slot map, and returns the masters, sorted by address. While go-redis has
// no reply, it asks one more node at intervals.
func (t *Transport) loadMasters(ctx context.Context) ([]Master, error) {
	type result struct {
		masters []Master
		err     error
	}
	type reply struct {
		slots []redis.ClusterSlot
		from  dial.Client
	}
	r := t.cluster
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reloaded, replies := make(chan result, 1), make(chan reply, 1)
	if !t.tasks.Go(func() {
		masters, err := untilSeedAnswers(ctx, r.reloadMasters)
		reloaded <- result{masters, err}
	}) {
		return nil, driver.ErrClosed
	}
	var unasked []dial.Client
	asked := 0
	for {
		select {
		case res := <-reloaded:
			if res.err == nil && ctx.Err() == nil {
				r.detour.Store(nil)
			}
			return res.masters, res.err
		case reply := <-replies:
			return t.takeDetour(reply.slots, reply.from), nil
		case <-time.After(askInterval):
		}
		if unasked == nil {
			unasked = known(r.client.(clusterClient).ForEachShard)
			rand.Shuffle(len(unasked), func(i, j int) { unasked[i], unasked[j] = unasked[j], unasked[i] })
		}
		if len(unasked) == 0 || asked == maxAsked {
			continue
		}
		node := unasked[0]
		unasked, asked = unasked[1:], asked+1
		t.tasks.Go(func() {
			if slots, err := node.ClusterSlots(ctx).Result(); err == nil && len(slots) > 0 {
				select {
				case replies <- reply{slots, node}:
				default:
				}
			}
		})
	}
}

// untilSeedAnswers repeats a call that may have to load the first slot map.
func untilSeedAnswers[T any](ctx context.Context, load func(context.Context) (T, error)) (T, error) {
	for {
		if v, err := load(ctx); !dial.SeedMayAnswer(err) {
			return v, err
		}
	}
}

// reloadMasters lets go-redis reload its map, and returns the masters that serve a slot. go-redis
// also lists the others, such as one that has just been replaced.
func (r *clusterRouter) reloadMasters(ctx context.Context) ([]Master, error) {
	all, err := collect(ctx, r.client.(clusterClient).ForEachMaster)
	idle := withoutSlots(all, func(key string) (dial.Client, error) { return r.client.(clusterClient).MasterForKey(ctx, key) })
	return sortedMasters(slices.DeleteFunc(all, func(c dial.Client) bool { return slices.Contains(idle, c) })), err
}

// withoutSlots returns the nodes that certainly serve no slot.
func withoutSlots(nodes []dial.Client, masterFor func(key string) (dial.Client, error)) []dial.Client {
	nodes = slices.Clone(nodes)
	for i := 0; i < keyspace.Slots && len(nodes) > 0; i++ {
		slot := bits.Reverse16(uint16(i)) >> 2 // This order reaches large ranges first.
		master, err := masterFor(keyspace.TagFor(slot))
		if err != nil { // The slot's master has failed, and may be any of them.
			return nil
		}
		nodes = slices.DeleteFunc(nodes, func(c dial.Client) bool { return dial.OptionsOf(c).Addr == dial.OptionsOf(master).Addr })
	}
	return nodes
}

// takeDetour routes by a node's reply where go-redis's map is outdated, and returns the masters.
func (t *Transport) takeDetour(slots []redis.ClusterSlot, from dial.Client) []Master {
	r, d := t.cluster, &detour{loaded: time.Now()}
	nodes := known(r.client.(clusterClient).ForEachShard)
	var masters []dial.Client
	for _, s := range slots {
		if len(s.Nodes) == 0 {
			continue
		}
		addr := s.Nodes[0].Addr
		i := slices.IndexFunc(nodes, func(c dial.Client) bool { return hasAddr(c, addr) })
		if i < 0 {
			i, nodes = len(nodes), append(nodes, t.spareClient(addr, from))
		}
		d.ranges = append(d.ranges, slotRange{s.Start, s.End, nodes[i]})
		if !slices.Contains(masters, nodes[i]) {
			masters = append(masters, nodes[i])
		}
	}
	d.replaced = slices.DeleteFunc(known(r.client.(clusterClient).ForEachMaster), func(c dial.Client) bool { return slices.Contains(masters, c) })
	r.detour.Store(d)
	return sortedMasters(masters)
}

// spareClient returns a client for a master that go-redis does not know, because it was no healthy
// replica at the latest load. It has the credentials of the node that has announced it.
func (t *Transport) spareClient(addr string, from dial.Client) dial.Client {
	r := t.cluster
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.spares[addr] == nil {
		o := dial.OptionsOf(from)
		spare := dial.PeerOptions(o, addr)
		spare.NodeAddress, spare.Dialer = addr, o.Dialer
		if host, port, _ := net.SplitHostPort(addr); host == "" || net.ParseIP(host).IsLoopback() {
			host, _, _ = net.SplitHostPort(o.Addr)
			spare.Addr = net.JoinHostPort(host, port)
		}
		rdb := dial.NewClient(spare, max(o.ReadTimeout, 0))
		context.AfterFunc(t.tasks.Context(), func() { _ = rdb.Close() })
		r.spares[addr] = rdb
	}
	return r.spares[addr]
}

type forEach = func(context.Context, func(context.Context, *redis.Client) error) error

// known returns nodes of go-redis's present map. With a canceled context, it loads no other.
func known(each forEach) []dial.Client {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	nodes, _ := collect(ctx, each)
	return nodes
}

func collect(ctx context.Context, each forEach) (nodes []dial.Client, err error) {
	var mu sync.Mutex // guards nodes
	err = each(ctx, func(_ context.Context, c *redis.Client) error {
		mu.Lock()
		defer mu.Unlock()
		nodes = append(nodes, c)
		return nil
	})
	return nodes, err
}

// hasAddr reports whether the cluster announces c as addr.
func hasAddr(c dial.Client, addr string) bool {
	o := dial.OptionsOf(c)
	return o.Addr == addr || o.NodeAddress == addr
}

func sortedMasters(clients []dial.Client) (masters []Master) {
	for _, c := range clients {
		masters = append(masters, Master{dial.OptionsOf(c).Addr, c})
	}
	slices.SortFunc(masters, func(a, b Master) int { return cmp.Compare(a.Addr, b.Addr) })
	return masters
}
