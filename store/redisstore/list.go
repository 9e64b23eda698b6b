package redisstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var _ driver.Lister = (*Store)(nil)

// List implements driver.Lister. It never scans the keyspace. It returns this client's
// locks and those in the client registry, where a lock appears shortly after it is
// acquired. There is no list while the server of the registry is down.
func (s *Store) List(ctx context.Context, timeout time.Duration) (driver.Listing, error) {
	var records registry.Records
	var byNode map[*transport.Node][]string
	err := readWithin(ctx, timeout, func(ctx context.Context) (err error) {
		if records, err = s.registry.ReadAll(ctx); err == nil {
			byNode, err = s.divideByNode(ctx, append(s.registry.Names(), records.Names()...), s.keys.Lock, transport.NeedAddress)
		}
		return err
	})
	if err != nil {
		if s.transport.IsCluster() { // say why the other nodes' locks are missing too
			err = fmt.Errorf("cannot read the client registry, which has the names of all locks: %w", err)
		}
		return driver.Listing{}, err
	}
	list := driver.Listing{Omitted: s.registry.Omitted(records)}
	var mu sync.Mutex // guards list
	var wg sync.WaitGroup
	for n, names := range byNode {
		wg.Go(func() { // an unresponsive node must not delay the others
			holdings, err := s.listNode(ctx, timeout, n, names)
			mu.Lock()
			defer mu.Unlock()
			list.Holdings = append(list.Holdings, holdings...)
			if err != nil {
				list.Failures = append(list.Failures, s.nodeFailure(n, err))
			}
		})
	}
	wg.Wait()
	if len(list.Failures) > 0 && !s.transport.IsCluster() {
		return driver.Listing{}, list.Failures[0]
	}
	slices.SortStableFunc(list.Holdings, func(a, b driver.Holding) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(list.Failures, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
	records.Annotate(list.Holdings)
	return list, nil
}

// divideByNode divides items by the nodes of their keys, and drops duplicates.
func (s *Store) divideByNode(ctx context.Context, items []string, key func(string) string, need transport.Need) (map[*transport.Node][]string, error) {
	slices.Sort(items)
	byNode := make(map[*transport.Node][]string)
	for _, item := range slices.Compact(items) {
		n, err := s.transport.Route(ctx, key(item), need)
		if err != nil {
			return nil, err
		}
		byNode[n] = append(byNode[n], item)
	}
	return byNode, nil
}

// listNode reads the named locks on n until a request fails.
func (s *Store) listNode(ctx context.Context, timeout time.Duration, n *transport.Node, names []string) (all []driver.Holding, err error) {
	for chunk := range slices.Chunk(names, transport.MaxKeys) {
		err = readWithin(ctx, timeout, func(ctx context.Context) error {
			holdings, err := s.readLocks(ctx, n, chunk, false)
			all = append(all, holdings...)
			return err
		})
		if err != nil {
			break
		}
	}
	return all, err
}

// nodeFailure adds the address of a cluster's node to its error.
func (s *Store) nodeFailure(n *transport.Node, err error) error {
	if c, ok := n.Client().(*redis.Client); ok && s.transport.IsCluster() {
		return fmt.Errorf("cannot read the locks on %s: %w", c.Options().Addr, err)
	}
	return err
}

// readWithin calls read with a timeout. A read has no outcome to be unsure of, so a
// missing reply is reported as ErrUnavailable.
func readWithin(ctx context.Context, timeout time.Duration, read func(context.Context) error) error {
	return lockerr.ForRead(lockerr.Request(timeout).Do(ctx, read))
}
