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
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// pageSize is large because etcd counts all remaining keys for each page.
const pageSize = 10_000

// Inspect implements driver.Store.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		list, err := s.List(ctx, s.timeout)
		return list.Holdings, err
	}
	q, err := s.readQueue(ctx, name)
	if len(q.entries) == 0 {
		return nil, cmp.Or(err, q.kindError())
	}
	return s.describe(ctx, s.timeout, map[string][]entry{name: q.entries})
}

// List implements driver.Lister.
func (s *Store) List(ctx context.Context, timeout time.Duration) (driver.Listing, error) {
	queues, err := s.scan(ctx, timeout)
	if err != nil {
		return driver.Listing{}, err
	}
	holdings, err := s.describe(ctx, timeout, queues)
	return driver.Listing{Holdings: holdings}, err
}

// describe returns the holds of the queues, sorted by name and token.
func (s *Store) describe(ctx context.Context, timeout time.Duration, queues map[string][]entry) ([]driver.Holding, error) {
	var holdings []driver.Holding
	var leases []int64
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		q := queue{entries: queues[name]}
		holders := q.entries[:q.holders()]
		for _, e := range holders {
			h := driver.Holding{
				Name: name, Key: s.prefix + name, Kind: e.kind(), Owner: e.Owner, Client: e.client(), Token: e.token(),
				Resting: e.State == resting, Revoked: e.State == revoked, Foreign: e.foreign, Waiters: len(q.entries) - len(holders),
				Permits: e.Permits, Capacity: e.Capacity, Detached: e.Detached,
			}
			if e.immediate() {
				h.Since = time.UnixMilli(e.Created)
			}
			holdings, leases = append(holdings, h), append(leases, e.Lease)
		}
	}
	err := forEach(ctx, len(holdings), timeout, func(ctx context.Context, i int) (err error) {
		holdings[i].Left, err = s.etcd.TimeToLive(ctx, leases[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	return holdings, nil
}

// forEach calls f for 0 to n-1, partly concurrently and each with the timeout. The first
// error cancels the other calls.
func forEach(ctx context.Context, n int, timeout time.Duration, f func(context.Context, int) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	rpc.InChunks(n, func(from, to int) {
		for i := from; i < to; i++ {
			if err := lockerr.Request(timeout).Do(ctx, func(ctx context.Context) error { return f(ctx, i) }); err != nil {
				fail(err)
			}
		}
	})
	return context.Cause(ctx)
}

// Tickets implements driver.Store.
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	q, err := s.readQueue(ctx, name)
	if len(q.entries) == 0 {
		return nil, cmp.Or(err, q.kindError())
	}
	waiting := q.entries[q.holders():]
	var tickets []driver.Ticket
	for _, e := range waiting[:min(len(waiting), driver.MaxTickets)] {
		t := driver.Ticket{Kind: e.kind(), Owner: e.Owner, Client: e.client(), Foreign: e.foreign, Permits: e.Permits}
		if !e.foreign {
			t.Since = time.UnixMilli(e.Created)
		}
		tickets = append(tickets, t)
	}
	return tickets, nil
}

// scan returns the entries of all locks by name, oldest first. It reads only the names of
// other keys.
func (s *Store) scan(ctx context.Context, timeout time.Duration) (map[string][]entry, error) {
	queues := map[string][]entry{}
	request := prefixRange(s.prefix)
	request.KeysOnly, request.Limit = true, pageSize
	for {
		page, err := s.rangeWithin(ctx, timeout, request)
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
			var kvs []*mvccpb.KeyValue
			err := lockerr.Request(timeout).Do(ctx, func(ctx context.Context) (err error) {
				kvs, _, err = s.etcd.Read(ctx, chunk)
				return err
			})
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
			for _, entries := range queues {
				slices.SortFunc(entries, byAge)
			}
			return queues, nil
		}
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
	}
}

// mayBeLock judges a key by its name, because etcd 3.7 omits the lease from a list of
// keys. The lease IDs that etcd generates are long.
func (s *Store) mayBeLock(kv *mvccpb.KeyValue) bool {
	dir, leaf := splitKey(kv.Key)
	if isShared(leaf) {
		leaf = leaf[strings.LastIndexByte(leaf, '-')+1:]
	}
	isID := (len(leaf) >= 8 || kv.Lease != 0) && len(leaf) <= 16 && strings.Trim(leaf, "0123456789abcdef") == ""
	return len(dir) > len(s.prefix)+1 && (isID || leaf == firstLeaf)
}
