package transport

import (
	"sync/atomic"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A Node is a server that stores locks: one master of a cluster, or whatever is behind
// the only address.
// Each node has its own queues, so an unresponsive node does not delay locks on others.
type Node struct {
	// Clock estimates the server's time. Callers update it from script replies.
	Clock ServerClock

	rdb         dial.Client
	borrowed    bool // rdb belongs to the user
	batcher     *batcher
	waitBatcher *batcher    // for grants that wait for replicas; nil if none are required
	sharded     atomic.Bool // see Sharded

	// standInBatcher waits neither for other requests, which may hang on an old master, nor for
	// replicas, which a new master lacks.
	standInBatcher *batcher

	secondPoolFailed atomic.Bool // see execBesideUser

	concurrent atomic.Bool              // a batch has had several calls
	topology   atomic.Pointer[topology] // nil until needed
	usesMark   atomic.Bool

	stalePool atomic.Bool   // pooled connections may be dead or lead to a replica
	purging   chan struct{} // semaphore that lets concurrent callers share a purge

	mayFailOver atomic.Bool // another server may take over the address
	masterLost  atomic.Bool // since the last handshake, a replica has replied or a check of the master has failed
	watching    atomic.Bool // a check of WatchMaster is running

	handshaking   chan struct{}               // semaphore that lets concurrent callers share a handshake
	master        atomic.Pointer[masterState] // nil if unknown
	last          atomic.Pointer[masterState] // from the last handshake; nil before the first
	handshakeTime atomic.Int64                // duration of the last handshake

	settling  chan struct{}        // semaphore that lets concurrent callers share a call of life.lua
	life      atomic.Pointer[Life] // the latest one; nil before the first
	restarted atomic.Bool          // a handshake has found another run since then

	skews         atomic.Pointer[[]Skew] // of the replicas; nil until measured
	skewCheckedAt atomic.Int64           // local time in Unix nanoseconds
}

func (t *Transport) newNode(rdb dial.Client) *Node {
	n := &Node{rdb: rdb, handshaking: make(chan struct{}, 1), purging: make(chan struct{}, 1), settling: make(chan struct{}, 1)}
	n.borrowed = t.config.Source == rediserr.FromClient
	n.batcher, n.standInBatcher = newBatcher(t, n, replication{}), newBatcher(t, n, replication{})
	if t.config.Replicas > 0 {
		n.waitBatcher = newBatcher(t, n, t.replication())
	}
	return n
}

// Client returns a client that connects only to n.
func (n *Node) Client() dial.Client { return n.rdb }

// Sharded reports whether n is known to consist of several servers, behind a proxy or a
// wrapped cluster client. A script must then cover only one lock.
func (n *Node) Sharded() bool { return n.sharded.Load() }

// MarkSharded records that n consists of several servers.
func (n *Node) MarkSharded() { n.sharded.Store(true) }

func (n *Node) batchers() []*batcher {
	if n.waitBatcher == nil {
		return []*batcher{n.batcher}
	}
	return []*batcher{n.batcher, n.waitBatcher}
}

func (n *Node) batcherFor(grants bool) *batcher {
	if n.waitBatcher != nil && grants {
		return n.waitBatcher
	}
	return n.batcher
}
