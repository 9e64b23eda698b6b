package mysqlstore

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// backend implements sqlstore.Backend.
//
// MySQL has no RETURNING. So each write stores a random request ID in the rows to which
// it applies, and the rows are read back if its reply does not tell the whole result.
// The ID also makes every matched row a changed row, so clientFoundRows has no effect.
type backend struct {
	pool
	table   table
	timeout time.Duration

	connector *connector // nil for an application's pool
}

func (b *backend) Acquire(ctx context.Context, client string, ops []*sqlstore.Op) error {
	request, floor, spare := rand.Int64(), int64(0), int64(0)
	for _, op := range ops {
		floor, spare = max(floor, op.Floor), max(spare, op.Spare)
	}
	op, file := ops[0], b.grantFile("acquire", ops[0])
	c := single(file, toHex(op.Name), toHex(op.Owner), op.TTL.Microseconds(), floor, spare, request, toHex(client), spare)
	if len(ops) > 1 {
		c = plain(file, acquireMacros(ops), floor, spare, request, toHex(client), spare)
	}
	return b.grant(ctx, c, ops, request, sqlstore.Held)
}

// grant runs a statement that gives free rows a new state, and sets the results of ops.
func (b *backend) grant(ctx context.Context, c call, ops []*sqlstore.Op, request int64, state sqlstore.State) error {
	affected, token, err := b.exec(ctx, c)
	if err != nil {
		return err
	}
	op := ops[0]
	if len(ops) == 1 && affected > 0 && token > 0 {
		op.Applied, op.Row = true, sqlstore.Row{State: state, Owner: op.Owner, Token: token}
		return nil
	}
	granted := affected
	if state == sqlstore.Shared { // A cover alone grants nothing, so the call may be repeated if the read fails.
		granted = 0
	}
	if err := b.readBack(ctx, ops, request, granted); err != nil {
		return err
	}
	for _, op := range ops {
		op.Applied = op.Applied && op.Row.State == state // An operator may have been faster.
	}
	if affected == 0 && !op.Row.Live() {
		return b.checkVersionUnchanged(ctx)
	}
	return nil
}

func (b *backend) Renew(ctx context.Context, ops []*sqlstore.Op) error {
	request, op := rand.Int64(), ops[0]
	c := single("renew", request, op.TTL.Microseconds(), toHex(op.Name), toHex(op.Owner))
	if len(ops) > 1 {
		c = plain("renew", updateMacros(ops), request)
	}
	affected, _, err := b.exec(ctx, c)
	if err != nil || allApplied(ops, affected) {
		return err
	}
	return b.readBack(ctx, ops, request, affected)
}

func (b *backend) Release(ctx context.Context, ops []*sqlstore.Op) error {
	request, op := rand.Int64(), ops[0]
	c := single("release", request, op.TTL.Microseconds(), op.TTL.Microseconds(), toHex(op.Name), toHex(op.Owner))
	if len(ops) > 1 {
		c = plain("release", updateMacros(ops), request)
	}
	affected, contended, err := b.exec(ctx, c)
	switch {
	case err != nil:
		return err
	case !allApplied(ops, affected):
		if err := b.readBack(ctx, ops, request, affected); err != nil {
			return err
		}
		return settleReleases(ops, affected)
	case contended > 0 && len(ops) == 1:
		op.Waiters = -1
	case contended > 0:
		_ = b.readBack(ctx, ops, request, affected) // Only fairness depends on it.
	}
	return nil
}

func (b *backend) Transfer(ctx context.Context, client string, op *sqlstore.Op, to string) error {
	request := rand.Int64()
	affected, token, err := b.exec(ctx, plain("transfer", nil,
		request, toHex(to), toHex(client), op.TTL.Microseconds(), toHex(op.Name), toHex(op.Owner), toHex(to)))
	if err != nil {
		return err
	}
	if affected > 0 && token > 0 {
		op.Applied, op.Row.Token = true, token
		return nil
	}
	return b.readBack(ctx, []*sqlstore.Op{op}, request, affected)
}

// allApplied marks the operations as applied if an update has changed all their rows.
func allApplied(ops []*sqlstore.Op, affected int64) bool {
	for _, op := range ops {
		op.Applied = affected == int64(len(ops))
	}
	return ops[0].Applied
}

// settleReleases accounts for released locks that got a new owner, and with it a new
// request ID, before they were read back.
func settleReleases(ops []*sqlstore.Op, affected int64) error {
	var taken []*sqlstore.Op
	for _, op := range ops {
		downgraded := op.Token > 0 && op.Token == op.Row.SharedFrom
		if op.Applied {
			affected--
		} else if op.Row.Owner != op.Owner && op.Row.Owner != "" && !downgraded {
			taken = append(taken, op)
		}
	}
	if affected == 0 || len(taken) > 0 && allApplied(taken, affected) {
		return nil
	}
	return fmt.Errorf("%w: the lock is no longer held, but may have ended before its release", driver.ErrUnknown)
}

// readBack sets the results of ops after a write that affected the given number of rows.
func (b *backend) readBack(ctx context.Context, ops []*sqlstore.Op, request, affected int64) error {
	names := sqlstore.DistinctNames(ops)
	var (
		row                       sqlstore.Row
		writer                    int64
		contended, found, skipped bool
	)
	err := b.query(ctx, forNames("read_back", names), func() {
		i, ok := slices.BinarySearch(names, row.Name)
		if !ok {
			return
		}
		op := ops[i]
		op.Row, op.Applied, found = row, op.Applied || writer == request, true
		skipped = skipped || !op.Applied && row.Owner == op.Owner && row.State == sqlstore.Held && row.Left > 0
		if contended {
			op.Waiters = -1
		}
	}, &row.Name, &row.State, &row.Owner, &row.Token, &row.Left, &writer, &contended, &row.Write, &row.SharedFrom)
	if err == nil && (!found || skipped) { // The statements do nothing unless the session is writable.
		err = b.checkWritable(ctx)
	}
	if err == nil && skipped { // It is writable again, or a late duplicate came in between.
		err = errConflict
	}
	if err != nil && affected > 0 {
		return fmt.Errorf("%w: read the result: %v", driver.ErrUnknown, err)
	}
	return err
}

func forNames(file string, names []string) call {
	if len(names) == 1 {
		return single(file, toHex(names[0]))
	}
	return plain(file, nameList(names))
}

func (b *backend) Poll(ctx context.Context, names []string) (rows []sqlstore.Row, err error) {
	var row sqlstore.Row
	for chunk := range slices.Chunk(names, sqlstore.MaxBatch) { // bounded by max_allowed_packet
		err := b.query(ctx, forNames("poll", chunk), func() {
			rows = append(rows, row)
		}, &row.Name, &row.State, &row.Owner, &row.Token, &row.Left, &row.Write, &row.Permits)
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// nameRange returns the first and last name to read. An empty name means all.
func nameRange(name string) []any {
	return []any{toHex(cmp.Or(name, "\x00")), toHex(cmp.Or(name, "\xff"))}
}

func (b *backend) Inspect(ctx context.Context, name string) ([]sqlstore.Row, error) {
	return b.inspect(ctx, "inspect", name)
}

func (b *backend) inspect(ctx context.Context, file, name string) (rows []sqlstore.Row, err error) {
	var row sqlstore.Row
	err = b.query(ctx, plain(file, nil, nameRange(name)...), func() {
		rows = append(rows, row)
	}, &row.Name, &row.State, &row.Owner, &row.Token, &row.Left, &row.Age, &row.Client, &row.Permits)
	return rows, err
}

func (b *backend) Break(ctx context.Context, name, owner string, token int64, now bool) (found bool, err error) {
	affected, err := b.write(ctx, plain("break", nil, now, now, toHex(name), toHex(owner), token))
	if err != nil || affected > 0 || now {
		return affected > 0, err
	}
	rows, err := b.Inspect(ctx, name) // A revoked or resting row was not changed.
	return len(rows) == 1 && rows[0].Owner == owner && rows[0].Token == token && rows[0].State != sqlstore.Held, err
}

func (b *backend) Pin(ctx context.Context, ops []*sqlstore.Op) error {
	_, err := b.write(ctx, plain("pin", acquireMacros(ops)))
	return err
}

func (b *backend) Sweep(ctx context.Context, after string) (next string, err error) {
	if after == "" {
		if claimed, _, err := b.exec(ctx, plain("sweep_claim", nil, sqlstore.SweepInterval.Microseconds())); claimed == 0 {
			return "", err
		}
		_, _, _ = b.exec(ctx, plain("queue_sweep", nil, sqlstore.Retention.Microseconds())) // These tables are optional.
		_ = b.sweepShared(ctx)
		_, _, _ = b.exec(ctx, plain("values_sweep", nil))
	}
	var (
		names        []string
		token, floor int64
		retention    = sqlstore.Retention.Microseconds()
	)
	err = b.query(ctx, plain("sweep_find", nil, toHex(after), retention), func() {
		names, floor = append(names, next), max(floor, token)
	}, &next, &token)
	if err != nil || names == nil {
		return "", err
	}
	if _, _, err := b.exec(ctx, plain("sweep_raise", nil, floor)); err != nil {
		return "", err
	}
	_, _, err = b.exec(ctx, plain("sweep_delete", nameList(names), retention))
	return slices.Max(names), err
}
