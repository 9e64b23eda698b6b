package etcdstore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
)

// firstLeaf ends the key of an owner that found the lock free. Other keys end in a lease
// ID, as those of concurrency.Mutex do. A range visits each distinct key that was deleted
// since the last compaction, so a key per acquisition would make a lock ever slower.
const firstLeaf = "holdfast"

func leaseLeaf(id int64) string { return strconv.FormatInt(id, 16) }

// A record is the value of a key that Holdfast wrote.
type record struct {
	Kind    string `json:"holdfast"`
	Owner   string `json:"owner"`
	State   string `json:"state,omitempty"`
	Created int64  `json:"created"` // Unix milliseconds on the owner's clock
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`
}

// Values of record.State.
const (
	revoked = "revoked"
	resting = "resting"
)

func (r record) encode() []byte {
	value, _ := json.Marshal(r) // cannot fail
	return value
}

// An entry is the key of a holder or a waiter.
type entry struct {
	*mvccpb.KeyValue
	record
	foreign bool
}

// splitKey splits a key after its last slash.
func splitKey(key []byte) (dir, leaf string) {
	i := bytes.LastIndexByte(key, '/') + 1
	return string(key[:i]), string(key[i:])
}

// parseEntry reports false if kv does not belong to any lock. Elections and service
// registries also name keys after their leases, but those have values.
func parseEntry(kv *mvccpb.KeyValue) (e entry, ok bool) {
	if kv == nil || kv.Lease == 0 {
		return e, false
	}
	e.KeyValue = kv
	if len(kv.Value) > 0 {
		err := json.Unmarshal(kv.Value, &e.record)
		return e, err == nil && e.Kind != "" && e.Owner != ""
	}
	// A session uses the same key for each of its acquisitions.
	_, leaf := splitKey(kv.Key)
	e.foreign, e.Owner = true, fmt.Sprintf("%s@%d", leaf, kv.CreateRevision)
	return e, leaf == leaseLeaf(kv.Lease)
}

func (e entry) ownedBy(owner string) bool { return e.Owner == owner && e.State != resting }

func (e entry) token() int64 {
	if e.foreign {
		return 0
	}
	return e.CreateRevision
}

func byAge(a, b entry) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) }

// A queue is the state of one lock.
type queue struct {
	header  *pb.ResponseHeader
	entries []entry          // the holder first
	other   *mvccpb.KeyValue // a key under the name that belongs to no lock
}

// parseQueue skips the keys of other locks, such as those of "a/b" under "a/".
func parseQueue(dir string, header *pb.ResponseHeader, kvs []*mvccpb.KeyValue) queue {
	q := queue{header: header}
	for _, kv := range kvs {
		if e, ok := parseEntry(kv); !ok {
			q.other = cmp.Or(q.other, kv)
		} else if bytes.IndexByte(kv.Key[len(dir):], '/') < 0 {
			q.entries = append(q.entries, e)
		}
	}
	slices.SortFunc(q.entries, byAge)
	return q
}

// index returns the position of owner, or -1.
func (q queue) index(owner string) int {
	return slices.IndexFunc(q.entries, func(e entry) bool { return e.ownedBy(owner) })
}

func (q queue) kindError() error {
	if q.other == nil {
		return nil
	}
	return fmt.Errorf("%w: the etcd key %.200q is not a lock; use another name or prefix", driver.ErrKind, q.other.Key)
}

// dir returns the prefix of a lock's keys.
func (s *Store) dir(name string) string { return s.prefix + name + "/" }

func prefixRange(prefix string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(cmp.Or(prefix, "\x00")), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

// readQueue shares its result between concurrent calls, because one client may have
// thousands of tickets, which all try again after a reconnect.
func (s *Store) readQueue(ctx context.Context, name string) (queue, error) {
	return s.queues.Do(ctx, name, func() (queue, error) { return s.readUpTo(ctx, name, 0) })
}

// readUpTo reads the keys that were created up to a revision, or all if that is 0.
func (s *Store) readUpTo(ctx context.Context, name string, revision int64) (queue, error) {
	keys := prefixRange(s.dir(name))
	keys.MaxCreateRevision = revision
	reply, err := s.etcd.Range(ctx, keys)
	return parseQueue(s.dir(name), reply.GetHeader(), reply.GetKvs()), err
}
