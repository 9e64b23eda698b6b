package queue

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

// A Semaphore is what a client has read about a name. It decides the order of requests, but
// may be out of date, so the backend checks the limit again.
type Semaphore struct {
	usage sqlstore.Usage // zero unless the row is live
	read  time.Time
	Front []sqlstore.Ticket // the whole queue, or more of it than the free permits can serve

	// These describe the holds, or else the first ticket. They are 0 if there is neither.
	kind     driver.Kind
	capacity int

	used   int            // permits of the holds
	queued int            // permits of front
	ahead  map[string]int // for the owner of each ticket, the permits of the earlier ones
}

func NewSemaphore(u sqlstore.Usage, read time.Time, front []sqlstore.Ticket) *Semaphore {
	m := &Semaphore{usage: u, read: read, Front: front, ahead: make(map[string]int, len(front))}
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

// Conflict returns an error if the name is in use as another kind or with another capacity.
func (m *Semaphore) Conflict(capacity int) error {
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
func (m *Semaphore) before(owner string) int {
	if n, ok := m.ahead[owner]; ok {
		return n
	}
	return m.queued
}

// Fits reports whether there are permits for owner beside the holds and the earlier tickets.
func (m *Semaphore) Fits(owner string, permits, capacity int) bool {
	return m.used+m.before(owner)+permits <= capacity
}

// Free returns the permits that no hold has.
func (m *Semaphore) Free() int { return max(m.capacity-m.used, 0) }

// Busy returns the reply to a request that does not fit. As with a fair mutex, only the
// first waiter watches the lock's row.
func (m *Semaphore) Busy(owner string) *driver.Busy {
	u := m.usage
	b := &driver.Busy{Owner: u.First.Owner, Kind: driver.Permit, Left: u.First.Left, Seen: line.BehindTicket{Token: u.Token}}
	if b.Owner == "" {
		b.Owner, b.Left, b.Reserved = m.Front[0].Owner, m.Front[0].Left, true
	} else if m.before(owner) == 0 {
		b.Seen = line.Observation{Token: u.Token, State: u.State, Permits: u.Permits, At: m.read}
	}
	return b
}

// ReadSemaphores reads the tickets after the holds. A ticket that is granted in between then
// counts as neither, which GrantPermits corrects. Counting it as both would refuse a request
// that fits.
func ReadSemaphores(ctx context.Context, b sqlstore.Counting, names []string) (map[string]*Semaphore, error) {
	usages, err := readUsage(ctx, b, names)
	if err != nil {
		return nil, err
	}
	read, semaphores := time.Now(), make(map[string]*Semaphore, len(names))
	for limit := sqlstore.FrontSize; len(names) > 0; limit *= 8 {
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
			m := NewSemaphore(usages[name], read, fronts[name])
			if semaphores[name] = m; len(m.Front) == limit && m.used+m.queued < m.capacity {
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
