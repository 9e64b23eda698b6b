package queue

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// liveNote is the least time that is left of a note whose client still refreshes it, which it
// does every four or five seconds.
const liveNote = announce.TTL - 5500*time.Millisecond

// Notes implements announce.Notes. It never creates a table.
type Notes struct {
	backend  sqlstore.Queue
	sender   *send.Sender
	pace     func(optional bool)    // delays a periodic request while connections are scarce
	holdsOff func(name string) bool // reports whether the lock's row has vanished recently
}

// NewNotes returns the writer of a client's notes.
func NewNotes(b sqlstore.Queue, sender *send.Sender, pace func(optional bool), holdsOff func(name string) bool) *Notes {
	return &Notes{backend: b, sender: sender, pace: pace, holdsOff: holdsOff}
}

func (n *Notes) Write(first, again []announce.Wait) {
	n.pace(false)
	n.inBatches(first, n.insert)
	n.inBatches(again, func(ctx context.Context, batch []announce.Wait) error {
		found, err := n.backend.Refresh(ctx, noteIDs(batch), announce.TTL)
		if err != nil || found == len(batch) {
			return err
		}
		return n.insert(ctx, batch)
	})
}

func (n *Notes) Delete(waits []announce.Wait) {
	n.inBatches(waits, func(ctx context.Context, batch []announce.Wait) error {
		return n.backend.Dequeue(ctx, noteIDs(batch))
	})
}

// inBatches calls f for each batch until it fails.
func (n *Notes) inBatches(waits []announce.Wait, f func(context.Context, []announce.Wait) error) {
	for batch := range slices.Chunk(waits, sqlstore.MaxBatch) {
		if n.sender.Background(func(ctx context.Context) error { return sqlstore.IgnoreNoTable(f(ctx, batch)) }) != nil {
			return
		}
	}
}

func (n *Notes) insert(ctx context.Context, waits []announce.Wait) error {
	var notes []sqlstore.Ticket
	for _, w := range waits {
		if !n.holdsOff(w.Name) { // A migration may still be filling the table.
			notes = append(notes, sqlstore.Ticket{
				ID: noteID(w), Name: sqlstore.NotesName(w.Name), Owner: w.Owner, Kind: driver.Mutex, Left: announce.TTL, Age: time.Since(w.Since),
			})
		}
	}
	if len(notes) == 0 {
		return nil
	}
	return n.backend.Enqueue(ctx, n.sender.Client, notes)
}

func noteID(w announce.Wait) int64 { return sqlstore.TicketID(sqlstore.NotesName(w.Name), w.Owner) }

func noteIDs(waits []announce.Wait) []int64 {
	ids := make([]int64, len(waits))
	for i, w := range waits {
		ids[i] = noteID(w)
	}
	return ids
}

// NotePlace returns the query for an owner's place among the notes of a lock.
func NotePlace(name, owner string) *sqlstore.Place {
	line := sqlstore.NotesName(name)
	return &sqlstore.Place{Name: name, Line: line, ID: sqlstore.TicketID(line, owner), Margin: liveNote}
}

// Shorten makes the notes ahead of place too short to count.
func (n *Notes) Shorten(place *sqlstore.Place) error {
	return n.sender.Background(func(ctx context.Context) error {
		ids, err := n.backend.Earlier(ctx, place)
		if err == nil && len(ids) > 0 {
			slices.Sort(ids)
			_, err = n.backend.Refresh(ctx, ids, liveNote)
		}
		return sqlstore.IgnoreNoTable(err)
	})
}
