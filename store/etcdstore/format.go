package etcdstore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// firstLeaf ends the key of an owner that found the lock free. Other keys end in a lease
// ID, as those of concurrency.Mutex do. A range visits each distinct key that was deleted
// since the last compaction, so a key per acquisition would make a lock ever slower.
const firstLeaf = "holdfast"

// readMark starts the leaf of a reader's key. It sorts after the other leaves, so that one
// range has all the keys that a reader may have to wait for, and no other readers. A writer
// keeps its key in a downgrade, so only a key's value tells its kind.
const readMark = "~read-"

// permitMark starts the leaf of a semaphore's key. It sorts before readMark, so that readers
// notice it. The capacity and the number of permits follow, so that the server can count
// the keys of each size without reading them.
const permitMark = "~permit-"

// permitPrefix starts the keys of a semaphore with the given capacity.
func permitPrefix(dir string, capacity int) string {
	return dir + permitMark + strconv.Itoa(capacity) + "-"
}

// sizePrefix starts the keys that have the given number of permits. They sort by that number.
func sizePrefix(dir string, capacity, permits int) string {
	return fmt.Sprintf("%s%04d-", permitPrefix(dir, capacity), permits)
}

// isShared reports whether leaf ends a key of a reader or a semaphore.
func isShared(leaf string) bool {
	return strings.HasPrefix(leaf, readMark) || strings.HasPrefix(leaf, permitMark)
}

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

	Permits  int `json:"permits,omitempty"`
	Capacity int `json:"limit,omitempty"`

	Immediate bool `json:"immediate,omitempty"` // a read or permit key that was not written as a ticket
	Detached  bool `json:"detached,omitempty"`  // any client may renew the hold
}

// Values of record.State.
const (
	revoked = "revoked"
	resting = "resting"
)

// kind returns Mutex, which conflicts with everything, for a foreign or unknown kind.
func (r record) kind() driver.Kind {
	switch r.Kind {
	case driver.Read.String():
		return driver.Read
	case driver.Write.String():
		return driver.Write
	case driver.Permit.String():
		return driver.Permit
	}
	return driver.Mutex
}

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

func (e entry) conflictsWith(k driver.Kind) bool { return k != driver.Read || e.kind() != driver.Read }

// immediate reports whether e was a hold from the start. A ticket becomes one without a write.
func (e entry) immediate() bool {
	_, leaf := splitKey(e.Key)
	return leaf == firstLeaf || e.Immediate
}

func (e entry) client() driver.ClientInfo {
	if e.foreign {
		return driver.ClientInfo{}
	}
	return driver.ClientInfo{ID: ownerid.Client(e.Owner), Host: e.Host, PID: e.PID, Program: e.Program, Label: e.Label}
}

func byAge(a, b entry) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) }

// dir returns the prefix of a lock's keys.
func (s *Store) dir(name string) string { return s.prefix + name + "/" }

// leaseKey returns the key that the owner of r creates with a lease, unless it uses firstLeaf.
func (s *Store) leaseKey(r driver.Request, l lease) []byte {
	switch r.Kind {
	case driver.Read:
		return []byte(s.dir(r.Name) + readMark + leaseLeaf(l.id))
	case driver.Permit:
		return []byte(sizePrefix(s.dir(r.Name), r.Capacity, r.Permits) + leaseLeaf(l.id))
	}
	return []byte(s.dir(r.Name) + leaseLeaf(l.id))
}

func prefixRange(prefix string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(cmp.Or(prefix, "\x00")), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}
