package locks

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/queue"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// tryFair is Try for a request that must not pass a ticket. Tickets only decide who may
// send the ordinary acquire, so exclusion and tokens do not depend on them.
func (s *Store) tryFair(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	try := s.tryIfFirst
	if r.Kind == driver.Permit {
		try = s.tryPermits
	}
	if !r.Queue {
		g, _, err := try(ctx, r, sent)
		return g, err
	}
	t, follows := s.tickets.Open(r)
	// Otherwise a burst of callers would all find the queue empty, which only shared holds may.
	enqueueFirst := follows && !isShared(r.Kind)
	if enqueueFirst {
		if err := s.tickets.Enqueue(ctx, t, r.NotAfter); err != nil {
			return driver.Grant{}, err
		}
	}
	g, front, err := try(ctx, r, sent)
	busy, isBusy := errors.AsType[*driver.Busy](err)
	if !isBusy {
		if stored := s.tickets.Retire(t.ID); stored && err == nil {
			s.scarcity.Keeping.RecordMove(r.Name, 0) // Its next wait may be short.
			_ = s.dequeue(ctx, t.ID)                 // Release tries again.
		}
		if enqueueFirst {
			err = s.sender.AfterWrite(err) // Only ErrUnknown makes the engine release the new ticket.
		}
		return g, err
	}
	i := slices.IndexFunc(front, func(x sqlstore.Ticket) bool { return x.ID == t.ID })
	if !enqueueFirst && (i < 0 || front[i].Left < t.Left/2) {
		if err := s.tickets.Enqueue(ctx, t, r.NotAfter); err != nil {
			return driver.Grant{}, err
		}
	}
	if i < 0 {
		i = len(front) // a lower bound, because counting a long queue for each arrival is quadratic
	}
	busy.Position = i + 1
	if seen, ok := busy.Seen.(line.BehindTicket); ok {
		seen.Far = line.IsFar(front[:i], 0)
		busy.Seen = seen
	}
	return driver.Grant{}, busy
}

// A place is the position of a request in its lock's queue.
type place struct {
	reader, queued bool // describe the request

	front   []sqlstore.Ticket
	arrival int64 // of a reader's ticket; without one, that of the ticket that is in the way
	behind  bool  // an earlier ticket conflicts with the request
}

func placeOf(op *sqlstore.Op) *place { return op.Extra.(*place) }

// tryIfFirst tries to acquire the lock unless an earlier ticket conflicts with the request.
// It also returns the front of the queue.
func (s *Store) tryIfFirst(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, []sqlstore.Ticket, error) {
	p := &place{reader: r.Kind == driver.Read, queued: r.Queue}
	c := &send.Call{Op: sqlstore.Op{Name: r.Name, Owner: r.Owner, ID: sqlstore.TicketID(r.Name, r.Owner), NotAfter: r.NotAfter, Extra: p}}
	if err := s.queueReads.Do(ctx, c); err != nil {
		return driver.Grant{}, nil, send.BeforeRequest(err)
	}
	if resent := c.Row.HeldBy(r.Owner); resent || !p.behind {
		g, err := s.try(ctx, r, sent)
		return g, p.front, err
	}
	seen := line.BehindTicket{Arrival: p.arrival}
	if row := s.holder(ctx, r.Name, c.Row); row.Live() {
		seen.Token = row.Token
		return driver.Grant{}, p.front, row.Refusal(r.Kind, seen)
	}
	first := p.front[0]
	if first.Kind == driver.Permit {
		return driver.Grant{}, nil, &driver.KindError{InUse: driver.Permit, Wanted: r.Kind}
	}
	return driver.Grant{}, p.front, &driver.Busy{Owner: first.Owner, Kind: first.Kind, Left: first.Left, Reserved: true, Seen: seen}
}

// readQueues sets the place of each operation, and the row of those that are behind.
func (s *Store) readQueues(ctx context.Context, ops []*sqlstore.Op) error {
	return s.sender.WithQueue(ctx, func() error {
		if err := s.findPlaces(ctx, ops); err != nil {
			return err
		}
		behind := slices.DeleteFunc(slices.Clone(ops), func(op *sqlstore.Op) bool { return !placeOf(op).behind })
		if len(behind) == 0 {
			return nil
		}
		return s.findHolders(ctx, behind)
	})
}

// findPlaces sets the place of each operation.
func (s *Store) findPlaces(ctx context.Context, ops []*sqlstore.Op) error {
	fronts, err := queue.ReadFronts(ctx, s.backend, sqlstore.DistinctNames(ops))
	if err != nil {
		return err
	}
	var ids []int64
	for _, op := range ops {
		p := placeOf(op)
		if p.front = fronts[op.Name]; p.reader && p.queued && queue.FirstExclusive(p.front) > 0 {
			ids = append(ids, op.ID)
		}
	}
	var arrivals map[int64]int64
	if ids != nil {
		if arrivals, err = s.backend.Arrivals(ctx, ids); err != nil {
			return err
		}
	}
	for _, op := range ops {
		if p := placeOf(op); p.reader {
			exclusive := queue.FirstExclusive(p.front)
			p.arrival = cmp.Or(arrivals[op.ID], exclusive)
			p.behind = exclusive > 0 && exclusive <= p.arrival
		} else {
			p.behind = len(p.front) > 0 && p.front[0].Owner != op.Owner
		}
	}
	return nil
}

// findHolders sets the row of each operation to the owner's shared hold, if that is Held,
// and otherwise to the lock's row.
func (s *Store) findHolders(ctx context.Context, ops []*sqlstore.Op) error {
	rows, err := s.guard.PollRows(ctx, sqlstore.DistinctNames(ops))
	readers := slices.DeleteFunc(slices.Clone(ops), func(op *sqlstore.Op) bool { return !placeOf(op).reader || rows[op.Name].State != sqlstore.Shared })
	if err == nil && len(readers) > 0 {
		err = s.backend.FindShared(ctx, readers)
	}
	for _, op := range ops {
		if !op.Row.HeldBy(op.Owner) {
			op.Row = rows[op.Name]
		}
	}
	return err
}

// dequeue deletes a retired ticket, which may have held back another caller of this client.
func (s *Store) dequeue(ctx context.Context, id int64) error {
	name, err := s.tickets.Dequeue(ctx, id)
	if err == nil {
		s.queuePoller.PollNow(name)
	}
	return err
}
