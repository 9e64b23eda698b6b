package sqlstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A waiter that was paused or cut off cannot tell a row that was cleaned up from one that was
// erased. That matters if the hold could last beyond Retention, so the waiter then writes a pin: a
// free row of the lock table that keeps the cleanup from the lock's row until it expires.

// PinName returns the name of a lock's pin. No lock can have that name.
func PinName(name string) string { return fmt.Sprintf("\x02%x", sha256.Sum256([]byte(name))) }

// A pinSet writes pins in the background, at most once in Retention for each name.
type pinSet struct {
	store *Store

	mu      sync.Mutex           // guards the fields below; comes after sightings.mu
	pins    map[string]pinWrite  // by the lock's name
	pending map[string]time.Time // the expiries to write; nil unless the goroutine is running
	sweepAt int
}

type pinWrite struct{ began, expiry time.Time }

// add makes the row of name last at least until expiry.
func (ps *pinSet) add(name string, expiry, now time.Time) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if !ps.pins[name].expiry.Before(expiry) {
		return
	}
	if len(ps.pins) >= ps.sweepAt {
		maps.DeleteFunc(ps.pins, func(_ string, p pinWrite) bool { return now.Sub(p.began) > Retention })
		ps.sweepAt = 2*len(ps.pins) + 64
	}
	if ps.pending == nil {
		ps.pending = make(map[string]time.Time)
		ps.store.tasks.Go(ps.run)
	}
	expiry = expiry.Add(Retention)
	ps.pins[name], ps.pending[name] = pinWrite{now, expiry}, expiry
}

func (ps *pinSet) run() {
	for due := ps.take(); len(due) > 0; due = ps.take() {
		pause := maxPoll
		for names := range slices.Chunk(slices.Collect(maps.Keys(due)), MaxBatch) {
			if ps.write(names, due) != nil {
				ps.forget(names) // The next poll adds them again.
				pause = watchedPoll
			}
		}
		backoff.Sleep(ps.store.tasks.Context(), pause)
	}
}

// take returns the pending pins. If there are none, the goroutine must end.
func (ps *pinSet) take() (due map[string]time.Time) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if due, ps.pending = ps.pending, nil; len(due) > 0 {
		ps.pending = make(map[string]time.Time)
	}
	return due
}

func (ps *pinSet) write(names []string, expiries map[string]time.Time) error {
	var ops []*Op
	for _, name := range names {
		if !ps.store.sightings.holdsOff(name) { // A migration may still be filling the table.
			ops = append(ops, &Op{Name: PinName(name), TTL: roundUp(max(time.Until(expiries[name]), 0))})
		}
	}
	if ops == nil {
		return nil
	}
	slices.SortFunc(ops, func(a, b *Op) int { return strings.Compare(a.Name, b.Name) })
	return ps.store.sender.background(func(ctx context.Context) error { return ps.store.backend.Pin(ctx, ops) })
}

func (ps *pinSet) forget(names []string) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, name := range names {
		delete(ps.pins, name)
	}
}

// pinLongHolds pins the rows whose absence would make a waiter stay out.
func (s *Store) pinLongHolds(rows []Row) {
	for _, row := range rows {
		if row.Left > Retention {
			s.sightings.update(row.Name, func(g *sighting, now time.Time) {
				if g.until.IsZero() {
					s.pins.add(row.Name, g.expiry, now)
				}
			})
		}
	}
}

// findSwept finishes the sightings whose rows were cleaned up by a client that ignores pins, as
// those up to v0.4.0 do. The evidence is the hold's own token in the table's floor, and a pin that
// shows that the table was not restored. A higher floor proves nothing: any name may have raised it.
func (s *Store) findSwept(ctx context.Context, names []string, rows map[string]Row) error {
	missing := make(map[string]peak)
	for _, name := range names {
		if rows[name].State == "" {
			s.sightings.update(name, func(g *sighting, now time.Time) {
				if g.until.IsZero() && g.wasAway(now) && now.Before(g.expiry) {
					missing[name] = g.peak
				}
			})
		}
	}
	if len(missing) == 0 {
		return nil
	}
	floor, err := s.backend.Floor(ctx)
	if err != nil {
		return err
	}
	for name, seen := range missing {
		if seen.token != floor {
			continue
		}
		pin, err := s.backend.Poll(ctx, []string{PinName(name)})
		if err != nil {
			return err
		}
		if len(pin) == 1 && pin[0].Table == seen.table && pin[0].Left >= time.Until(seen.expiry) {
			s.sightings.update(name, func(g *sighting, _ time.Time) { g.finish(floor) })
		}
	}
	return nil
}
