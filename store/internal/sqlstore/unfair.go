package sqlstore

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A mutex must work without the table of tickets, and on a link that is too slow for another
// statement. So a request's read of the notes that fails or is slow is the last for a while.
const slowNotes = 500 * time.Millisecond

// tryUnfair is Try for a mutex without Fair. It heeds only a much earlier waiter. The rest of the
// line decides when a wait ends, and so does not delay TryLock.
func (s *Store) tryUnfair(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	c, mustRead := s.contenders.contenderFor(r, sent)
	if mustRead {
		if busy := s.giveWay(ctx, r, c); busy != nil {
			return driver.Grant{}, busy
		}
		sent = time.Now()
	}
	g, err := s.try(ctx, r, sent)
	if busy, ok := errors.AsType[*driver.Busy](err); ok {
		if c == nil {
			c = s.contenders.newContender(r)
		}
		c.recordRefusal(sent)
		seen, _ := busy.Seen.(observation)
		seen.contender = c
		busy.Seen = seen
	} else if err == nil && c != nil {
		s.leaveLine(c)
	}
	return g, err
}

// giveWay returns the reply to a request that should leave the lock to another waiter, or nil. An
// owner's first request outlasts a reservation if it has the time, because it may be the only one,
// as in TryLock, and the waiter may have failed.
func (s *Store) giveWay(ctx context.Context, r driver.Request, c *contender) *driver.Busy {
	for {
		sent := time.Now()
		place := s.readNote(ctx, r)
		if place == nil {
			return nil
		}
		step, pause, graceLeft := c.record(place, time.Now()).beforeRequest(r.Owner)
		if step == sendAcquire {
			return nil
		}
		if step == watchRow {
			return c.busy(place.Row)
		}
		hasTime := time.Until(r.NotAfter) > graceLeft+pause+3*time.Since(sent)
		if r.After != nil || !hasTime || s.tasks.Sleep(ctx, pause) != nil {
			return &driver.Busy{Owner: place.First, Kind: driver.Mutex, Left: graceLeft, Reserved: true, Seen: observation{contender: c}}
		}
	}
}

// readNote returns nil if the notes cannot be read.
func (s *Store) readNote(ctx context.Context, r driver.Request) *Place {
	if s.notesPause.active() {
		return nil
	}
	sent, place := time.Now(), notePlace(r.Name, r.Owner)
	err := s.noteReads.do(ctx, &call{Op: Op{Name: r.Name, NotAfter: r.NotAfter, Extra: place}})
	slow := time.Since(sent) > slowNotes
	if slow || ctx.Err() == nil { // A caller that gives up shows nothing.
		s.notesPause.record(slow || err != nil)
	}
	if err != nil {
		return nil
	}
	return place
}

func (s *Store) readNotes(ctx context.Context, ops []*Op) error {
	places := make([]*Place, len(ops))
	for i, op := range ops {
		places[i] = op.Extra.(*Place)
	}
	return s.guard.readPlaces(ctx, places)
}

// leaveLine follows a grant. It shortens the notes that the owner has passed until they no longer
// count, so that a failed waiter delays the line only once. A live one writes its note again.
func (s *Store) leaveLine(c *contender) {
	place := c.passed()
	if place == nil {
		return
	}
	s.tasks.Go(func() { _ = s.notes.shorten(place) }) // The next one to pass them tries again.
}
