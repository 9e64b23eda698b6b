//go:build linux || darwin || freebsd

package compat

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
)

// etcdFormat is a server that nothing else uses. Its fixture lists the keys.
type etcdFormat struct{ *clientv3.Client }

type etcdKey struct {
	Key, Value        string
	Created, Modified int64 // revisions
	Lease, TTL        int64 `json:",omitempty"` // TTL is the one that was granted, in seconds
}

func startEtcd(t *testing.T) store {
	server := etcdtest.Start(t, etcdtest.Options{})
	return store{format: etcdFormat{server.Client(t)}, url: "etcd://" + server.Addr() + "/app?timeout=1m", base: revisionBase}
}

// step writes one revision and returns it.
func (c etcdFormat) step(t *testing.T, ops ...clientv3.Op) int64 {
	reply, err := c.Txn(t.Context()).Then(append(ops, clientv3.OpPut("step", ""))...).Commit()
	must(t, err)
	return reply.Header.Revision
}

func (c etcdFormat) raiseFloor(t *testing.T) {
	for c.step(t) < revisionBase {
	}
}

func (c etcdFormat) raiseCounter(t *testing.T, _ string, _ int64) { c.raiseFloor(t) }

func (c etcdFormat) dump(t *testing.T, f *fixture) {
	reply, err := c.Get(t.Context(), "/app", clientv3.WithPrefix())
	must(t, err)
	f.Revision = reply.Header.Revision
	for _, kv := range reply.Kvs {
		key := etcdKey{Key: string(kv.Key), Value: string(kv.Value), Created: kv.CreateRevision, Modified: kv.ModRevision, Lease: kv.Lease}
		if kv.Lease != 0 {
			lease, err := c.TimeToLive(t.Context(), clientv3.LeaseID(kv.Lease))
			must(t, err)
			key.TTL = lease.GrantedTTL
		}
		f.EtcdKeys = append(f.EtcdKeys, key)
	}
}

// restore writes each key at its original revisions, the first of which is its token.
func (c etcdFormat) restore(t *testing.T, f fixture) {
	granted := map[int64]bool{0: true}
	for revision := c.step(t); revision < f.Revision; {
		var ops []clientv3.Op
		for _, key := range f.EtcdKeys {
			if revision+1 != key.Created && revision+1 != key.Modified {
				continue
			}
			if !granted[key.Lease] {
				request := &pb.LeaseGrantRequest{ID: key.Lease, TTL: max(key.TTL, int64(ticketLife/time.Second))}
				_, err := clientv3.RetryLeaseClient(c.Client).LeaseGrant(t.Context(), request)
				must(t, err)
				granted[key.Lease] = true
			}
			ops = append(ops, clientv3.OpPut(key.Key, key.Value, clientv3.WithLease(clientv3.LeaseID(key.Lease))))
		}
		revision = c.step(t, ops...)
	}
}

func (etcdFormat) resume(*testing.T, fixture) {}
