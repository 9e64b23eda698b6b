package mysqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (b *backend) CreateQueue(ctx context.Context) error {
	return b.create(ctx, optionalSchema(b.statements))
}

func (b *backend) Enqueue(ctx context.Context, client string, tickets []sqlstore.Ticket) error {
	rows := make([]string, len(tickets))
	for i, t := range tickets {
		rows[i] = fmt.Sprintf("SELECT %d i, X'%x' n, X'%x' o, %d t, '%v' k, %d p, %d c, %d a",
			t.ID, t.Name, t.Owner, t.Left.Microseconds(), t.Kind, t.Permits, t.Capacity, t.Age.Microseconds())
	}
	_, err := b.write(ctx, plain("queue_insert", macros{"batch": strings.Join(rows, " UNION ALL ")}, toHex(client)))
	return err
}

func idList(ids []int64) macros {
	var b []byte
	for _, id := range ids {
		b = strconv.AppendInt(append(b, ','), id, 10)
	}
	return macros{"ids": string(b[1:])}
}

func (b *backend) Refresh(ctx context.Context, ids []int64, ttl time.Duration) (int, error) {
	return b.write(ctx, plain("queue_refresh", idList(ids), ttl.Microseconds()))
}

func (b *backend) Dequeue(ctx context.Context, ids []int64) error {
	_, err := b.write(ctx, plain("queue_delete", idList(ids)))
	return err
}

func (b *backend) Front(ctx context.Context, names []string) ([]sqlstore.Ticket, error) {
	return b.front(ctx, "queue_front", names)
}

func (b *backend) FirstExclusive(ctx context.Context, names []string) ([]sqlstore.Ticket, error) {
	return b.front(ctx, "queue_exclusive", names)
}

// front runs a query for each name. The arguments follow the name.
func (b *backend) front(ctx context.Context, file string, names []string, args ...any) (tickets []sqlstore.Ticket, err error) {
	c := single(file, append([]any{toHex(names[0])}, args...)...)
	if len(names) > 1 {
		fronts := make([]string, len(names))
		for i, name := range names {
			fronts[i] = "(" + macros{"name": string(appendLiteral(nil, name))}.expand(interpolate(b.statements[file], args)) + ")"
		}
		c = plain("queue_fronts", macros{"fronts": strings.Join(fronts, " UNION ALL ")})
	}
	var t sqlstore.Ticket
	var kind string
	err = b.query(ctx, c, func() {
		t.Left, t.Age, t.Kind = t.Left*time.Microsecond, t.Age*time.Microsecond, sqlstore.ParseKind(kind)
		tickets = append(tickets, t)
	}, &t.Name, &t.ID, &t.Owner, &t.Left, &kind, &t.Arrival, &t.Permits, &t.Capacity, &t.Age)
	return byArrival(tickets), err
}

func (b *backend) Places(ctx context.Context, places []*sqlstore.Place) error {
	args := func(i int) []any {
		p := places[i]
		name, margin := toHex(p.Name), p.Margin.Microseconds()
		return []any{int64(i), margin, toHex(p.Line), margin, p.ID, name, p.ID, name}
	}
	c := single("queue_place", args(0)...)
	if len(places) > 1 {
		parts := make([]string, len(places))
		for i := range places {
			parts[i] = "(" + interpolate(b.statements["queue_place"], args(i)) + ")"
		}
		c = plain("queue_fronts", macros{"fronts": strings.Join(parts, " UNION ALL ")})
	}
	var i int
	var found sqlstore.Place
	var state, holder, first sql.NullString
	row := &found.Row
	return b.query(ctx, c, func() {
		p := places[i]
		found.Name, found.Line, found.ID, found.Margin = p.Name, p.Line, p.ID, p.Margin
		row.State, row.Owner, found.First = sqlstore.State(state.String), holder.String, first.String
		row.Left *= time.Microsecond
		found.Seniority *= time.Microsecond
		*p = found
	}, &i, &state, &holder, &row.Token, &row.Left, &row.Write, &row.Permits,
		&found.Arrival, &found.Counts, &found.Ahead, &found.Turns, &found.Seniority, &first)
}

func (b *backend) Earlier(ctx context.Context, p *sqlstore.Place) (ids []int64, err error) {
	var id int64
	c := plain("queue_earlier", nil, toHex(p.Line), p.Arrival, p.Margin.Microseconds())
	err = b.query(ctx, c, func() { ids = append(ids, id) }, &id)
	return ids, err
}

func byArrival(tickets []sqlstore.Ticket) []sqlstore.Ticket {
	slices.SortFunc(tickets, func(a, b sqlstore.Ticket) int { return cmp.Compare(a.Arrival, b.Arrival) })
	return tickets
}

func (b *backend) Arrivals(ctx context.Context, ids []int64) (map[int64]int64, error) {
	arrivals := make(map[int64]int64)
	var id, arrival int64
	return arrivals, b.query(ctx, plain("queue_arrivals", idList(ids)), func() { arrivals[id] = arrival }, &id, &arrival)
}

func (b *backend) ListTickets(ctx context.Context, name string) (tickets []sqlstore.Ticket, err error) {
	var t sqlstore.Ticket
	var kind string
	err = b.query(ctx, plain("queue_list", nil, toHex(name), int64(driver.MaxTickets)), func() {
		t.Age, t.Kind = t.Age*time.Microsecond, sqlstore.ParseKind(kind)
		tickets = append(tickets, t)
	}, &t.Owner, &kind, &t.Age, &t.Client, &t.Permits, &t.Arrival)
	return byArrival(tickets), err
}

func (b *backend) CountTickets(ctx context.Context, name string) (map[string]int, error) {
	counts, n := make(map[string]int), 0
	c := plain("queue_count", nil, nameRange(name)...)
	return counts, b.query(ctx, c, func() { counts[name] = n }, &name, &n)
}
