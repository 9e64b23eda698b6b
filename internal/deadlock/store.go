package deadlock

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/record"
)

// recordPrefix and a short client ID are the name of a record of waits.
const recordPrefix = "holdfast:waits:"

// Store is one client's access to the records of waits.
type Store struct {
	engine  *engine.Engine
	records *record.Store
	store   driver.Store
}

// NewStore returns nil if s cannot keep waits.
func NewStore(e *engine.Engine, records *record.Store, s driver.Store) *Store {
	if !records.Supports(record.Waits) {
		return nil
	}
	return &Store{e, records, s}
}

// List returns the confirmed cycles that still exist.
func (s *Store) List(ctx context.Context) ([]Cycle, error) {
	all, err := s.records.ListValues(ctx)
	if err != nil {
		return nil, err
	}
	g := s.newGraph()
	for _, r := range all {
		if owner, ok := strings.CutPrefix(r.Name, recordPrefix); ok {
			g.records[owner] = decode(r)
			for _, w := range g.records[owner] {
				if w.Seen != "" {
					g.add(w)
				}
			}
		}
	}
	groups, err := g.groups(ctx)
	var cycles []Cycle
	for _, found := range groups {
		if found.cycle.confirmed() {
			cycles = append(cycles, found.cycle)
		}
	}
	return cycles, err
}

func (s *Store) holdsOf(ctx context.Context, name string) ([]driver.Holding, error) {
	holds, err := engine.Read(ctx, s.engine, 0, func(ctx context.Context) ([]driver.Holding, error) {
		return s.store.Inspect(ctx, name)
	})
	if errors.Is(err, driver.ErrKind) || errors.Is(err, driver.ErrCorrupt) {
		return nil, nil
	}
	return holds, err
}

// read returns the waits of the calls that have holds of the given client.
func (s *Store) read(ctx context.Context, owner string) ([]*Wait, error) {
	r, err := s.records.Get(ctx, recordPrefix+owner, 0)
	if errors.Is(err, driver.ErrCorrupt) {
		return nil, nil
	}
	return decode(r), err
}

// decode returns nothing for a record that is stale or unreadable.
func decode(r record.Record) (waits []*Wait) {
	if r.Kind != record.Waits || r.Age > staleAfter || json.Unmarshal(r.Waits, &waits) != nil {
		return nil
	}
	return slices.DeleteFunc(waits, func(w *Wait) bool { return w == nil })
}

var errConflict = errors.New("another process keeps changing the record")

// write replaces the waits of client in the record of owner. The record is shared only by the
// commands nested in one run, which have the same clock.
func (s *Store) write(ctx context.Context, owner, client string, own []*Wait) error {
	name := recordPrefix + owner
	old, err := s.records.Get(ctx, name, 0)
	if err != nil {
		return err
	}
	for range 3 {
		if err := old.Check(record.Waits); err != nil {
			return err
		}
		waits := slices.DeleteFunc(decode(old), func(w *Wait) bool {
			return w.Client == client || time.Since(time.UnixMilli(w.Written)) > staleAfter
		})
		// Even a record without waits is written, so that the store rejects a late earlier write.
		r := record.Record{Name: name, Version: old.NextVersion(), Kind: record.Waits, Waits: encode(append(waits, own...))}
		result, err := s.records.Put(ctx, r, old.Version, driver.MinValueTTL, 0)
		if err != nil || result.Written {
			return err
		}
		old = result.Stored
	}
	return errConflict
}

// maxEncoded leaves room for the other fields of a record.
const maxEncoded = driver.MaxValueBytes - 100

// encode keeps the oldest waits that fit, because a wait in a deadlock outlasts the others.
func encode(waits []*Wait) json.RawMessage {
	slices.SortFunc(waits, func(a, b *Wait) int { return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.ID, b.ID)) })
	return encodeFitting(waits)
}

func encodeFitting[T any](entries []T) json.RawMessage {
	kept, size := []json.RawMessage{}, 0
	for _, w := range entries {
		data, _ := json.Marshal(w) // cannot fail for these types
		if size+len(data) < maxEncoded {
			kept, size = append(kept, data), size+len(data)+1
		}
	}
	data, _ := json.Marshal(kept)
	return data
}
