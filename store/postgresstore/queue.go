package postgresstore

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (b *backend) CreateQueue(ctx context.Context) error {
	t := b.statements.Load().table
	t.qualified = true // They belong in the lock table's schema.
	names := "tables " + t.name + sqlstore.QueueSuffix + ", " + t.name + sqlstore.SharedSuffix + " and " + t.name + sqlstore.ValuesSuffix
	return b.create(ctx, t, names, t.optionalDDL())
}

func appendInt(b []byte, n int64) []byte { return strconv.AppendInt(b, n, 10) }

func (b *backend) Enqueue(ctx context.Context, client string, tickets []sqlstore.Ticket) error {
	_, err := b.query(ctx, b.statements.Load().enqueue,
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return appendInt(b, t.ID) }),
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return appendBytes(b, t.Name) }),
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return appendText(b, t.Owner) }),
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return append(b, interval(t.Left)...) }),
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return append(b, t.Kind.String()...) }), client,
		integers(tickets, func(t sqlstore.Ticket) int { return t.Permits }),
		integers(tickets, func(t sqlstore.Ticket) int { return t.Capacity }),
		array(tickets, func(b []byte, t sqlstore.Ticket) []byte { return append(b, interval(t.Age)...) }))
	return err
}

func (b *backend) Refresh(ctx context.Context, ids []int64, ttl time.Duration) (int, error) {
	found, err := b.query(ctx, b.statements.Load().refresh, array(ids, appendInt), interval(ttl))
	return len(found), err
}

func (b *backend) Dequeue(ctx context.Context, ids []int64) error {
	_, err := b.query(ctx, b.statements.Load().dequeue, array(ids, appendInt))
	return err
}

func (b *backend) Front(ctx context.Context, names []string) ([]sqlstore.Ticket, error) {
	return b.front(ctx, b.statements.Load().front, names)
}

func (b *backend) FirstExclusive(ctx context.Context, names []string) ([]sqlstore.Ticket, error) {
	return b.front(ctx, b.statements.Load().firstExclusive, names)
}

func (b *backend) front(ctx context.Context, st statement, names []string, args ...string) ([]sqlstore.Ticket, error) {
	starts, err := b.queueStarts(ctx, names)
	if err != nil {
		return nil, err
	}
	records, err := b.query(ctx, st, append([]string{array(names, appendBytes), array(starts, appendInt)}, args...)...)
	tickets := make([]sqlstore.Ticket, len(records))
	for i, r := range records {
		tickets[i] = sqlstore.Ticket{
			Name: names[r.index()], ID: r.int(1), Owner: r[2], Left: r.duration(3), Kind: sqlstore.ParseKind(r[4]), Arrival: r.int(5),
			Permits: int(r.int(6)), Capacity: int(r.int(7)), Age: r.duration(8),
		}
	}
	if len(tickets) > 0 {
		b.queues.update(names, func(_ int, m *bookmark, _ time.Time) { m.seen = tickets[len(tickets)-1].Arrival })
	}
	return tickets, err
}

func (b *backend) Places(ctx context.Context, places []*sqlstore.Place) error {
	lines := make([]string, len(places))
	for i, p := range places {
		lines[i] = p.Line
	}
	starts, err := b.queueStarts(ctx, lines)
	if err != nil {
		return err
	}
	records, err := b.query(ctx, b.statements.Load().places,
		array(places, func(b []byte, p *sqlstore.Place) []byte { return appendBytes(b, p.Name) }),
		array(lines, appendBytes),
		array(places, func(b []byte, p *sqlstore.Place) []byte { return appendInt(b, p.ID) }),
		array(places, func(b []byte, p *sqlstore.Place) []byte { return append(b, interval(p.Margin)...) }),
		array(starts, appendInt))
	var latest int64
	for _, r := range records {
		p := places[r.index()]
		p.Row = r.row()
		p.Row.Owner, p.Row.Write, p.Row.Permits, p.Row.Table = r[4], r.bool(5), int(r.int(6)), r.int(7)
		p.Arrival, p.Counts = r.int(8), r.bool(9)
		p.Ahead, p.Turns, p.Seniority, p.First = int(r.int(10)), int(r.int(11)), r.duration(12), r[14]
		latest = max(latest, r.int(13))
	}
	if latest > 0 {
		b.queues.update(lines, func(_ int, m *bookmark, _ time.Time) { m.seen = latest })
	}
	return err
}

func (b *backend) Earlier(ctx context.Context, p *sqlstore.Place) ([]int64, error) {
	st := b.statements.Load().load("queue_earlier", "{size}", strconv.Itoa(sqlstore.MaxAhead))
	records, err := b.query(ctx, st, toHex(p.Line), strconv.FormatInt(p.Arrival, 10), interval(p.Margin))
	ids := make([]int64, len(records))
	for i, r := range records {
		ids[i] = r.int(0)
	}
	return ids, err
}

// queueStarts returns the arrival from which to read each queue.
func (b *backend) queueStarts(ctx context.Context, names []string) ([]int64, error) {
	starts, due := make([]int64, len(names)), false
	b.queues.update(names, func(i int, m *bookmark, now time.Time) {
		frequent, overdue := m.recordRead(now)
		starts[i], due = m.from, due || frequent && overdue && m.seen+m.from > 0
	})
	if !due {
		return starts, nil
	}
	firsts, err := b.query(ctx, b.statements.Load().load("queue_first"), array(names, appendBytes))
	if err != nil {
		return nil, err
	}
	b.queues.update(names, func(i int, m *bookmark, now time.Time) {
		// An empty queue continues after the arrivals seen since the last scan. Earlier ones
		// could be from a table that has been replaced.
		starts[i] = max(cmp.Or(firsts[i].int(0), m.seen)-arrivalMargin, 0)
		m.scanned, m.from, m.seen = now, starts[i], 0
	})
	return starts, nil
}

func (b *backend) Arrivals(ctx context.Context, ids []int64) (map[int64]int64, error) {
	records, err := b.query(ctx, b.statements.Load().arrivals, array(ids, appendInt))
	arrivals := make(map[int64]int64, len(records))
	for _, r := range records {
		arrivals[r.int(0)] = r.int(1)
	}
	return arrivals, err
}

func (b *backend) ListTickets(ctx context.Context, name string) ([]sqlstore.Ticket, error) {
	records, err := b.query(ctx, b.statements.Load().load("queue_list", "{size}", strconv.Itoa(driver.MaxTickets)), toHex(name))
	tickets := make([]sqlstore.Ticket, len(records))
	for i, r := range records {
		tickets[i] = sqlstore.Ticket{Owner: r[0], Kind: sqlstore.ParseKind(r[1]), Age: r.duration(2), Client: r[3], Permits: int(r.int(4))}
	}
	return tickets, err
}

func (b *backend) CountTickets(ctx context.Context, name string) (map[string]int, error) {
	records, err := b.query(ctx, b.statements.Load().load("queue_count"), nameRange(name)...)
	counts := make(map[string]int)
	for _, r := range records {
		counts[r.fromHex(0)] = int(r.int(1))
	}
	return counts, err
}
