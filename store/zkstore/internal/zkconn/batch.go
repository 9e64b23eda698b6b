package zkconn

import (
	"sync"

	"github.com/go-zookeeper/zk"
)

const (
	maxInFlight   = 2
	maxBatchBytes = MaxRequest / 8

	// maxPipelined replaces maxInFlight for the writes of one lock, whose batches cannot grow by waiting.
	maxPipelined = 32

	// OpBytes and ACLBytes are upper estimates of the encoded size of an operation, without its
	// lock's path and its data, and of an entry in its ACL.
	OpBytes, ACLBytes = 128, 64
)

// A batcher combines concurrent writes into one transaction.
type batcher struct {
	mu       sync.Mutex
	inFlight int
	pending  []*write
}

// A write is one caller's part of a transaction.
type write struct {
	dir     string
	ops     []any
	results []zk.MultiResponse
	err     error

	// wake receives a batch that this caller must send, or nil when it has its result.
	wake chan []*write
}

// Write runs operations on the lock at dir atomically. If the connection is idle, it
// sends them at once. A write that creates no token may give the path of its own node as
// dir, and can then share a transaction with other writes for its lock.
func (c *Conn) Write(dir string, ops ...any) ([]zk.MultiResponse, error) {
	b := &c.batcher
	b.mu.Lock()
	if b.inFlight < maxInFlight {
		b.inFlight++
		b.mu.Unlock()
		defer b.startNext()
		return c.Commit(ops...)
	}
	w := &write{dir: dir, ops: ops, wake: make(chan []*write, 1)}
	b.pending = append(b.pending, w)
	b.mu.Unlock()
	batch := <-w.wake
	if batch != nil {
		c.send(batch)
		b.startNext()
	}
	if w.err != nil && len(batch) != 1 && IsRejection(w.err) {
		return c.Commit(ops...) // another caller's operation may have aborted the transaction
	}
	return w.results, w.err
}

func (c *Conn) send(batch []*write) {
	var ops []any
	for _, w := range batch {
		ops = append(ops, w.ops...)
	}
	results, err := c.Commit(ops...)
	for _, w := range batch {
		if w.err = err; err == nil {
			w.results, results = results[:len(w.ops)], results[len(w.ops):]
		}
		close(w.wake)
	}
}

// startNext follows a transaction, and gives the next batches to their first callers.
func (b *batcher) startNext() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.inFlight--; len(b.pending) > 0 && b.inFlight < maxPipelined; b.inFlight++ {
		n, repeated := b.nextLocked()
		if !repeated && b.inFlight >= maxInFlight {
			return
		}
		batch := b.pending[:n]
		b.pending = b.pending[n:]
		batch[0].wake <- batch
	}
}

// nextLocked returns the length of the next batch, and whether a second write for a lock ends it. A
// transaction has one zxid, so it must not have two tickets for one lock: they would get the same token.
func (b *batcher) nextLocked() (n int, repeated bool) {
	dirs := map[string]bool{}
	size := 0
	for ; n < len(b.pending) && size < maxBatchBytes && !dirs[b.pending[n].dir]; n++ {
		dirs[b.pending[n].dir] = true
		size += b.pending[n].size()
	}
	return n, n < len(b.pending) && size < maxBatchBytes
}

// size estimates the encoded size of the operations.
func (w *write) size() int {
	n := len(w.ops) * (len(w.dir) + OpBytes)
	for _, op := range w.ops {
		switch op := op.(type) {
		case *zk.CreateRequest:
			n += len(op.Data) + ACLBytes*len(op.Acl)
		case *zk.SetDataRequest:
			n += len(op.Data)
		}
	}
	return n
}
