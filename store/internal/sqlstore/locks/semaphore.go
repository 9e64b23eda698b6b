package locks

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// The backend checks only a semaphore's limit, so a caller that waits for five permits might never
// find them free at once. A request is therefore granted only if its permits fit beside those of the
// holds and of all earlier tickets. One without a ticket comes after all tickets.

// frontSize is the number of tickets that are read at first.
const frontSize = 32

// A semaphore is what a client has read about a name. It decides the order of requests, but
// may be out of date, so the backend checks the limit again.
type semaphore struct {
	usage sqlstore.Usage    // zero unless the row is live
	front []sqlstore.Ticket // the whole queue, or more of it than the free permits can serve

	// These describe the holds, or else the first ticket. They are 0 if there is neither.
	kind     driver.Kind
	capacity int

	used   int            // permits of the holds
	queued int            // permits of front
	ahead  map[string]int // for the owner of each ticket, the permits of the earlier ones
}

func newSemaphore(u sqlstore.Usage, front []sqlstore.Ticket) *semaphore {
	m := &semaphore{usage: u, front: front, ahead: make(map[string]int, len(front))}
	switch {
	case u.Live() && (u.State != sqlstore.Shared || u.First.Owner != ""):
		m.kind, m.capacity, m.used = u.Kind(), u.Capacity(), u.Permits
	case len(front) > 0:
		m.kind, m.capacity = front[0].Kind, front[0].Capacity
	}
	for _, t := range front {
		if t.Capacity == m.capacity { // The owner of any other ticket will get an error.
			m.ahead[t.Owner] = m.queued
			m.queued += t.Permits
		}
	}
	return m
}

// conflict returns an error if the name is in use as another kind or with another capacity.
func (m *semaphore) conflict(capacity int) error {
	switch {
	case m.kind == 0:
		return nil
	case m.kind != driver.Permit:
		return &driver.KindError{InUse: m.kind, Wanted: driver.Permit}
	case m.capacity != capacity:
		return &driver.LimitError{InUse: m.capacity, Wanted: capacity}
	}
	return nil
}

// before returns the permits of the tickets that owner must not pass.
func (m *semaphore) before(owner string) int {
	if n, ok := m.ahead[owner]; ok {
		return n
	}
	return m.queued
}

// fits reports whether there are permits for owner beside the holds and the earlier tickets.
func (m *semaphore) fits(owner string, permits, capacity int) bool {
	return m.used+m.before(owner)+permits <= capacity
}

// Busy returns the reply to a request that does not fit.
func (m *semaphore) Busy(owner string) *driver.Busy {
	u := m.usage
	b := &driver.Busy{Owner: u.First.Owner, Kind: driver.Permit, Left: u.First.Left, Seen: u.Token}
	if b.Owner == "" {
		b.Owner, b.Left, b.Reserved = m.front[0].Owner, m.front[0].Left, true
	}
	return b
}

// readSemaphores reads the tickets after the holds. A ticket that is granted in between then
// counts as neither, which GrantPermits corrects. Counting it as both would refuse a request
// that fits.
func readSemaphores(ctx context.Context, b sqlstore.Counting, names []string) (map[string]*semaphore, error) {
	usages, err := readUsage(ctx, b, names)
	if err != nil {
		return nil, err
	}
	semaphores := make(map[string]*semaphore, len(names))
	for limit := frontSize; len(names) > 0; limit *= 8 {
		tickets, err := b.Waiting(ctx, names, limit)
		if err != nil {
			return nil, err
		}
		fronts := make(map[string][]sqlstore.Ticket)
		for _, t := range tickets {
			fronts[t.Name] = append(fronts[t.Name], t)
		}
		var long []string
		for _, name := range names {
			m := newSemaphore(usages[name], fronts[name])
			if semaphores[name] = m; len(m.front) == limit && m.used+m.queued < m.capacity {
				long = append(long, name)
			}
		}
		names = long
	}
	return semaphores, nil
}

// readUsage returns the live rows of names, after it has removed their expired holds.
func readUsage(ctx context.Context, b sqlstore.Counting, names []string) (map[string]sqlstore.Usage, error) {
	for {
		found, err := b.Usage(ctx, names)
		if err != nil {
			return nil, err
		}
		var expired []string
		usages := make(map[string]sqlstore.Usage, len(found))
		for _, u := range found {
			if !u.Live() {
				continue
			}
			if usages[u.Name] = u; u.Expired {
				expired = append(expired, u.Name)
			}
		}
		if expired == nil {
			return usages, nil
		}
		slices.Sort(expired)
		if err := b.ReclaimPermits(ctx, expired); err != nil {
			return nil, err
		}
	}
}

// An admission has the result of a request for permits, unless that is a grant.
type admission struct {
	Abandoned *atomic.Bool // the caller has left
	Called    bool         // its turn has come

	Refusal error // nil if the operation was applied or must be repeated
}

// admissionOf returns the admission of a request for permits.
func admissionOf(op *sqlstore.Op) *admission { return op.Extra.(*admission) }

// admit returns the requests that fit together, with their Spare and Room.
func (m *semaphore) admit(requests []*sqlstore.Op) (fitting []*sqlstore.Op) {
	passing, reserved := 0, m.queued // the permits of requests without tickets, and of the tickets that they pass
	for _, op := range requests {
		_, hasTicket := m.ahead[op.Owner]
		permits := op.Permits
		if !hasTicket {
			permits += passing
		}
		if admissionOf(op).Abandoned.Load() || m.conflict(op.Capacity) != nil || !m.fits(op.Owner, permits, op.Capacity) ||
			len(fitting) > 0 && op.Capacity != fitting[0].Capacity {
			continue
		}
		if fitting = append(fitting, op); hasTicket {
			reserved -= op.Permits
		} else {
			passing = permits
		}
	}
	for i, op := range fitting {
		// Other clients leave room for a ticket, but know nothing of a request without one.
		if op.Spare, op.Room = int64(len(fitting)-1-i), op.Capacity; passing > 0 {
			op.Room -= max(reserved, 0)
		}
	}
	return fitting
}

// isLeftover reports whether the row is a cover without holds that would refuse a grant. One
// that would not is kept, because it may belong to a grant in progress.
func (m *semaphore) isLeftover(capacity int) bool {
	u := m.usage
	return u.State == sqlstore.Shared && u.First.Owner == "" && (u.Capacity() != capacity || u.Permits != 0)
}
