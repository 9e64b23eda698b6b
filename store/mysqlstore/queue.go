package mysqlstore

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (b *backend) CreateQueue(ctx context.Context) error {
	return b.create(ctx, b.statements["queue_schema"])
}

// writeTickets returns the number of affected rows.
func (b *backend) writeTickets(ctx context.Context, c call) (int, error) {
	affected, _, err := b.exec(ctx, c)
	if err == nil && affected == 0 {
		err = b.checkWritable(ctx)
	}
	return int(affected), err
}

func (b *backend) Enqueue(ctx context.Context, tickets []sqlstore.Ticket) error {
	rows := make([]string, len(tickets))
	for i, t := range tickets {
		rows[i] = fmt.Sprintf("SELECT %d i, X'%x' n, X'%x' o, %d t", t.ID, t.Name, t.Owner, t.Left.Microseconds())
	}
	_, err := b.writeTickets(ctx, plain("queue_insert", macros{"batch": strings.Join(rows, " UNION ALL ")}))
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
	return b.writeTickets(ctx, plain("queue_refresh", idList(ids), ttl.Microseconds()))
}

func (b *backend) Dequeue(ctx context.Context, ids []int64) error {
	_, err := b.writeTickets(ctx, plain("queue_delete", idList(ids)))
	return err
}

func (b *backend) Front(ctx context.Context, names []string) (tickets []sqlstore.Ticket, err error) {
	c := single("queue_front", toHex(names[0]))
	if len(names) > 1 {
		fronts := make([]string, len(names))
		for i, name := range names {
			fronts[i] = "(" + macros{"name": string(appendLiteral(nil, name))}.expand(b.statements["queue_front"]) + ")"
		}
		c = plain("queue_fronts", macros{"fronts": strings.Join(fronts, " UNION ALL ")})
	}
	var t sqlstore.Ticket
	err = b.query(ctx, c, func() {
		t.Left *= time.Microsecond
		tickets = append(tickets, t)
	}, &t.Name, &t.ID, &t.Owner, &t.Left, new(int64))
	return tickets, err
}

func (b *backend) CountTickets(ctx context.Context, name string) (map[string]int, error) {
	counts, n := make(map[string]int), 0
	c := plain("queue_count", nil, nameRange(name)...)
	return counts, b.query(ctx, c, func() { counts[name] = n }, &name, &n)
}
