//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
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
	return store{format: etcdFormat{server.Client(t)}, url: "etcd://" + server.Addr() + "/app?timeout=1m", base: revisionBase, restart: server.Restart}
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
			if strings.HasSuffix(key.Key, " written") {
				term, written, _ := strings.Cut(key.Value, " ")
				key.Value = fmt.Sprint(term, " ", parseInt(t, written)+f.age().Milliseconds())
			}
			ops = append(ops, clientv3.OpPut(key.Key, key.Value, clientv3.WithLease(clientv3.LeaseID(key.Lease))))
		}
		revision = c.step(t, ops...)
	}
}

func (c etcdFormat) resume(t *testing.T, f fixture) {
	for _, key := range f.EtcdKeys {
		if strings.Contains(key.Key, waitsPrefix) {
			keepFresh(t, func() error {
				_, err := c.KeepAliveOnce(t.Context(), clientv3.LeaseID(key.Lease))
				return err
			})
		}
	}
}

// checkAgeAfterElection checks that a run's age comes from its lease in the Raft term of its
// stamp, and from the stamp's clock in a later one.
func checkAgeAfterElection(t *testing.T, f fixture) {
	const day = 24 * time.Hour
	f.Written = f.Written.Add(day) // The stamps are then restored a day older than their leases.
	s := etcdKind.start(t)
	s.restore(t, f)
	checkAge := func(want time.Duration) {
		t.Helper()
		r, err := admin.Of(open(t, s.url, holdfast.Options{})).Record(t.Context(), "succeeded-run")
		must(t, err)
		if age := time.Since(r.LastRun.Started); age.Round(day) != want {
			t.Errorf("the run started %v ago, want about %v", age, want)
		}
	}
	checkAge(0)
	s.restart()
	checkAge(day)
}
