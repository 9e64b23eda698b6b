package transport

import (
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// A Node is a server that stores locks: the only server, or one master of a cluster.
// Each node has its own queues, so an unresponsive node does not delay locks on others.
type Node struct {
	// Clock estimates the server's time. Callers update it from script replies.
	Clock ServerClock

	rdb         redis.UniversalClient
	batcher     *batcher
	waitBatcher *batcher    // for grants that wait for replicas; nil if none are required
	timedOut    atomic.Bool // the last RunPipeline timed out

	handshaking chan struct{}               // semaphore that lets concurrent callers share a handshake
	master      atomic.Pointer[masterState] // nil if unknown
	replID      atomic.Pointer[string]      // from the last handshake; nil before the first

	skews         atomic.Pointer[[]Skew] // of the replicas; nil until measured
	skewCheckedAt atomic.Int64           // local time in Unix nanoseconds
}

func (t *Transport) newNode(rdb redis.UniversalClient) *Node {
	n := &Node{rdb: rdb, handshaking: make(chan struct{}, 1)}
	if t.config.Replicas == 0 {
		n.batcher = newBatcher(t.tasks, rdb, replication{}, MaxInFlight)
	} else {
		n.batcher = newBatcher(t.tasks, rdb, replication{}, maxInFlightWithReplicas)
		n.waitBatcher = newBatcher(t.tasks, rdb, t.replication(), maxInFlightWithReplicas)
	}
	return n
}

// Client returns a client that connects only to n.
func (n *Node) Client() redis.UniversalClient { return n.rdb }

// plainClient returns nil if the user has passed a client of another type.
func (n *Node) plainClient() *redis.Client {
	c, _ := n.rdb.(*redis.Client)
	return c
}

func (n *Node) batcherFor(calls ...Call) *batcher {
	if n.waitBatcher != nil && n.waitBatcher.replication.appliesTo(calls) {
		return n.waitBatcher
	}
	return n.batcher
}
