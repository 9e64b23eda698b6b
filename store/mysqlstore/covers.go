package mysqlstore

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// coverOps returns one operation for each name, with the longest TTL, the lowest token, the
// highest floor and the total permits of its holds.
func coverOps(readers []*sqlstore.Op) (covers []*sqlstore.Op) {
	for ops := range sqlstore.ByName(readers) {
		c := &sqlstore.Op{Name: ops[0].Name, Owner: sqlstore.CoverOwner(ops[0].Capacity), Token: ops[0].Token, Spare: ops[0].Spare, Room: ops[0].Room}
		c.StandsIn = ops[0].StandsIn
		for _, op := range ops {
			c.TTL, c.Token, c.Floor = max(c.TTL, op.TTL), min(c.Token, op.Token), max(c.Floor, op.Floor)
			c.Permits += op.Permits
		}
		covers = append(covers, c)
	}
	return covers
}

// acquireCovers is like Acquire for the results of coverOps. It may leave an operation
// without a result.
func (b *backend) acquireCovers(ctx context.Context, ops []*sqlstore.Op) error {
	request, floor, spare := rand.Int64(), int64(0), int64(0)
	for _, op := range ops {
		floor, spare = max(floor, op.Floor), max(spare, op.Spare)
	}
	op, file := ops[0], b.grantFile("cover_acquire", ops[0])
	c := single(file, toHex(op.Name), toHex(op.Owner), op.TTL.Microseconds(), floor, spare, floor, request, spare)
	if len(ops) > 1 {
		c = plain(file, acquireMacros(ops), floor, spare, floor, request, spare)
	}
	if err := b.grant(ctx, c, ops, request, sqlstore.Shared); err != nil || len(ops) == 1 {
		return err
	}
	for _, op := range ops {
		// Another reader wrote the row before it was read back. One name needs no such read.
		if !op.Applied && op.Row.State == sqlstore.Shared && op.Row.Owner == op.Owner {
			if err := b.acquireCovers(ctx, []*sqlstore.Op{op}); err != nil {
				return err
			}
		}
	}
	return nil
}

// takeTokens acquires the covers of ops, and returns the operations that got an Op.Token. It
// sets Op.Row of the others.
func (b *backend) takeTokens(ctx context.Context, ops []*sqlstore.Op) (admitted []*sqlstore.Op, err error) {
	covers := coverOps(ops)
	if err := b.acquireCovers(ctx, covers); err != nil {
		return nil, err
	}
	for holds := range sqlstore.ByName(ops) {
		for _, op := range holds {
			if covers[0].Applied {
				op.Token, admitted = covers[0].Row.Token-op.Spare, append(admitted, op)
			} else {
				op.Row = covers[0].Row
			}
		}
		covers = covers[1:]
	}
	return admitted, nil
}

// coverReaders makes the covers outlast the readers. It reports whether it changed them
// all, which it does unless one of the readers is void. If so, it marks the readers as applied.
func (b *backend) coverReaders(ctx context.Context, readers []*sqlstore.Op) (all bool, err error) {
	ops := coverOps(readers)
	c := single("cover_extend", rand.Int64(), ops[0].TTL.Microseconds(), toHex(ops[0].Name), ops[0].Token)
	if len(ops) > 1 {
		c = plain("cover_extend", macros{
			"names": literals(ops, func(op *sqlstore.Op) string { return op.Name }),
			"ttl":   byName(ops, func(op *sqlstore.Op) (string, int64) { return op.Name, op.TTL.Microseconds() }),
			"token": byName(ops, func(op *sqlstore.Op) (string, int64) { return op.Name, op.Token }),
		}, rand.Int64())
	}
	affected, err := b.write(ctx, c)
	if affected != len(ops) {
		return false, err
	}
	for _, op := range readers {
		op.Applied, op.Row = true, sqlstore.Row{State: sqlstore.Held, Owner: op.Owner, Token: op.Token}
	}
	return true, err
}

// timeAndOwner splits the result of a subquery, which can have only one value.
func timeAndOwner(value []byte) (time.Duration, string) {
	number, owner, _ := strings.Cut(string(value), " ")
	micros, _ := strconv.ParseInt(number, 10, 64)
	return time.Duration(micros) * time.Microsecond, owner
}

func (b *backend) Covers(ctx context.Context, names []string) (covers []sqlstore.Cover, err error) {
	var c sqlstore.Cover
	var last []byte
	// Without a snapshot, the scan can miss a reader whose renewal moves it in the index.
	err = b.query(ctx, call{file: "cover_read", macros: nameList(names), snapshot: true}, func() {
		c.Excess, c.Reader = timeAndOwner(last)
		covers = append(covers, c)
	}, &c.Name, &c.State, &c.Owner, &c.Token, &c.Left, &c.Write, &c.Version, &last)
	return covers, err
}

func (b *backend) Shorten(ctx context.Context, covers []sqlstore.Cover) (int, error) {
	return b.write(ctx, plain("cover_shorten", macros{
		"names":   literals(covers, func(c sqlstore.Cover) string { return c.Name }),
		"excess":  byName(covers, func(c sqlstore.Cover) (string, int64) { return c.Name, c.Excess.Microseconds() }),
		"version": byName(covers, func(c sqlstore.Cover) (string, int64) { return c.Name, c.Version }),
	}, rand.Int64()))
}
