package rpc

import (
	"bytes"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// If returns a transaction that runs op if all conditions hold.
func If(op *pb.RequestOp, conditions ...*pb.Compare) *pb.TxnRequest {
	return &pb.TxnRequest{Compare: conditions, Success: []*pb.RequestOp{op}}
}

// Absent holds if the range has no key. A nil end selects a single key.
func Absent(key, end []byte) *pb.Compare {
	return &pb.Compare{Key: key, RangeEnd: end, Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{}}
}

// NoneBefore holds if the range has keys, and none of them was created before the revision.
func NoneBefore(key, end []byte, revision int64) *pb.Compare {
	return &pb.Compare{
		Key: key, RangeEnd: end, Target: pb.Compare_CREATE, Result: pb.Compare_GREATER,
		TargetUnion: &pb.Compare_CreateRevision{CreateRevision: revision - 1},
	}
}

// Same reports whether a and b are one key with one value. Their leases may differ, but a write
// that keeps the lease too counts as a change, because its only purpose is to wake watchers.
func Same(a, b *mvccpb.KeyValue) bool {
	a, b = OrZero(a), OrZero(b)
	touched := a.ModRevision != b.ModRevision && a.Lease == b.Lease
	return a.CreateRevision == b.CreateRevision && bytes.Equal(a.Value, b.Value) && !touched
}

// OrZero returns kv, or an empty one for a missing key. The getters that do this need etcd's
// module v3.7.
func OrZero(kv *mvccpb.KeyValue) *mvccpb.KeyValue {
	if kv == nil {
		return new(mvccpb.KeyValue)
	}
	return kv
}

// HasValue holds if key exists with that value.
func HasValue(key, value []byte) *pb.Compare {
	return &pb.Compare{Key: key, Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: value}}
}

// Unchanged holds if kv has not been written since it was read.
func Unchanged(kv *mvccpb.KeyValue) []*pb.Compare {
	return []*pb.Compare{
		{Key: kv.Key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: kv.ModRevision}},
		HasValue(kv.Key, kv.Value),
	}
}

// Get reads a range.
func Get(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

// Put writes a key.
func Put(key, value []byte, lease int64) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value, Lease: lease}}}
}

// Delete deletes a key.
func Delete(key []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}
}

// Nest runs a transaction inside another.
func Nest(txn *pb.TxnRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: txn}}
}
