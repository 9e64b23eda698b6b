package sqlitestore

import (
	"context"
	"database/sql"
	"encoding/json"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// Tickets last only a few seconds, so those of stopped processes expire together. A client
// refreshes all of its tickets in one transaction.

const (
	minTicketLife    = 3 * time.Second
	refreshesPerLife = 3

	// maxUnwatched limits how long a ticket lasts in a running client without Try or Watch.
	maxUnwatched = 30 * time.Second
)

// ticketLife is in whole seconds, because each life needs a statement of its own.
func (t timing) ticketLife(ttl time.Duration) time.Duration {
	return min(max(ttl.Truncate(time.Second), minTicketLife), t.ticket)
}

// ownTicket is what a client knows about one of its tickets.
type ownTicket struct {
	owner string
	ttl   time.Duration // of the lock
	saved int64         // instant of the latest Try
	used  int64         // instant of the latest Try or end of a Watch
}

// keepTicket starts or continues to refresh the ticket that a Try saved at the given instant.
func (s *waitSet) keepTicket(r driver.Request, saved int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tasks.Stopped() {
		return
	}
	s.startLocked()
	s.tickets[pipe.Key(r.Name, r.Owner)] = ownTicket{r.Owner, r.TTL, saved, saved}
	s.refreshByLocked(saved + int64(s.odb.store.timing.ticketLife(r.TTL)/refreshesPerLife))
}

// hasTicket reports whether the owner has taken a ticket, and has had no grant since.
func (s *waitSet) hasTicket(name, owner string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.tickets[pipe.Key(name, owner)]
	return ok
}

func (s *waitSet) forgetTicket(name, owner string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tickets, pipe.Key(name, owner))
}

func (s *waitSet) refreshByLocked(due int64) {
	if due < s.refreshAt {
		s.refreshAt = due
		s.refreshTimer.Reset(time.Duration(due - s.odb.clock.Now()))
	}
}

// A refresh is one transaction that extends tickets.
type refresh struct {
	owners  map[time.Duration][]string // by ticket life
	behind  []string                   // the waiting owners that do not know that they are first
	missing map[string]*waiter         // the waiters whose tickets have not been found, by owner
	stalled []pipe.Message             // the waiters whose queues may have nobody else to serve them
	next    int64                      // instant of the next refresh
}

// planRefresh returns the refresh that is due, and schedules the next one.
func (s *waitSet) planRefresh(now int64) *refresh {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &refresh{owners: map[time.Duration][]string{}, missing: map[string]*waiter{}, next: never}
	for key, t := range s.tickets {
		w, unused, life := s.byKey[key], time.Duration(now-t.used), s.odb.store.timing.ticketLife(t.ttl)
		if w == nil && unused > 2*maxUnwatched {
			delete(s.tickets, key)
			continue
		}
		period := int64(life / refreshesPerLife)
		r.next = min(r.next, now+period)
		if now-t.saved < period/4 || w == nil && unused+life > min(t.ttl, maxUnwatched) {
			continue
		}
		r.owners[life] = append(r.owners[life], t.owner)
		if w != nil {
			if r.missing[t.owner] = w; w.position > 1 {
				r.behind = append(r.behind, t.owner)
			}
		}
	}
	s.refreshAt = never
	s.refreshByLocked(r.next)
	return r
}

// refreshTickets extends the client's tickets. Only the front of a queue watches its lock, so
// it also checks the waiters behind a front that has stopped.
func (s *waitSet) refreshTickets(ctx context.Context, now int64) {
	r := s.planRefresh(now)
	if len(r.owners) == 0 {
		return
	}
	err := s.odb.db.Write(ctx, func(q *database.Queries) error { return r.run(q, s.odb) })
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range r.missing {
		if s.byKey[w.key] == w {
			s.wakeLocked(w) // Try takes another ticket, or reports the error.
		}
	}
	for _, key := range r.stalled {
		if w := s.byKey[key]; w != nil && err == nil {
			s.checkByLocked(w, now)
		}
	}
}

func (r *refresh) run(q *database.Queries, odb *openDB) error {
	client, now := odb.liveness.ID, odb.clock.Now()
	for life, owners := range r.owners {
		found, err := q.Strings("refresh_tickets", client, jsonArray(owners), now+int64(life))
		if err != nil {
			return err
		}
		for _, owner := range found {
			delete(r.missing, owner)
		}
	}
	if len(r.behind) == 0 {
		return nil
	}
	return q.Each("list_stalled_tickets", []any{client, jsonArray(r.behind), max(r.next, now)}, func(row *sql.Rows) error {
		var name, owner string
		err := row.Scan(&name, &owner)
		r.stalled = append(r.stalled, pipe.Key(name, owner))
		return err
	})
}

func jsonArray(values []string) string {
	text, _ := json.Marshal(values) // cannot fail
	return string(text)
}
