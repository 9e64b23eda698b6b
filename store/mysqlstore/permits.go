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

func (b *backend) Usage(ctx context.Context, names []string) (usages []sqlstore.Usage, err error) {
	var u sqlstore.Usage
	var first []byte
	err = b.query(ctx, forNames("permit_usage", names), func() {
		u.First.Left, u.First.Owner = timeAndOwner(first)
		usages = append(usages, u)
	}, &u.Name, &u.State, &u.Owner, &u.Token, &u.Left, &u.Write, &u.Permits, &first, &u.Expired)
	return usages, err
}

// GrantPermits takes three statements, like Share. The first takes tokens and the second
// inserts void holds. Only the third, which counts them, grants anything.
func (b *backend) GrantPermits(ctx context.Context, client string, ops []*sqlstore.Op) error {
	ops, err := b.takeTokens(ctx, ops)
	if ops == nil {
		return err
	}
	request, rows := rand.Int64(), make([]string, len(ops))
	for i, op := range slices.SortedFunc(slices.Values(ops), compareIDs) {
		rows[i] = fmt.Sprintf("SELECT %d i, X'%x' n, X'%x' o, %d t, %d p", op.ID, op.Name, op.Owner, op.TTL.Microseconds(), op.Permits)
	}
	if _, err := b.write(ctx, plain("permit_insert", macros{"batch": strings.Join(rows, " UNION ALL ")}, request, toHex(client))); err != nil {
		return err
	}
	err = b.updateCounts(ctx, countUpdate{file: "permit_grant", request: request}, ops)
	var refused []*sqlstore.Op
	for _, op := range ops {
		if op.Applied {
			op.Row = sqlstore.Row{State: sqlstore.Held, Owner: op.Owner, Token: op.Token}
		} else {
			refused = append(refused, op)
		}
	}
	b.discardVoid(ctx, refused)
	if len(refused) < len(ops) && !errors.Is(err, driver.ErrUnknown) {
		return nil // A failure must not hide the grants.
	}
	return err
}

// ReleasePermits repeats its own conflicts, because a new call could not tell which holds
// this one has released.
func (b *backend) ReleasePermits(ctx context.Context, ops []*sqlstore.Op) error {
	for pending, failures := slices.Clone(ops), 0; len(pending) > 0; failures++ {
		if failures > 1 {
			backoff.Sleep(ctx, time.Duration(failures)*time.Millisecond)
		}
		err := b.FindShared(ctx, pending)
		if err == nil {
			pending = slices.DeleteFunc(pending, func(op *sqlstore.Op) bool { return op.Row.Permits == 0 })
			for _, op := range pending {
				op.Token, op.Permits = op.Row.Token, op.Row.Permits
			}
			err = b.updateCounts(ctx, countUpdate{file: "permit_release", request: rand.Int64()}, pending)
			pending = slices.DeleteFunc(pending, isApplied)
		}
		switch {
		case err == nil:
		case !slices.ContainsFunc(ops, isApplied) || errors.Is(err, driver.ErrUnknown):
			return err
		case !errors.Is(err, sqlstore.ErrConflict):
			return fmt.Errorf("%w: complete the release: %v", driver.ErrUnknown, err)
		}
	}
	b.discardVoid(ctx, ops)
	return nil
}

func isApplied(op *sqlstore.Op) bool { return op.Applied }

func (b *backend) ReclaimPermits(ctx context.Context, names []string) error {
	var ops []*sqlstore.Op
	var op sqlstore.Op
	err := b.query(ctx, plain("permit_expired", nameList(names), int64(sqlstore.MaxBatch)), func() {
		ops = append(ops, new(op))
	}, &op.ID, &op.Name, &op.Token, &op.Permits)
	if err != nil {
		return err
	}
	slices.SortFunc(ops, func(a, b *sqlstore.Op) int { return cmp.Or(strings.Compare(a.Name, b.Name), compareIDs(a, b)) })
	err = b.updateCounts(ctx, countUpdate{file: "permit_release", request: rand.Int64(), onlyExpired: true}, ops)
	b.discardVoid(ctx, ops)
	return err
}

// discardVoid deletes the rows that have no token. If that fails, a cleanup deletes them.
func (b *backend) discardVoid(ctx context.Context, ops []*sqlstore.Op) {
	if len(ops) > 0 {
		_, _, _ = b.exec(ctx, plain("permit_discard", readerIDs(ops)))
	}
}
