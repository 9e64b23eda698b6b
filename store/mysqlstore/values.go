package mysqlstore

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (b *backend) GetValues(ctx context.Context, names []string) (values []driver.Value, err error) {
	var (
		v        driver.Value
		name     []byte // nil if there are no values
		writable bool
	)
	err = b.query(ctx, forNames("values_get", names), func() {
		if name != nil {
			v.Name, v.Age = string(name), max(v.Age, 0)
			values = append(values, v)
		}
	}, &writable, &name, &v.Version, &v.Data, &v.Age)
	if err == nil && !writable {
		err = cmp.Or(b.checkWritable(ctx), errConflict)
	}
	return values, err
}

func (b *backend) ListValues(ctx context.Context) (values []driver.Value, err error) {
	var v driver.Value
	err = b.query(ctx, plain("values_list", nil), func() {
		v.Age = max(v.Age, 0)
		values = append(values, v)
	}, &v.Name, &v.Version, &v.Data, &v.Age)
	return values, err
}

// MaxPuts is 1, because a reply cannot say which rows of a batch were written, and another
// client may replace them before they are read back.
func (*backend) MaxPuts() int { return 1 }

func (b *backend) PutValues(ctx context.Context, ops []*sqlstore.Op) error {
	p := ops[0].Put
	affected, request, err := b.exec(ctx, plain("values_put", macros{"at_most": strconv.FormatInt(p.IfAtMost, 10)},
		toHex(p.Name), p.Version, toHex(string(p.Data)), p.TTL == 0, p.TTL.Microseconds(), rand.Int64()|1))
	ops[0].Applied = affected > 0 && request > 0
	return err
}

func (b *backend) ConfirmValue(ctx context.Context, name string) error {
	_, err := b.write(ctx, plain("values_confirm", nil, rand.Int64()|1, toHex(name)))
	return err
}

func (b *backend) PollValues(ctx context.Context, names []string) (map[string]int64, error) {
	versions := make(map[string]int64)
	var v driver.Value
	for chunk := range slices.Chunk(names, sqlstore.MaxBatch) { // bounded by max_allowed_packet
		if err := b.query(ctx, forNames("values_poll", chunk), func() { versions[v.Name] = v.Version }, &v.Name, &v.Version); err != nil {
			return nil, err
		}
	}
	return versions, nil
}
