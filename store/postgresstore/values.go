package postgresstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (b *backend) GetValues(ctx context.Context, names []string) ([]driver.Value, error) {
	return b.readValues(ctx, b.statements.Load().getValues, array(names, appendBytes))
}

func (b *backend) ListValues(ctx context.Context) ([]driver.Value, error) {
	return b.readValues(ctx, b.statements.Load().load("values_read", "{filter}", "true"))
}

func (b *backend) readValues(ctx context.Context, st statement, args ...string) ([]driver.Value, error) {
	records, err := b.query(ctx, st, args...)
	values := make([]driver.Value, len(records))
	for i, r := range records {
		values[i] = driver.Value{Name: r.fromHex(0), Version: r.int(1), Data: []byte(r.fromHex(2)), Age: max(r.duration(3), 0)}
	}
	return values, err
}

// MaxPuts limits a statement to about 6 MB.
func (*backend) MaxPuts() int { return 100 }

func (b *backend) PutValues(ctx context.Context, ops []*sqlstore.Op) error {
	written, err := b.query(ctx, b.statements.Load().putValues, names(ops),
		array(ops, func(b []byte, op *sqlstore.Op) []byte { return appendInt(b, op.Put.IfAtMost) }),
		array(ops, func(b []byte, op *sqlstore.Op) []byte { return appendInt(b, op.Put.Version) }),
		array(ops, func(b []byte, op *sqlstore.Op) []byte { return appendBytes(b, string(op.Put.Data)) }),
		array(ops, func(b []byte, op *sqlstore.Op) []byte { return append(b, interval(op.Put.TTL)...) }))
	for _, r := range written {
		ops[r.index()].Applied = true
	}
	return err
}

func (b *backend) ConfirmValue(ctx context.Context, name string) error {
	_, err := b.query(ctx, b.statements.Load().load("values_confirm"), toHex(name))
	return err
}

func (b *backend) PollValues(ctx context.Context, names []string) (map[string]int64, error) {
	records, err := b.query(ctx, b.statements.Load().pollValues, array(names, appendBytes))
	versions := make(map[string]int64, len(records))
	for _, r := range records {
		versions[names[r.index()]] = r.int(1)
	}
	return versions, err
}

func (b *backend) Now(ctx context.Context) (time.Time, error) {
	status, err := b.query(ctx, load("status"))
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMicro(status[0].int(0)), nil
}
