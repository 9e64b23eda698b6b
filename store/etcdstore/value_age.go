package etcdstore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// etcd has no clock that clients can read, so a value's age is the elapsed time of its lease.
// A new leader restarts that lease. Each write therefore leaves a stamp with the Raft term and
// the writer's wall clock, which gives the age in later terms.

// stampKey returns the key of a value's stamp. It is no value's key, because those escape spaces.
func stampKey(valueKey []byte) []byte { return slices.Concat(valueKey, []byte(" written")) }

func encodeStamp(term uint64, written time.Time) []byte {
	return fmt.Appendf(nil, "%d %d", term, written.UnixMilli())
}

// A storedValue is a value without its age, and the keys that it was read from.
type storedValue struct {
	driver.Value
	kv, stamp *mvccpb.KeyValue // nil if missing
}

// parseStamp reports false for a value that v0.2.0 stored, with no stamp or that of an earlier write.
func (v storedValue) parseStamp() (term uint64, written time.Time, ok bool) {
	var millis int64
	_, err := fmt.Sscanf(string(rpc.OrZero(v.stamp).Value), "%d %d", &term, &millis)
	return term, time.UnixMilli(millis), err == nil && v.stamp.ModRevision == v.kv.ModRevision
}

func (s *Store) withAge(ctx context.Context, v storedValue) (driver.Value, error) {
	if rpc.OrZero(v.kv).Lease == 0 {
		return v.Value, nil
	}
	term, written, stamped := v.parseStamp()
	age, complete, err := s.etcd.Elapsed(ctx, v.kv.Lease, term)
	v.Age = age
	if stamped && !complete {
		// The margin is half the tolerance of a period. It allows for a difference between the
		// two clocks, and leaves the other half for a start that is early.
		since := time.Since(written)
		v.Age = max(age, since-min(since/20, 30*time.Second))
	}
	return v.Value, err
}
