package sqlitestore

import (
	"context"
	"maps"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A user's default directories have one set of values, or a cron job would ignore a pause from the
// shell. A read merges the copies of a value, and a write replaces them all. Nothing is moved out of
// a directory, because a process with its path, or a container that mounts it, reads no other.

// valueStores returns s and the neighbors that share its values. The one in the home comes first,
// so that all writers lock it first.
func (s *Store) valueStores() ([]*Store, error) {
	stores := []*Store{s}
	if s.dir.InContainer {
		return stores, nil
	}
	err := s.neighbors.each(s.dir, func(n *neighbor) error {
		if n.store.dir.Check() == nil {
			stores = append(stores, n.store)
		}
		return nil
	})
	if !s.dir.IsInHome() {
		slices.Reverse(stores)
	}
	return stores, err
}

// Get implements driver.ValueStore. It does not create a missing store.
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	merged := driver.Value{Name: name}
	stores, err := s.valueStores()
	for _, store := range stores {
		v, err := store.ownValue(ctx, name)
		if err != nil {
			return v, err
		}
		merged = record.Merge(merged, v)
	}
	return merged, err
}

// Values implements driver.ValueStore. Like Inspect, it neither waits for writers nor creates
// a missing store.
func (s *Store) Values(ctx context.Context) (all []driver.Value, err error) {
	merged := map[string]driver.Value{}
	stores, err := s.valueStores()
	for _, store := range stores {
		values, err := store.ownValues(ctx)
		if err != nil {
			return nil, err
		}
		for _, v := range values {
			merged[v.Name] = record.Merge(merged[v.Name], v)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(merged)) {
		all = append(all, merged[name])
	}
	return all, err
}

// Put implements driver.ValueStore. The value is on the disk when it returns.
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	stores, err := s.valueStores()
	if err != nil {
		return driver.Value{}, err
	}
	// A directory that an old test has left behind gets no copies of other names.
	stores = slices.DeleteFunc(stores, func(store *Store) bool {
		if store == s || !s.dir.IsInHome() {
			return false
		}
		v, err := store.ownValue(ctx, p.Name)
		return err == nil && v.Version == 0
	})
	v, _, err := putAll(ctx, stores, p, driver.Value{Name: p.Name})
	if err != nil {
		return driver.Value{}, err
	}
	return v, nil
}

// putAll applies p to all of the stores or to none. It nests their transactions, and checks the
// condition in the innermost. Seen is the merged value of the outer ones.
func putAll(ctx context.Context, stores []*Store, p driver.Put, seen driver.Value) (v driver.Value, written bool, err error) {
	switch {
	case len(stores) > 0:
		err = stores[0].withDB(ctx, func(odb *openDB) (err error) {
			v, written, err = odb.put(ctx, p, seen, stores[1:])
			return err
		})
		return v, written, err
	case seen.Version > p.IfAtMost:
		return seen, false, nil
	}
	return driver.Value{Name: p.Name, Version: p.Version, Data: slices.Clone(p.Data)}, true, nil
}
