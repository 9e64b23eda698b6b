package erasure

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// A waiter that was paused or cut off cannot tell a row that was cleaned up from one that was
// erased. That matters if the hold could last beyond Retention, so the waiter then writes a pin: a
// free row of the lock table that keeps the cleanup from the lock's row until it expires.

const (
	// The pins that are added during these pauses share a statement.
	pinPause       = 100 * time.Millisecond
	failedPinPause = time.Second
)

// A pinSet writes pins in the background, at most once in Retention for each name.
type pinSet struct {
	backend sqlstore.Backend
	tasks   *task.Group
	sender  *send.Sender
	seen    *lastSeenSet

	mu      sync.Mutex           // guards the fields below; comes after lastSeenSet.mu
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
		maps.DeleteFunc(ps.pins, func(_ string, p pinWrite) bool { return now.Sub(p.began) > sqlstore.Retention })
		ps.sweepAt = 2*len(ps.pins) + 64
	}
	if ps.pending == nil {
		ps.pending = make(map[string]time.Time)
		ps.tasks.Go(ps.run)
	}
	expiry = expiry.Add(sqlstore.Retention)
	ps.pins[name], ps.pending[name] = pinWrite{now, expiry}, expiry
}

func (ps *pinSet) run() {
	for due := ps.take(); len(due) > 0; due = ps.take() {
		pause := pinPause
		for names := range slices.Chunk(slices.Collect(maps.Keys(due)), sqlstore.MaxBatch) {
			if ps.write(names, due) != nil {
				ps.forget(names) // The next poll adds them again.
				pause = failedPinPause
			}
		}
		backoff.Sleep(ps.tasks.Context(), pause)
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
	var ops []*sqlstore.Op
	for _, name := range names {
		if !ps.seen.StaysOut(name) { // A migration may still be filling the table.
			ops = append(ops, &sqlstore.Op{Name: sqlstore.PinName(name), TTL: sqlstore.RoundUp(max(time.Until(expiries[name]), 0))})
		}
	}
	if ops == nil {
		return nil
	}
	slices.SortFunc(ops, func(a, b *sqlstore.Op) int { return strings.Compare(a.Name, b.Name) })
	return ps.sender.Background(func(ctx context.Context) error { return ps.backend.Pin(ctx, ops) })
}

func (ps *pinSet) forget(names []string) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, name := range names {
		delete(ps.pins, name)
	}
}
