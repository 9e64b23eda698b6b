package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// tryFair is Try for a request that must not pass a ticket. Tickets only decide who may
// send the ordinary acquire, so exclusion and tokens do not depend on them.
func (s *Store) tryFair(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	if !r.Queue {
		g, _, err := s.tryIfFirst(ctx, r, sent)
		return g, err
	}
	t, enqueueFirst := s.tickets.open(r)
	if enqueueFirst { // Otherwise a burst of callers would all find the queue empty.
		if err := s.enqueue(ctx, t, r.NotAfter); err != nil {
			return driver.Grant{}, err
		}
	}
	g, front, err := s.tryIfFirst(ctx, r, sent)
	busy, isBusy := errors.AsType[*driver.Busy](err)
	if !isBusy {
		if stored := s.tickets.retire(t.ID); stored && err == nil {
			_ = s.dequeue(ctx, t.ID) // Release tries again.
		}
		if err != nil && enqueueFirst && !errors.Is(err, driver.ErrUnknown) {
			// Only this error makes the engine release the new ticket.
			err = s.orClosed(fmt.Errorf("%w: %v", driver.ErrUnknown, err))
		}
		return g, err
	}
	i := slices.IndexFunc(front, func(x Ticket) bool { return x.ID == t.ID })
	if !enqueueFirst && (i < 0 || front[i].Left < t.Left/2) {
		if err := s.enqueue(ctx, t, r.NotAfter); err != nil {
			return driver.Grant{}, err
		}
	}
	if i < 0 {
		i = len(front) // a lower bound, because counting a long queue for each arrival is quadratic
	}
	busy.Position = i + 1
	return driver.Grant{}, busy
}

// behindTicket is the value of driver.Busy.Seen if another owner's ticket is first.
type behindTicket struct{}

// tryIfFirst tries to acquire the lock unless another owner's ticket is first. It also
// returns the front of the queue.
func (s *Store) tryIfFirst(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, []Ticket, error) {
	c := &call{Op: Op{Name: r.Name, Owner: r.Owner, NotAfter: r.NotAfter}}
	if err := s.queueReads.do(ctx, c); err != nil {
		return driver.Grant{}, nil, beforeRequest(err)
	}
	row := c.Row
	if resent := row.live() && row.State == Held && row.Owner == r.Owner; resent || c.first() {
		g, err := s.try(ctx, r, sent)
		return g, c.front, err
	}
	if !row.live() {
		row = Row{Owner: c.front[0].Owner, Left: c.front[0].Left}
	}
	return driver.Grant{}, c.front, row.busy(behindTicket{})
}

func (op *Op) first() bool { return len(op.front) == 0 || op.front[0].Owner == op.Owner }

// readQueues sets the front of each operation, and the row of those that are not first.
func (s *Store) readQueues(ctx context.Context, ops []*Op) error {
	return s.withQueue(ctx, func() error {
		fronts, err := s.fronts(ctx, distinctNames(ops))
		for _, op := range ops {
			op.front = fronts[op.Name]
		}
		behind := slices.DeleteFunc(slices.Clone(ops), (*Op).first)
		if err != nil || len(behind) == 0 {
			return err
		}
		rows, err := s.pollRows(ctx, distinctNames(behind))
		for _, op := range behind {
			op.Row = rows[op.Name]
		}
		return err
	})
}

func distinctNames(sorted []*Op) []string {
	names := make([]string, len(sorted))
	for i, op := range sorted {
		names[i] = op.Name
	}
	return slices.Compact(names)
}

// fronts returns the first tickets of each name.
func (s *Store) fronts(ctx context.Context, names []string) (map[string][]Ticket, error) {
	tickets, err := s.backend.Front(ctx, names)
	if err != nil {
		return nil, err
	}
	fronts := make(map[string][]Ticket)
	for _, t := range tickets {
		fronts[t.Name] = append(fronts[t.Name], t)
	}
	return fronts, nil
}

func (s *Store) enqueue(ctx context.Context, t Ticket, notAfter time.Time) error {
	err := s.enqueues.do(ctx, &call{Op: Op{NotAfter: notAfter, ticket: &t}})
	s.tickets.recordEnqueue(t.ID, notAfter, err)
	if err != nil {
		s.tickets.retire(t.ID)
	}
	return err
}

func (s *Store) enqueueBatch(ctx context.Context, ops []*Op) error {
	var tickets []Ticket
	seen := make(map[int64]bool)
	for _, op := range ops {
		if t := *op.ticket; !seen[t.ID] {
			tickets, seen[t.ID] = append(tickets, t), true
		}
	}
	return s.withQueue(ctx, func() error { return s.backend.Enqueue(ctx, tickets) })
}

// dequeue deletes a retired ticket.
func (s *Store) dequeue(ctx context.Context, id int64) error {
	sent := time.Now()
	err := s.dequeues.do(ctx, &call{Op: Op{ticket: &Ticket{ID: id}}})
	if err == nil {
		s.queuePoller.pollNow(s.tickets.recordDequeue(id, sent))
	}
	return err
}

func (s *Store) dequeueBatch(ctx context.Context, ops []*Op) error {
	ids := make([]int64, len(ops))
	for i, op := range ops {
		ids[i] = op.ticket.ID
	}
	return ignoreNoTable(s.withTables(ctx, false, func() error { return s.backend.Dequeue(ctx, ids) }))
}
