package etcdstore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// pageSize is large because etcd counts all remaining keys for each page.
const pageSize = 10_000

// Inspect implements driver.Inspector.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		list, err := s.List(ctx, s.timeout)
		return list.Holdings, err
	}
	q, err := s.readQueue(ctx, name)
	if len(q.entries) == 0 {
		return nil, cmp.Or(err, q.kindError())
	}
	h, err := s.describe(ctx, name, q.entries)
	if err != nil {
		return nil, err
	}
	return []driver.Holding{h}, nil
}

func (s *Store) describe(ctx context.Context, name string, entries []entry) (h driver.Holding, err error) {
	e := slices.MinFunc(entries, byAge)
	h = driver.Holding{
		Name: name, Key: s.prefix + name, Kind: driver.Mutex, Owner: e.Owner, Token: e.token(),
		Resting: e.State == resting, Revoked: e.State == revoked, Foreign: e.foreign, Waiters: len(entries) - 1,
	}
	if !e.foreign {
		id, _, _ := strings.Cut(e.Owner, ":")
		h.Client = driver.ClientInfo{ID: id, Host: e.Host, PID: e.PID, Program: e.Program, Label: e.Label}
	}
	if _, leaf := splitKey(e.Key); leaf == firstLeaf { // A ticket becomes a hold without a write.
		h.Since = time.UnixMilli(e.Created)
	}
	h.Left, err = s.etcd.TimeToLive(ctx, e.Lease)
	return h, err
}

// List implements driver.Lister.
func (s *Store) List(ctx context.Context, timeout time.Duration) (driver.Listing, error) {
	queues, err := s.scan(ctx, timeout)
	if err != nil {
		return driver.Listing{}, err
	}
	names := slices.Sorted(maps.Keys(queues))
	holdings := make([]driver.Holding, len(names))
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	rpc.InChunks(len(names), func(from, to int) {
		for i := from; i < to; i++ {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			h, err := s.describe(ctx, names[i], queues[names[i]])
			cancel()
			if holdings[i] = h; err != nil {
				fail(err)
			}
		}
	})
	return driver.Listing{Holdings: holdings}, context.Cause(ctx)
}

// scan returns the entries of all locks by name. It reads only the names of other keys.
func (s *Store) scan(ctx context.Context, timeout time.Duration) (map[string][]entry, error) {
	queues := map[string][]entry{}
	request := prefixRange(s.prefix)
	request.KeysOnly, request.Limit = true, pageSize
	for {
		pageCtx, cancel := context.WithTimeout(ctx, timeout)
		page, err := s.etcd.Range(pageCtx, request)
		cancel()
		if err != nil {
			return nil, err
		}
		var keys [][]byte
		for _, kv := range page.Kvs {
			if s.mayBeLock(kv) {
				keys = append(keys, kv.Key)
			}
		}
		for chunk := range slices.Chunk(keys, rpc.ChunkSize) {
			readCtx, cancel := context.WithTimeout(ctx, timeout)
			kvs, _, err := s.etcd.Read(readCtx, chunk)
			cancel()
			if err != nil {
				return nil, err
			}
			for _, kv := range kvs {
				if e, ok := parseEntry(kv); ok {
					dir, _ := splitKey(kv.Key)
					name := dir[len(s.prefix) : len(dir)-1]
					queues[name] = append(queues[name], e)
				}
			}
		}
		if !page.More || len(page.Kvs) == 0 {
			return queues, nil
		}
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
	}
}

// mayBeLock judges a key by its name, because etcd 3.7 omits the lease from a list of
// keys. The lease IDs that etcd generates are long.
func (s *Store) mayBeLock(kv *mvccpb.KeyValue) bool {
	dir, leaf := splitKey(kv.Key)
	isID := (len(leaf) >= 8 || kv.Lease != 0) && len(leaf) <= 16 && strings.Trim(leaf, "0123456789abcdef") == ""
	return len(dir) > len(s.prefix)+1 && (isID || leaf == firstLeaf)
}
