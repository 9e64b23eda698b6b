package quorum

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

var _ driver.ValueStore = (*Store)(nil)

// Get implements driver.ValueStore. It returns the latest value of the fastest majority, which
// shares a node with the majority of every successful Put.
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	values, err := s.readValues(ctx, func(ctx context.Context, n *node) ([]driver.Value, error) {
		v, err := n.values.Get(ctx, name)
		v.Name = name
		return []driver.Value{v}, err
	})
	if err != nil {
		return driver.Value{}, err
	}
	return values[0], nil
}

// Put implements driver.ValueStore. It succeeds if all nodes of the fastest majority accept
// the value. Otherwise it returns a value that refused it, and other nodes may have accepted it.
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	p.Data = bytes.Clone(p.Data) // requests to slow nodes outlast the call
	values, err := queryValues(ctx, s, 0, func(ctx context.Context, n *node) (driver.Value, error) { return n.values.Put(ctx, p) })
	if errors.Is(err, holdfast.ErrNoQuorum) {
		err = lockerr.Matching(err, driver.ErrUnknown) // a minority may have the value
	}
	if err != nil {
		return driver.Value{}, err
	}
	slices.SortFunc(values, latestFirst)
	other := slices.IndexFunc(values, func(v driver.Value) bool { return v.Version != p.Version })
	return values[max(other, 0)], nil
}

// Values implements driver.ValueStore.
func (s *Store) Values(ctx context.Context) ([]driver.Value, error) {
	return s.readValues(ctx, func(ctx context.Context, n *node) ([]driver.Value, error) { return n.values.Values(ctx) })
}

// readValues returns the latest copy of each value that read finds, sorted by name.
func (s *Store) readValues(ctx context.Context, read func(context.Context, *node) ([]driver.Value, error)) ([]driver.Value, error) {
	lists, err := queryValues(ctx, s, 0, read)
	values, tied := s.latestCopies(lists)
	if tied { // The ages cannot order two writes within one instant, but a majority has the later one.
		lists, err = queryValues(ctx, s, queryGrace, read)
		values, _ = s.latestCopies(lists)
	}
	return values, err
}

// latestCopies returns a copy of the latest version of each name: that of a majority, or else the
// youngest. It reports whether it chose among different copies of one age.
func (s *Store) latestCopies(lists [][]driver.Value) (values []driver.Value, tied bool) {
	copies := map[string][]driver.Value{}
	for _, v := range slices.Concat(lists...) {
		copies[v.Name] = append(copies[v.Name], v)
	}
	for _, name := range slices.Sorted(maps.Keys(copies)) {
		latest, count := slices.MinFunc(copies[name], latestFirst), map[string]int{}
		for _, v := range copies[name] {
			if v.Version != latest.Version || bytes.Equal(v.Data, latest.Data) {
				continue
			}
			tied = tied || v.Age == latest.Age
			count[string(v.Data)]++
			if count[string(v.Data)] > len(s.nodes)/2 {
				latest = v
			}
		}
		values = append(values, latest)
	}
	return values, tied
}

// latestFirst orders the nodes' copies of a value. A version can be written again, and a node
// that has missed that has an older copy.
func latestFirst(a, b driver.Value) int {
	return cmp.Or(cmp.Compare(b.Version, a.Version), cmp.Compare(a.Age, b.Age))
}

// queryValues runs query on all nodes, and returns the results of the fastest majority and of the
// nodes that follow it within the grace.
func queryValues[T any](ctx context.Context, s *Store, grace time.Duration, query func(context.Context, *node) (T, error)) (good []T, _ error) {
	if err := s.beginValueCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	results, errs := queryWithGrace(ctx, s, grace, query)
	for i, err := range errs {
		if err == nil {
			good = append(good, results[i])
		}
	}
	switch {
	case protocol.Confirmed(errs):
		return good, nil
	case s.isClosed():
		return nil, driver.ErrClosed
	}
	return nil, s.noMajority("reply", errs)
}

// beginValueCall is like beginCall, but fails if the quorum has no values.
func (s *Store) beginValueCall() error {
	if s.profile.Values == driver.NoValues {
		return fmt.Errorf("%w: not all nodes of the quorum keep values", driver.ErrRefused)
	}
	return s.beginCall()
}

// Now implements driver.ValueStore. A quorum has no single clock.
func (s *Store) Now(context.Context, string) (time.Time, error) { return time.Time{}, nil }
