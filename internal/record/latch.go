package record

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A latch is either the store's own, or a record that is replaced by compare-and-set. Such a
// record lists the latest updates, so that a caller whose reply was lost can find its own.

const (
	maxUpdates       = 256 // the number of IDs in Record.Updates
	idBytes          = 8
	maxConflictDelay = 250 * time.Millisecond
)

func latchRecord(l driver.Latch) Record {
	return Record{Name: l.Name, Kind: Latch, Count: l.Count, Round: l.Round, Stamp: l.Stamp, Stamps: l.Stamps[:], Unset: l.Unset}
}

// HasLost reports whether the store has lost the round of seen, an earlier state of the latch r
// in which it was closed. It reports false if too many changes have followed to tell.
func (r Record) HasLost(seen Record) bool {
	switch {
	case r.Count > 0 && r.Round == seen.Round:
		return false
	case seen.Stamp != 0:
		return !slices.Contains(r.Stamps, seen.Stamp) && r.Stamps[len(r.Stamps)-1] < seen.Stamp
	case len(seen.Updates) < idBytes, r.Round == seen.Round:
		return false
	}
	// An open latch keeps its record for driver.LatchRetention.
	latest := int64(binary.BigEndian.Uint64(seen.Updates[len(seen.Updates)-idBytes:]))
	return !r.lists(seen.Round) && !r.lists(latest) && r.listsAllSince(seen.Version-1)
}

// ReadLatch returns the state of the named latch.
func (s *Store) ReadLatch(ctx context.Context, name string, patience time.Duration) (Record, error) {
	if s.latcher == nil {
		r, err := s.Get(ctx, name, patience)
		if err != nil {
			return r, err
		}
		r.Unset = r.Version == 0
		return r, r.Check(Latch)
	}
	l, err := s.readStoreLatch(ctx, name, patience)
	l.Name = name
	return latchRecord(l), err
}

// LatchExists reports whether a latch is closed, or the store remembers that it has opened.
func (s *Store) LatchExists(ctx context.Context, name string, patience time.Duration) (bool, error) {
	if s.latcher == nil {
		r, err := s.ReadLatch(ctx, name, patience)
		return err == nil && r.Version != 0, err
	}
	l, err := s.readStoreLatch(ctx, name, patience)
	return l.Count > 0 || l.Opened, err
}

func (s *Store) readStoreLatch(ctx context.Context, name string, patience time.Duration) (driver.Latch, error) {
	return engine.Read(ctx, s.engine, patience, func(ctx context.Context) (driver.Latch, error) {
		return s.latcher.Latch(ctx, name)
	})
}

// LatchSource returns the source that follows the named latch.
func (s *Store) LatchSource(name string) Source {
	src := Source{Kind: Latch, Name: name, Wait: s.WaitValue}
	src.Read = func(ctx context.Context) (Record, time.Duration, error) {
		r, err := s.ReadLatch(ctx, name, 0)
		return r, 0, err
	}
	if s.latcher != nil {
		src.Wait = func(ctx context.Context, r Record) error {
			return s.latcher.WaitLatch(ctx, driver.Latch{Name: name, Count: r.Count, Round: r.Round, Stamp: r.Stamp})
		}
	}
	return src
}

// UpdateLatch applies op to the named latch at most once, and returns the count from before.
// The error matches ErrUnknown if op may have been applied.
func (s *Store) UpdateLatch(ctx context.Context, name string, op driver.LatchOp, count int64, patience time.Duration) (int64, error) {
	u := driver.LatchUpdate{Name: name, Op: op, ID: 1 + rand.Int64N(1<<53-1), Count: count}
	if s.latcher == nil {
		return s.updateRecord(ctx, u, patience)
	}
	if patience < 0 || patience > driver.LatchMemory/2 {
		patience = driver.LatchMemory / 2
	}
	// The wall clock is used too, because the store forgets the ID while this machine is suspended.
	forgotten := time.Now().Add(driver.LatchMemory * 3 / 4).Round(0)
	before, unconfirmed, err := engine.Send(ctx, s.engine, patience, func(ctx context.Context) (int64, error) {
		u := u
		if time.Now().After(forgotten) {
			return 0, fmt.Errorf("%w: it is too late to send the request again", driver.ErrRefused)
		}
		if u.NotAfter, _ = ctx.Deadline(); u.NotAfter.After(forgotten) {
			u.NotAfter = forgotten
		}
		return s.latcher.UpdateLatch(ctx, u)
	})
	if err != nil && unconfirmed {
		err = unknownOutcome(ctx, err)
	}
	return before, err
}

// CheckLatchName returns ErrKind if the name's value has another kind. It also reports whether
// the store would notice a lock of that name, because its own latches share a key with it.
func (s *Store) CheckLatchName(ctx context.Context, name string, patience time.Duration) (noticesLocks bool, err error) {
	if s.values == nil {
		return true, nil
	}
	r, err := s.Get(ctx, name, patience)
	return s.latcher != nil, cmp.Or(err, r.Check(Latch))
}

// updateRecord is UpdateLatch for a latch that is stored in a value.
func (s *Store) updateRecord(ctx context.Context, u driver.LatchUpdate, patience time.Duration) (int64, error) {
	// The client's goroutines would otherwise make each other's attempts fail.
	end, err := s.turns.take(ctx, u.Name)
	if err != nil {
		return 0, err
	}
	defer end()
	for conflicts := 0; ; conflicts++ {
		old, err := s.ReadLatch(ctx, u.Name, patience)
		if err != nil {
			return 0, err
		}
		next, ttl, changed := old.apply(u)
		if !changed {
			return old.Count, nil
		}
		res, err := s.Put(ctx, next, old.Version, ttl, patience)
		switch {
		case err != nil && res.Unconfirmed:
			return 0, unknownOutcome(ctx, err)
		case err != nil:
			return 0, err
		case res.Written || res.Stored.lists(u.ID):
			return old.Count, nil
		case res.Unconfirmed && !res.Stored.listsAllSince(old.Version):
			return 0, unknownOutcome(ctx, errors.New("a reply was lost, and too many updates have followed"))
		}
		backoff.Sleep(ctx, rand.N(min(2*time.Millisecond<<min(conflicts, 10), maxConflictDelay)))
	}
}

// apply returns the record that replaces r after u, and its TTL.
func (r Record) apply(u driver.LatchUpdate) (next Record, ttl time.Duration, changed bool) {
	if open := r.Count == 0; open != (u.Op == driver.SetLatch) {
		return r, 0, false
	}
	next = Record{Name: r.Name, Version: r.NextVersion(), Kind: Latch, Round: r.Round}
	switch u.Op {
	case driver.SetLatch:
		next.Count, next.Round = u.Count, u.ID
	case driver.CountDown:
		next.Count = r.Count - 1
	}
	kept := r.Updates[max(0, len(r.Updates)-(maxUpdates-1)*idBytes):]
	next.Updates = binary.BigEndian.AppendUint64(append([]byte(nil), kept...), uint64(u.ID))
	if next.Count == 0 {
		ttl = driver.LatchRetention
	}
	return next, ttl, true
}

// lists reports whether id is one of the latest updates.
func (r Record) lists(id int64) bool {
	for ids := r.Updates; len(ids) >= idBytes; ids = ids[idBytes:] {
		if int64(binary.BigEndian.Uint64(ids)) == id {
			return true
		}
	}
	return false
}

// listsAllSince reports whether r lists every update after the given version.
func (r Record) listsAllSince(version int64) bool {
	return len(r.Updates) < maxUpdates*idBytes || r.Version-version <= maxUpdates
}

// unknownOutcome only quotes the cause, because a caller may repeat a call after ErrUnavailable.
func unknownOutcome(ctx context.Context, cause error) error {
	err := lockerr.Matching(fmt.Errorf("the latch may or may not have changed: %v; check its count before you try again", cause), driver.ErrUnknown)
	if ctx.Err() != nil {
		return lockerr.Matching(err, ctx.Err())
	}
	return err
}
