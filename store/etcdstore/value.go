package etcdstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// valueMark starts the key of a value.
const valueMark = "holdfast:value:"

// valueKey escapes the slashes of name, so that the key is in no lock's queue.
func (s *Store) valueKey(name string) []byte {
	return []byte(s.prefix + valueMark + url.PathEscape(name))
}

// parseValue returns the value in kv, which may be nil, without its age.
func parseValue(name string, kv *mvccpb.KeyValue) (driver.Value, error) {
	if kv == nil {
		return driver.Value{Name: name}, nil
	}
	digits, data, ok := bytes.Cut(kv.Value, []byte(" "))
	version, err := strconv.ParseInt(string(digits), 10, 64)
	if !ok || err != nil || version <= 0 {
		return driver.Value{}, fmt.Errorf("%w: the etcd key %.200q has an unknown format; delete it", driver.ErrCorrupt, kv.Key)
	}
	return driver.Value{Name: name, Version: version, Data: data}, nil
}

// readValue returns the value of name and the current Raft term.
func (s *Store) readValue(ctx context.Context, name string) (v storedValue, term uint64, err error) {
	key := s.valueKey(name)
	stamp := stampKey(key)
	reply, err := s.etcd.Range(ctx, &pb.RangeRequest{Key: key, RangeEnd: append(stamp, 0)})
	if err != nil {
		return v, 0, err
	}
	for _, kv := range reply.Kvs {
		if bytes.Equal(kv.Key, key) {
			v.kv = kv
		} else if bytes.Equal(kv.Key, stamp) {
			v.stamp = kv
		}
	}
	v.Value, err = parseValue(name, v.kv)
	return v, reply.Header.GetRaftTerm(), err
}

// Get implements driver.ValueStore.
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	v, _, err := s.readValue(ctx, name)
	if err != nil {
		return driver.Value{}, err
	}
	return s.withAge(ctx, v)
}

// Put implements driver.ValueStore.
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	for { // repeats only if the key changed after it was read
		old, term, err := s.readValue(ctx, p.Name)
		if err != nil {
			return driver.Value{}, err
		}
		if old.Version > p.IfAtMost {
			return s.withAge(ctx, old)
		}
		if written, err := s.replaceValue(ctx, p, old.kv, term); err != nil {
			return driver.Value{}, err
		} else if written {
			return driver.Value{Name: p.Name, Version: p.Version, Data: bytes.Clone(p.Data)}, nil
		}
	}
}

// replaceValue writes p unless its key differs from old, and revokes the lease that is left
// without a key. A lease that it cannot revoke expires.
//
// Each write has a new lease. If the old one were restarted instead, a lease checkpoint from
// before the write could give the value its predecessor's age.
func (s *Store) replaceValue(ctx context.Context, p driver.Put, old *mvccpb.KeyValue, term uint64) (written bool, err error) {
	var l lease
	if p.TTL > 0 {
		if l, err = s.grant(ctx, p.TTL); err != nil {
			return false, err
		}
	}
	key := s.valueKey(p.Name)
	txn := rpc.If(rpc.Put(key, fmt.Appendf(nil, "%d %s", p.Version, p.Data), l.id), rpc.Absent(key, nil))
	if old != nil {
		txn.Compare = rpc.Unchanged(old)
	}
	if l.id != 0 {
		txn.Success = append(txn.Success, rpc.Put(stampKey(key), encodeStamp(term, time.Now()), l.id))
	}
	txn.Failure = []*pb.RequestOp{rpc.Get(&pb.RangeRequest{Key: key})}
	reply, err := s.etcd.Txn(ctx, txn)
	if errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrFull) { // Either lease may have the key.
		return false, err
	}
	written = reply.GetSucceeded()
	for _, r := range reply.GetResponses() {
		for _, kv := range r.GetResponseRange().GetKvs() {
			written = l.id != 0 && kv.Lease == l.id // by a copy of the request
		}
	}
	unused := l.id
	if written {
		unused = rpc.OrZero(old).Lease
		if l.id != 0 { // The age must not include the time that the write took.
			_, _ = s.etcd.KeepAlive(ctx, []int64{l.id}, reply.Header.GetRaftTerm())
		}
	}
	if unused != 0 {
		_ = s.etcd.Revoke(ctx, unused)
	}
	return written, err
}

// WaitValue implements driver.ValueStore. As in await, the watch starts at the present, and
// a read covers the time before it.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	w := s.etcd.Watch(s.valueKey(name))
	defer w.Stop()
	for waiting := true; waiting; {
		select {
		case <-ctx.Done():
			waiting = false
		case <-w.Done:
			waiting = false
		case <-w.Started:
			v, _, err := s.readValue(ctx, name)
			waiting = err != nil || v.Version == version
		}
	}
	return cmp.Or(s.etcd.Err(), ctx.Err())
}

// Values implements driver.ValueStore. It omits the keys that it cannot parse.
func (s *Store) Values(ctx context.Context) ([]driver.Value, error) {
	var stored []storedValue
	request := prefixRange(s.prefix + valueMark)
	request.Limit = valuePageSize
	for more := true; more; {
		page, err := s.rangeWithin(ctx, s.timeout, request)
		if err != nil {
			return nil, err
		}
		for _, kv := range page.Kvs {
			name, _ := url.PathUnescape(string(kv.Key[len(s.prefix+valueMark):]))
			if v, err := parseValue(name, kv); err == nil && bytes.Equal(kv.Key, s.valueKey(name)) {
				stored = append(stored, storedValue{Value: v, kv: kv})
			} else if last := len(stored) - 1; last >= 0 && bytes.Equal(kv.Key, stampKey(stored[last].kv.Key)) {
				stored[last].stamp = kv
			}
			request.Key = append(kv.Key, 0)
		}
		more = page.More && len(page.Kvs) > 0
	}
	values := make([]driver.Value, len(stored))
	err := forEach(ctx, len(values), s.timeout, func(ctx context.Context, i int) (err error) {
		values[i], err = s.withAge(ctx, stored[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(values, func(a, b driver.Value) int { return strings.Compare(a.Name, b.Name) })
	return values, nil
}

// valuePageSize limits a reply to 32 MiB.
const valuePageSize = 1000

// Now implements driver.ValueStore. The server does not tell its time.
func (s *Store) Now(context.Context, string) (time.Time, error) { return time.Time{}, nil }
