package mysqlstore

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// coverOps returns one operation for each name, with the longest TTL, the lowest token and
// the highest floor of its readers.
func coverOps(readers []*sqlstore.Op) (covers []*sqlstore.Op) {
	for ops := range sqlstore.ByName(readers) {
		c := &sqlstore.Op{Name: ops[0].Name, Token: ops[0].Token, Spare: ops[0].Spare}
		for _, op := range ops {
			c.TTL, c.Token, c.Floor = max(c.TTL, op.TTL), min(c.Token, op.Token), max(c.Floor, op.Floor)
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
	op := ops[0]
	c := single("cover_acquire", toHex(op.Name), op.TTL.Microseconds(), floor, spare, floor, request, spare)
	if len(ops) > 1 {
		c = plain("cover_acquire", acquireMacros(ops), floor, spare, floor, request, spare)
	}
	if err := b.grant(ctx, c, ops, request, sqlstore.Shared); err != nil || len(ops) == 1 {
		return err
	}
	for _, op := range ops {
		// Another reader wrote the row before it was read back. One name needs no such read.
		if !op.Applied && op.Row.State == sqlstore.Shared {
			if err := b.acquireCovers(ctx, []*sqlstore.Op{op}); err != nil {
				return err
			}
		}
	}
	return nil
}

// extendCovers makes the covers outlast the readers. It reports whether it changed them
// all, which it does unless one of the readers is void.
func (b *backend) extendCovers(ctx context.Context, readers []*sqlstore.Op) (all bool, err error) {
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
	return affected == len(ops), err
}

func (b *backend) Covers(ctx context.Context, names []string) (covers []sqlstore.Cover, err error) {
	var c sqlstore.Cover
	var last []byte // the excess and the reader, because a subquery has only one value
	// Without a snapshot, the scan can miss a reader whose renewal moves it in the index.
	err = b.query(ctx, call{file: "cover_read", macros: nameList(names), snapshot: true}, func() {
		excess, reader, _ := strings.Cut(string(last), " ")
		micros, _ := strconv.ParseInt(excess, 10, 64)
		c.Left, c.Excess, c.Reader = c.Left*time.Microsecond, time.Duration(micros)*time.Microsecond, reader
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
