package rpc

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// maxWrites is the number of transactions in flight beyond which writes form batches.
const maxWrites = 4

type batcher struct {
	mu       sync.Mutex // guards the fields below and write.sent
	inFlight int
	pending  []*write
}

// A write is a transaction that waits for a batch.
type write struct {
	ctx   context.Context
	scope string
	txn   *pb.TxnRequest
	sent  bool

	done  chan struct{} // closed when the result is set
	reply *pb.TxnResponse
	err   error
}

// Write runs a transaction. Concurrent calls with different scopes may share a request, and
// so a revision. Writes that must see each other's effects need the same scope.
func (c *Client) Write(ctx context.Context, scope string, txn *pb.TxnRequest) (*pb.TxnResponse, error) {
	b := &c.writes
	b.mu.Lock()
	if b.inFlight < maxWrites {
		b.inFlight++
		b.mu.Unlock()
		reply, err := c.Txn(ctx, txn)
		if batch := b.next(); batch != nil {
			c.tasks.Go(func() {
				for ; batch != nil; batch = b.next() {
					c.sendBatch(batch)
				}
			})
		}
		return reply, err
	}
	w := &write{ctx: ctx, scope: scope, txn: txn, done: make(chan struct{})}
	b.pending = append(b.pending, w)
	b.mu.Unlock()
	select {
	case <-w.done:
		if errors.Is(w.err, driver.ErrRefused) { // The cause may be another write of the batch.
			return c.Txn(ctx, txn)
		}
		return w.reply, w.err
	case <-c.ctx.Done():
		return nil, driver.ErrClosed
	case <-ctx.Done():
		b.mu.Lock()
		defer b.mu.Unlock()
		return nil, c.classify(errNoReply, w.sent)
	}
}

// Txn runs a transaction in a request of its own.
func (c *Client) Txn(ctx context.Context, txn *pb.TxnRequest) (*pb.TxnResponse, error) {
	return unary[pb.TxnResponse](ctx, c, false, "/etcdserverpb.KV/Txn", txn)
}

// next returns a batch to send in place of a finished request, or nil.
//
// A batch has at most one write per scope. etcd evaluates all nested conditions before the
// first write, so two owners would both find the lock free.
func (b *batcher) next() (batch []*write) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var deferred []*write
	n := 0
	for ; n < len(b.pending) && len(batch) < ChunkSize && len(deferred) < ChunkSize; n++ {
		switch w := b.pending[n]; {
		case w.ctx.Err() != nil:
		case slices.ContainsFunc(batch, func(x *write) bool { return x.scope == w.scope }):
			deferred = append(deferred, w)
		default:
			w.sent, batch = true, append(batch, w)
		}
	}
	clear(b.pending[:n])
	b.pending = b.pending[n-len(deferred):]
	copy(b.pending, deferred)
	if batch == nil {
		b.inFlight--
	}
	return batch
}

func (c *Client) sendBatch(batch []*write) {
	txn := &pb.TxnRequest{}
	var latest time.Time
	for _, w := range batch {
		txn.Success = append(txn.Success, Nest(w.txn))
		// etcd does not apply its quota to nested writes, nor do all versions apply
		// permissions. It does check the Failure branch, which never runs here.
		if put := w.txn.Success[0].GetRequestPut(); put != nil {
			txn.Failure = append(txn.Failure, Put(put.Key, nil, 0))
		}
		deadline, ok := w.ctx.Deadline()
		if !ok {
			deadline = time.Now().Add(time.Minute)
		}
		latest = clock.Later(latest, deadline)
	}
	ctx, cancel := context.WithDeadline(context.Background(), latest)
	defer cancel()
	reply, err := c.Txn(ctx, txn)
	for i, w := range batch {
		if w.err = err; err == nil {
			w.reply = reply.Responses[i].GetResponseTxn()
			w.reply.Header = reply.Header
		}
		close(w.done)
	}
}
