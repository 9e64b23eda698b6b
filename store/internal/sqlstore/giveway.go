package sqlstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/announce"
)

// Mutexes without Fair race for a free lock, and a distant client loses every race. So a client
// that contends for a lock reads the waiters' notes once a second, and gives way to an owner that
// has waited much longer than its own.

const (
	seniority   = 3 * time.Second // how much longer
	maxGiveWay  = time.Second     // how long a free lock is left to that owner
	giveWayPoll = 25 * time.Millisecond

	// liveNote is the least time that is left of a note whose client still refreshes it, which it
	// does every four or five seconds.
	liveNote = announce.TTL - 5500*time.Millisecond

	// A mutex must work without the table of tickets, and on a link that is too slow for another
	// statement. So a read of the notes that fails or is slow is the last one for a while.
	slowNotes = 500 * time.Millisecond

	maxContended = 4096
)

// givingWay is the value of driver.Busy.Seen if a free lock is left to another waiter.
type givingWay struct {
	since time.Time
	token int64 // of the free row
}

// contendedSet has the names that others wanted when this client released them, each with the
// NotAfter of that hold, which dates its request.
type contendedSet struct {
	mu       sync.Mutex
	notAfter map[string]time.Time
}

func (cs *contendedSet) add(h driver.Hold) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.notAfter == nil || len(cs.notAfter) >= maxContended {
		cs.notAfter = make(map[string]time.Time)
	}
	cs.notAfter[h.Name] = h.NotAfter
}

func (cs *contendedSet) take(name string) (notAfter time.Time, ok bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	notAfter, ok = cs.notAfter[name]
	delete(cs.notAfter, name)
	return notAfter, ok
}

// mustReadNotes reports whether r is the first request for a contended lock in this second, or
// follows one that gave way.
func (s *Store) mustReadNotes(r driver.Request, now time.Time) bool {
	if r.After == nil {
		last, contended := s.contended.take(r.Name)
		return contended && last.Unix() != r.NotAfter.Unix()
	}
	seen, ok := r.After.Seen.(observation)
	return !ok || seen.junior || seen.at.Unix() != now.Unix()
}

// tryUnfair is Try for a mutex without Fair. An owner's first request outlasts a reservation if it
// has the time, because it may be the only one, as in TryLock, and the waiter may have failed.
func (s *Store) tryUnfair(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	for first := r.After == nil; ; sent = time.Now() {
		busy := s.giveWay(ctx, r, sent)
		if busy == nil {
			return s.try(ctx, r, sent)
		}
		hasTime := time.Until(r.NotAfter) > busy.Left+giveWayPoll+3*time.Since(sent)
		if !first || !busy.Reserved || !hasTime || s.tasks.Sleep(ctx, giveWayPoll) != nil {
			return driver.Grant{}, busy
		}
		r.After = busy
	}
}

// giveWay returns the reply to a request that should leave the lock to another waiter, or nil.
func (s *Store) giveWay(ctx context.Context, r driver.Request, now time.Time) *driver.Busy {
	if !s.mustReadNotes(r, now) || s.notesPause.active() {
		return nil
	}
	c := &call{Op: Op{Name: r.Name, Owner: r.Owner, NotAfter: r.NotAfter}}
	if err := s.noteReads.do(ctx, c); err != nil || time.Since(now) > slowNotes {
		if ctx.Err() == nil || time.Since(now) > slowNotes { // A caller that gives up shows nothing.
			s.notesPause.record(true)
		}
		return nil
	}
	if s.notesPause.record(false); c.ticket == nil {
		return nil
	}
	switch row := c.Row; {
	case row.Owner == r.Owner, row.Owner == c.ticket.Owner, row.live() && row.State == Shared:
		return nil // It is a repeated request, the other owner has had its turn, or tickets decide.
	case row.live():
		busy, _ := row.refusal(r.Kind, observation{token: row.Token, state: row.State, at: time.Now(), junior: true}).(*driver.Busy)
		return busy
	}
	seen := givingWay{now.Add(min(c.Row.Left, 0)), c.Row.Token} // A release sets the expiry.
	if r.After != nil {
		if before, ok := r.After.Seen.(givingWay); ok && before.token == seen.token {
			seen = before
		}
	}
	if left := maxGiveWay - now.Sub(seen.since); left > 0 {
		return &driver.Busy{Owner: c.ticket.Owner, Kind: driver.Mutex, Left: left, Reserved: true, Seen: seen}
	}
	return nil
}

// readNotes sets the ticket of each operation to the note to which it should give way, and then
// also sets its row.
func (s *Store) readNotes(ctx context.Context, ops []*Op) error {
	names := distinctNames(ops)
	for i, name := range names {
		names[i] = notesName(name)
	}
	slices.Sort(names)
	notes, err := s.fronts(ctx, names)
	if err != nil {
		return err
	}
	var juniors []*Op
	for _, op := range ops {
		if op.ticket = seniorNote(notes[notesName(op.Name)], op.Owner); op.ticket != nil {
			juniors = append(juniors, op)
		}
	}
	if len(juniors) == 0 {
		return nil
	}
	rows, err := s.pollRows(ctx, distinctNames(juniors))
	for _, op := range juniors {
		op.Row = rows[op.Name]
	}
	return err
}

// seniorNote returns the first note of a live owner that has waited much longer than owner, or nil.
func seniorNote(notes []Ticket, owner string) *Ticket {
	var waited time.Duration
	if i := slices.IndexFunc(notes, func(n Ticket) bool { return n.Owner == owner }); i >= 0 {
		waited = notes[i].Age
	}
	if i := slices.IndexFunc(notes, func(n Ticket) bool { return n.Left > liveNote && n.Age > waited+seniority }); i >= 0 {
		return &notes[i]
	}
	return nil
}
