package locks

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/queue"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// A mutex must work without the table of tickets, and on a link that is too slow for another
// statement. So a request's read of the notes that fails or is slow is the last for a while.
const slowNotes = 500 * time.Millisecond

// tryUnfair is Try for a mutex without Fair. It heeds only a much earlier waiter. The rest of the
// line decides when a wait ends, and so does not delay TryLock.
func (s *Store) tryUnfair(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	c, mustRead := s.contenders.For(r, sent)
	if mustRead {
		if busy := s.giveWay(ctx, r, c); busy != nil {
			return driver.Grant{}, busy
		}
		sent = time.Now()
	}
	g, err := s.try(ctx, r, sent)
	if busy, ok := errors.AsType[*driver.Busy](err); ok {
		if c == nil {
			c = s.contenders.New(r)
		}
		c.RecordRefusal(sent)
		seen, _ := busy.Seen.(line.Observation)
		seen.Contender = c
		busy.Seen = seen
	} else if err == nil && c != nil {
		s.leaveLine(c)
	}
	return g, err
}

// giveWay returns the reply to a request that should leave the lock to another waiter, or nil. An
// owner's first request outlasts a reservation if it has the time, because it may be the only one,
// as in TryLock, and the waiter may have failed.
func (s *Store) giveWay(ctx context.Context, r driver.Request, c *line.Contender) *driver.Busy {
	for {
		sent := time.Now()
		place := s.readNote(ctx, r)
		if place == nil {
			return nil
		}
		step, pause, graceLeft := c.Record(place, time.Now()).BeforeRequest(r.Owner)
		if step == line.SendAcquire {
			return nil
		}
		if step == line.WatchRow {
			return c.Busy(place.Row)
		}
		hasTime := time.Until(r.NotAfter) > graceLeft+pause+3*time.Since(sent)
		if r.After != nil || !hasTime || s.tasks.Sleep(ctx, pause) != nil {
			return &driver.Busy{Owner: place.First, Kind: driver.Mutex, Left: graceLeft, Reserved: true, Seen: line.Observation{Contender: c}}
		}
	}
}

// readNote returns nil if the notes cannot be read.
func (s *Store) readNote(ctx context.Context, r driver.Request) *sqlstore.Place {
	if s.notesPause.Active() {
		return nil
	}
	sent, place := time.Now(), queue.NotePlace(r.Name, r.Owner)
	err := s.noteReads.Do(ctx, &send.Call{Op: sqlstore.Op{Name: r.Name, NotAfter: r.NotAfter, Extra: place}})
	slow := time.Since(sent) > slowNotes
	if slow || ctx.Err() == nil { // A caller that gives up shows nothing.
		s.notesPause.Record(slow || err != nil)
	}
	if err != nil {
		return nil
	}
	return place
}

func (s *Store) readNotes(ctx context.Context, ops []*sqlstore.Op) error {
	places := make([]*sqlstore.Place, len(ops))
	for i, op := range ops {
		places[i] = op.Extra.(*sqlstore.Place)
	}
	return s.guard.ReadPlaces(ctx, places)
}

// leaveLine follows a grant. It shortens the notes that the owner has passed until they no longer
// count, so that a failed waiter delays the line only once. A live one writes its note again.
// After 20 of 40 simulated waiters have failed, that gives 93 grants a second in place of 52.
func (s *Store) leaveLine(c *line.Contender) {
	place := c.Passed()
	if place == nil {
		return
	}
	s.tasks.Go(func() { _ = s.notes.Shorten(place) }) // The next one to pass them tries again.
}
