package record

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// Store is one client's access to records. Callers check Supports first.
type Store struct {
	engine  *engine.Engine
	store   driver.Store
	values  driver.ValueStore // nil if the store has none
	atomic  bool              // the values are driver.AtomicValues
	latcher driver.Latcher    // nil unless the store has latches of its own
	fragile bool              // see LosesOnRestart

	watches watchSet
	turns   turnSet
}

// NewStore returns a Store for the client that has the given engine. It sends no request.
func NewStore(e *engine.Engine, s driver.Store) *Store {
	p := s.Profile()
	r := &Store{engine: e, store: s, fragile: p.Has(driver.LosesOnRestart)}
	r.watches.all = map[watchKey]*watch{}
	r.turns.all = map[string]*turn{}
	if p.Values != driver.NoValues {
		r.values, _ = s.(driver.ValueStore)
		r.atomic = r.values != nil && p.Values == driver.AtomicValues
	}
	if p.Latches {
		r.latcher, _ = s.(driver.Latcher)
	}
	return r
}

// Supports reports whether the store can keep records of that kind.
func (s *Store) Supports(k Kind) bool {
	return s.atomic || (k == Election || k == Waits) && s.values != nil || k == Latch && s.latcher != nil
}

// LosesOnRestart reports whether an ordinary restart can leave the store empty.
func (s *Store) LosesOnRestart() bool { return s.fragile }

// Get returns the record that is stored in the name's value. See engine.Send for patience.
func (s *Store) Get(ctx context.Context, name string, patience time.Duration) (Record, error) {
	v, err := engine.Read(ctx, s.engine, patience, func(ctx context.Context) (driver.Value, error) {
		return s.values.Get(ctx, name)
	})
	if err != nil {
		return Record{}, err
	}
	v.Name = name
	return decode(v)
}

// Result is the outcome of Put.
type Result struct {
	Stored      Record
	Written     bool // the store has r, or had it when it replied
	Unconfirmed bool // see engine.Send
}

// Put writes r unless the stored version is above ifAtMost.
func (s *Store) Put(ctx context.Context, r Record, ifAtMost int64, ttl, patience time.Duration) (res Result, err error) {
	p := driver.Put{Name: r.Name, IfAtMost: ifAtMost, Version: r.Version, Data: r.encodeRuns(), TTL: ttl}
	v, unconfirmed, err := engine.Send(ctx, s.engine, patience, func(ctx context.Context) (driver.Value, error) {
		return s.values.Put(ctx, p)
	})
	res.Unconfirmed = unconfirmed
	if err != nil {
		return res, err
	}
	v.Name = r.Name
	res.Written = v.Version == p.Version && bytes.Equal(v.Data, p.Data)
	res.Stored, err = decode(v)
	return res, err
}

// ReplaceRun writes next while the last run on record is that of own and has no outcome. The last
// run of next began at the given time.
func (s *Store) ReplaceRun(ctx context.Context, own, next Record, started time.Time, patience time.Duration) error {
	for {
		next.Version = own.NextVersion()
		v, _, err := engine.Send(ctx, s.engine, patience, func(ctx context.Context) (driver.Value, error) {
			// The store restarts the record's age, so each request must say how long ago the run began.
			r := next
			r.Took = time.Since(started)
			return s.values.Put(ctx, driver.Put{Name: own.Name, IfAtMost: own.Version, Version: r.Version, Data: r.encodeRuns(), TTL: r.RunTTL()})
		})
		if err != nil {
			return err
		}
		// The run has a later version once it has begun, or if another run was undone.
		stored, err := decode(v)
		written := next.sameState(stored) && !stored.Starting
		if err != nil || written || !own.sameState(stored) || stored.Version <= own.Version {
			return err
		}
		own.Version = stored.Version
	}
}

// sameState reports whether two records have the same last run with the same outcome.
func (r Record) sameState(other Record) bool {
	return r.Token == other.Token && r.Started.Equal(other.Started) && r.Outcome == other.Outcome
}

// Now returns the time on the clock of the server that has the name, or the zero time if the
// store cannot tell.
func (s *Store) Now(ctx context.Context, name string, patience time.Duration) (time.Time, error) {
	return engine.Read(ctx, s.engine, patience, func(ctx context.Context) (time.Time, error) { return s.values.Now(ctx, name) })
}

// Find returns the name's record of any kind, with one attempt for each request.
func (s *Store) Find(ctx context.Context, name string) (r Record, err error) {
	if s.values != nil {
		r, err = s.Get(ctx, name, 0)
	}
	if err != nil || r.Version != 0 || s.latcher == nil {
		return r, err
	}
	// A count without a round may be any number, which an operator must not be offered to clear.
	if r, err = s.ReadLatch(ctx, name, 0); errors.Is(err, driver.ErrKind) || err == nil && r.Round == 0 {
		return Record{}, nil
	}
	return r, err
}

// List returns the readable records.
func (s *Store) List(ctx context.Context) (all []Record, err error) {
	var latches []driver.Latch
	if s.values != nil {
		all, err = s.ListValues(ctx)
	}
	if err == nil && s.latcher != nil {
		latches, err = engine.List(ctx, s.engine, s.latcher.Latches)
	}
	if err != nil {
		return nil, err
	}
	for _, l := range latches {
		all = append(all, latchRecord(l))
	}
	return all, nil
}

// ListValues is like List, but omits the latches that a store keeps in its own way.
func (s *Store) ListValues(ctx context.Context) (all []Record, err error) {
	values, err := engine.List(ctx, s.engine, s.values.Values)
	if err != nil {
		return nil, err
	}
	for _, v := range values {
		if r, err := decode(v); err == nil {
			all = append(all, r)
		}
	}
	return all, nil
}

// WaitValue returns once the value that was read as r may have changed.
func (s *Store) WaitValue(ctx context.Context, r Record) error {
	return s.values.WaitValue(ctx, r.Name, r.Version)
}
