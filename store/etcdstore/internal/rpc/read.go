package rpc

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	// ChunkSize is the most operations in one transaction. By default, etcd allows 128 for
	// all levels of nesting together.
	ChunkSize = 100

	// maxChunks limits the chunks in flight. A follower forwards the keep-alives of one
	// stream to its leader one at a time.
	maxChunks = 16
)

// InChunks calls f concurrently for ranges of at most ChunkSize that cover 0 to n.
func InChunks(n int, f func(from, to int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min((n+ChunkSize-1)/ChunkSize, maxChunks) {
		wg.Go(func() {
			for to := int(next.Add(ChunkSize)); to-ChunkSize < n; to = int(next.Add(ChunkSize)) {
				f(to-ChunkSize, min(to, n))
			}
		})
	}
	wg.Wait()
}

// unary sends a request that has one reply.
func unary[Reply any](ctx context.Context, c *Client, repeatable bool, method string, request any) (*Reply, error) {
	reply := new(Reply)
	err := c.call(ctx, repeatable, func(ctx context.Context, conn *grpc.ClientConn, o grpc.CallOption) error {
		return conn.Invoke(ctx, method, request, reply, o, anySize)
	})
	if err != nil {
		return nil, err
	}
	return reply, nil
}

// Range reads a range of keys.
func (c *Client) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return unary[pb.RangeResponse](ctx, c, true, "/etcdserverpb.KV/Range", r)
}

// Get runs a transaction that only reads.
func (c *Client) Get(ctx context.Context, reads []*pb.RequestOp) (*pb.TxnResponse, error) {
	return unary[pb.TxnResponse](ctx, c, true, "/etcdserverpb.KV/Txn", &pb.TxnRequest{Success: reads})
}

// Read reads up to ChunkSize keys, and returns the Raft term of the reply. Even after an
// error, kvs has one element per key, which is nil if the key was not found.
func (c *Client) Read(ctx context.Context, keys [][]byte) (kvs []*mvccpb.KeyValue, term uint64, err error) {
	kvs = make([]*mvccpb.KeyValue, len(keys))
	if len(keys) > 1 {
		var reads []*pb.RequestOp
		for _, key := range keys {
			reads = append(reads, Get(&pb.RangeRequest{Key: key}))
		}
		reply, err := c.Get(ctx, reads)
		for i, r := range reply.GetResponses() {
			copy(kvs[i:], r.GetResponseRange().GetKvs())
		}
		// A cluster that allows fewer operations still serves single reads.
		if !errors.Is(err, driver.ErrRefused) {
			return kvs, reply.GetHeader().GetRaftTerm(), err
		}
	}
	for i, key := range keys {
		reply, err := c.Range(ctx, &pb.RangeRequest{Key: key})
		if err != nil {
			return kvs, 0, err
		}
		copy(kvs[i:], reply.Kvs)
		term = max(term, reply.Header.GetRaftTerm())
	}
	return kvs, term, nil
}
