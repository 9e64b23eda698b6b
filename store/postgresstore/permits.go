package postgresstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// integers returns an array literal with a number for each item.
func integers[T any](items []T, number func(T) int) string {
	return array(items, func(b []byte, item T) []byte { return appendInt(b, int64(number(item))) })
}

func (b *backend) Usage(ctx context.Context, names []string) ([]sqlstore.Usage, error) {
	lookBack, full := 2*scanInterval, false
	b.semaphores.update(names, func(_ int, m *bookmark, now time.Time) {
		frequent, overdue := m.recordRead(now)
		full = full || !frequent || overdue
	})
	if full {
		lookBack = 100 * 365 * 24 * time.Hour
	}
	records, err := b.query(ctx, b.statements.Load().usage, array(names, appendBytes), interval(lookBack))
	if err != nil {
		return nil, err
	}
	b.setClock(records[0].int(10))
	usages := make([]sqlstore.Usage, len(records))
	for i, r := range records {
		u := sqlstore.Usage{Row: r.row(), First: sqlstore.Row{Owner: r[7], Left: max(r.duration(8), 1)}, Expired: r.bool(9)}
		u.Name, u.Owner, u.Write, u.Permits = names[r.index()], r[4], r.bool(5), int(r.int(6))
		usages[i], full = u, full && !u.Expired
	}
	if full {
		b.semaphores.update(names, func(_ int, m *bookmark, now time.Time) { m.scanned = now })
	}
	return usages, nil
}

func (b *backend) GrantPermits(ctx context.Context, client string, ops []*sqlstore.Op) error {
	grants, err := b.query(ctx, b.grant(b.statements.Load().grantPermits, "permit_grant", ops), append(b.shareArgs(client, ops),
		integers(ops, func(op *sqlstore.Op) int { return op.Permits }),
		array(ops, func(b []byte, op *sqlstore.Op) []byte { return append(b, sqlstore.CoverOwner(op.Capacity)...) }),
		integers(ops, func(op *sqlstore.Op) int { return op.Room }))...)
	if sqlState(err) == divisionByZero { // One of the holds exists.
		return nil
	}
	setReaders(ops, grants, true)
	return err
}

func (b *backend) ReleasePermits(ctx context.Context, ops []*sqlstore.Op) error {
	return b.releaseByID(ctx, b.statements.Load().releasePermits, ops)
}

func (b *backend) ReclaimPermits(ctx context.Context, names []string) error {
	_, err := b.query(ctx, b.statements.Load().reclaimPermits, array(names, appendBytes))
	return err
}
