package locks

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// oneLock is a backend with one lock and its queue, which many stores can share.
type oneLock struct {
	sqlstore.Backend
	t        *testing.T
	notifies bool // links can listen, and a release leaves the line in the same statement

	mu       sync.Mutex
	row      sqlstore.Row
	marks    []*link // see sqlstore.Row.Watched
	freed    time.Time
	tickets  []*storedTicket
	arrivals int64
	calls    map[string]int
	failing  string // the statement whose replies are lost
}

type storedTicket struct {
	sqlstore.Ticket
	expiry time.Time
	client *link // nil unless the store is in a fleet
}

func newOneLock(t *testing.T) *oneLock { return &oneLock{t: t, calls: make(map[string]int)} }

func (l *oneLock) do(statement string, f func()) error {
	time.Sleep(100 * time.Microsecond)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls[statement]++
	if f(); statement == l.failing {
		return driver.ErrUnknown
	}
	return nil
}

func (*oneLock) Check(context.Context) (int, error)            { return sqlstore.Version, nil }
func (*oneLock) MaxPuts() int                                  { return sqlstore.MaxBatch }
func (*oneLock) Close()                                        {}
func (*oneLock) Sweep(context.Context, string) (string, error) { return "", nil }
func (*oneLock) OwnsPool() bool                                { return true }
func (*oneLock) CloseIdle(int)                                 {}

func (*oneLock) Connections(context.Context) (sqlstore.Connections, error) {
	return sqlstore.Connections{}, nil
}

func (*oneLock) Life(context.Context) (sqlstore.Life, error) {
	return sqlstore.Life{Since: 1, Now: time.Now().UnixMicro(), Current: true}, nil
}

func (l *oneLock) Acquire(_ context.Context, _ string, ops []*sqlstore.Op) error {
	return l.do("acquire", func() {
		op := ops[0]
		if !l.row.Live() {
			l.row = sqlstore.Row{Name: op.Name, State: sqlstore.Held, Owner: op.Owner, Token: l.row.Token + 1 + op.Spare, Left: op.TTL}
			l.marks = nil
		}
		op.Row, op.Applied = l.row, l.row.Owner == op.Owner
	})
}

func (l *oneLock) Release(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("release", func() {
		op := ops[0]
		if l.row.Live() && l.row.Owner == op.Owner {
			l.row.State, l.freed, op.Applied, op.Waiters = sqlstore.Free, time.Now(), true, len(l.marks)
			for _, c := range l.marks {
				c.notify(func(to *sqlstore.Notices) { to.Released(sqlstore.DigestOf("a")) })
			}
		}
		if l.notifies && op.Ticket != 0 {
			l.leave(ops[:1])
			op.Ticket = 0
		}
	})
}

func (l *oneLock) readRow() sqlstore.Row {
	row := l.row
	if row.Watched = len(l.marks) > 0; row.State == sqlstore.Free {
		row.Left = time.Until(l.freed)
	}
	return row
}

func (l *oneLock) Poll(context.Context, []string) (rows []sqlstore.Row, err error) {
	err = l.do("poll", func() { rows = []sqlstore.Row{l.readRow()} })
	return rows, err
}

func (l *oneLock) find(id int64) *storedTicket {
	if i := slices.IndexFunc(l.tickets, func(t *storedTicket) bool { return t.ID == id }); i >= 0 {
		return l.tickets[i]
	}
	return nil
}

func (l *oneLock) waiting(yield func(*storedTicket) bool) {
	now := time.Now()
	for _, t := range l.tickets {
		if t.expiry.After(now) && t.Owner != l.row.Owner && !yield(t) {
			return
		}
	}
}

func (l *oneLock) Waiting(context.Context, []string, int) (first []sqlstore.Ticket, err error) {
	err = l.do("waiting", func() {
		for t := range l.waiting {
			first = append(first, t.Ticket)
			break
		}
	})
	return first, err
}

func (l *oneLock) Stand(_ context.Context, _ string, places []*sqlstore.Place) error {
	return l.stand(nil, places)
}

func (l *oneLock) stand(client *link, places []*sqlstore.Place) error {
	statement := "place"
	if places[0].Write == sqlstore.Insert {
		statement = "enqueue"
	}
	return l.do(statement, func() {
		for _, p := range places {
			own := l.find(p.ID)
			if own == nil && p.Write == sqlstore.Insert {
				l.arrivals++
				own = &storedTicket{Ticket: p.Ticket, client: client}
				own.Arrival, l.tickets = l.arrivals, append(l.tickets, own)
			}
			if p.Arrival = 0; own != nil {
				if p.Arrival = own.Arrival; p.Write != sqlstore.ReadOnly {
					own.expiry = time.Now().Add(p.Left)
				}
			}
			if !p.Behind {
				l.count(p)
			}
			if isNext := own != nil && p.Ahead == 0 && !p.Behind; isNext && l.row.Live() && client != nil && !slices.Contains(l.marks, client) {
				l.marks = append(l.marks, client)
			}
			p.Row, p.Chained, p.Holder.Left = l.readRow(), l.notifies, l.row.Left
		}
	})
}

func (l *oneLock) count(p *sqlstore.Place) {
	for t := range l.waiting {
		if p.Ahead == sqlstore.MaxAhead || p.Arrival > 0 && t.Arrival >= p.Arrival {
			return
		}
		if p.Kind == driver.Read && t.Kind == driver.Read {
			continue
		}
		if left := time.Until(t.expiry); p.Ahead == 0 || left < p.First.Left {
			p.First = sqlstore.Row{Owner: t.Owner, Left: left}
		}
		p.Ahead++
		l.calls["tickets counted"]++
	}
}

func (l *oneLock) Refresh(_ context.Context, ids []int64, ttl time.Duration) (found int, err error) {
	err = l.do("refresh", func() {
		for _, id := range ids {
			if t := l.find(id); t != nil {
				t.expiry = time.Now().Add(ttl)
				found++
			}
		}
	})
	return found, err
}

func (l *oneLock) Leave(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("leave", func() { l.leave(ops) })
}

func (l *oneLock) leave(ops []*sqlstore.Op) {
	for _, op := range ops {
		l.tickets = slices.DeleteFunc(l.tickets, func(t *storedTicket) bool { return t.ID == op.Ticket })
	}
	token := l.row.Token
	if l.row.Live() {
		token = 0
	}
	for first := range l.waiting {
		if first.client != nil {
			first.client.notify(func(to *sqlstore.Notices) { to.Called(first.ID, token) })
		}
		break
	}
}
