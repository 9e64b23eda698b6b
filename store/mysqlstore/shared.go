package mysqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func readerIDs(ops []*sqlstore.Op) macros {
	ids := make([]int64, len(ops))
	for i, op := range ops {
		ids[i] = op.ID
	}
	return idList(ids)
}

// Share takes three statements, because one cannot insert into two tables. The first takes
// tokens and the second inserts the readers. A release may shorten the cover in between, so
// only the third, which extends it again, grants the lock.
func (b *backend) Share(ctx context.Context, client string, ops []*sqlstore.Op) error {
	admitted, err := b.takeTokens(ctx, ops)
	if admitted == nil {
		return err
	}
	request := rand.Int64()
	allNew, err := b.insertReaders(ctx, client, admitted, request)
	if err != nil {
		return err
	}
	// The readers keep writers out by now. Only ErrUnknown makes the engine release them.
	for failures := 1; ; failures++ {
		err := b.confirmReaders(ctx, admitted, request, allNew && failures == 1)
		if err == nil {
			return nil
		}
		if !errors.Is(err, sqlstore.ErrConflict) || ctx.Err() != nil {
			return fmt.Errorf("%w: complete the grant: %v", driver.ErrUnknown, err)
		}
		if failures > 1 {
			backoff.Sleep(ctx, time.Duration(failures)*time.Millisecond)
		}
	}
}

// insertReaders reports whether none of the readers existed.
func (b *backend) insertReaders(ctx context.Context, client string, ops []*sqlstore.Op, request int64) (allNew bool, err error) {
	rows := make([]string, len(ops))
	for i, op := range slices.SortedFunc(slices.Values(ops), compareIDs) {
		rows[i] = fmt.Sprintf("SELECT %d i, X'%x' n, X'%x' o, %d k, %d t", op.ID, op.Name, op.Owner, op.Token, op.TTL.Microseconds())
	}
	affected, err := b.write(ctx, plain("shared_insert", macros{"batch": strings.Join(rows, " UNION ALL ")}, request, toHex(client)))
	return affected == len(ops), err
}

// compareIDs gives the order in which all statements lock the rows of readers.
func compareIDs(a, b *sqlstore.Op) int { return cmp.Compare(a.ID, b.ID) }

// confirmReaders is the last step of Share.
func (b *backend) confirmReaders(ctx context.Context, ops []*sqlstore.Op, request int64, allNew bool) error {
	if allNew {
		if done, err := b.coverReaders(ctx, ops); done || err != nil {
			return err
		}
	}
	// A reader that existed has its original token. One that is void or has expired must
	// make room for the next attempt.
	if err := b.renewFound(ctx, ops); err != nil {
		return err
	}
	void := slices.DeleteFunc(slices.Clone(ops), func(op *sqlstore.Op) bool { return op.Row.State != "" })
	if len(void) == 0 {
		return nil
	}
	_, err := b.write(ctx, plain("shared_discard", readerIDs(void), request))
	return err
}

func (b *backend) RenewShared(ctx context.Context, ops []*sqlstore.Op) error {
	if done, err := b.renewAll(ctx, ops); done || err != nil {
		return err
	}
	return b.renewFound(ctx, ops)
}

// renewAll marks the operations as applied if it could renew all of them.
func (b *backend) renewAll(ctx context.Context, ops []*sqlstore.Op) (done bool, err error) {
	m := readerIDs(ops)
	m["ttl"] = caseOf("id", appendInt, ops, func(op *sqlstore.Op) (int64, int64) { return op.ID, op.TTL.Microseconds() })
	if affected, err := b.write(ctx, plain("shared_renew", m, rand.Int64())); affected < len(ops) {
		return false, err
	}
	return b.coverReaders(ctx, ops)
}

// renewFound reads the readers, and renews those that are Held.
func (b *backend) renewFound(ctx context.Context, ops []*sqlstore.Op) error {
	if err := b.FindShared(ctx, ops); err != nil {
		return err
	}
	var held []*sqlstore.Op
	for _, op := range ops {
		if op.Applied = false; op.Row.State == sqlstore.Held {
			op.Token, held = op.Row.Token, append(held, op)
		}
	}
	if held == nil {
		return nil
	}
	done, err := b.renewAll(ctx, held)
	if err == nil && !done { // One of them has ended in the meantime.
		return errConflict
	}
	return err
}

func (b *backend) ReleaseShared(ctx context.Context, ops []*sqlstore.Op) error {
	if err := b.FindShared(ctx, ops); err != nil {
		return err
	}
	for _, op := range ops {
		op.Applied = op.Row.State != ""
	}
	_, err := b.write(ctx, plain("shared_delete", readerIDs(ops)))
	return err
}

func (b *backend) FindShared(ctx context.Context, ops []*sqlstore.Op) error {
	var id int64
	var row sqlstore.Row
	rows := make(map[int64]sqlstore.Row)
	err := b.query(ctx, plain("shared_find", readerIDs(ops)), func() {
		rows[id] = row
	}, &id, &row.State, &row.Owner, &row.Token, &row.Left, &row.Permits)
	if err == nil && len(rows) == 0 {
		err = b.checkWritable(ctx)
	}
	for _, op := range ops {
		op.Row = rows[op.ID]
	}
	return err
}

func (b *backend) InspectShared(ctx context.Context, name string) ([]sqlstore.Row, error) {
	return b.inspect(ctx, "shared_inspect", name)
}

func (b *backend) BreakShared(ctx context.Context, op *sqlstore.Op, now bool) (bool, error) {
	c := plain("shared_revoke", nil, rand.Int64(), op.ID, op.Token)
	if now {
		c = plain("shared_break", nil, op.ID, op.Token)
	}
	affected, err := b.write(ctx, c)
	return affected > 0, err
}

func (b *backend) Downgrade(ctx context.Context, client string, op *sqlstore.Op) error {
	name, owner := toHex(op.Name), toHex(op.Owner)
	affected, err := b.write(ctx, plain("downgrade_insert", nil, op.ID, rand.Int64(), toHex(client), name, owner))
	if affected > 0 {
		affected, err = b.write(ctx, plain("downgrade", nil, rand.Int64(), name, owner, op.ID))
	}
	op.Applied = affected > 0
	return err
}

// sweepShared deletes readers that expired at least Retention ago.
func (b *backend) sweepShared(ctx context.Context) error {
	var ids []int64
	var id int64
	retention := sqlstore.Retention.Microseconds()
	err := b.query(ctx, plain("shared_sweep_find", nil, retention), func() { ids = append(ids, id) }, &id)
	for batch := range slices.Chunk(ids, sqlstore.MaxBatch) {
		if _, _, err := b.exec(ctx, plain("shared_sweep_delete", idList(batch), retention)); err != nil {
			return err
		}
	}
	return err
}
