package fence

import (
	"cmp"
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/adoption"
)

// A prober is snapshot.Begin or snapshot.Ask.
type prober func(context.Context, sqltx.Tx, *table.Table) (*snapshot.Probe, error)

// check records the token in tx. It returns ErrStale if the token is too small, and another error
// if tx could miss the writes of an earlier holder.
func (g *SQL) check(ctx context.Context, tx sqltx.Tx, writer bool, lease Lease, ask prober) error {
	form := g.table.Form(writer)
	if form.Newest.Text == "" { // The server refuses an old snapshot itself.
		var newest int64
		if err := sqltx.Scan(ctx, tx, &newest, form.Record.Text, form.Record.Args(lease)...); err != nil {
			return table.RecordError(lease, cmp.Or(ctx.Err(), err))
		}
		return token.Compare(lease, newest)
	}

	probe, err := ask(ctx, tx, g.table)
	if err == nil {
		err = probe.Admit(ctx, lease)
	}
	if err != nil {
		return table.RecordError(lease, cmp.Or(ctx.Err(), err))
	}
	newest, origin, err := recordOnMySQL(ctx, tx, form, lease)
	if err != nil {
		return table.RecordError(lease, cmp.Or(ctx.Err(), err))
	}
	if err := token.Compare(lease, newest); err != nil {
		return err
	}
	if err := probe.Pass(lease, origin); err != nil {
		return err
	}
	if writer {
		adoption.Clear(token.Origin(lease)) // A write with this token may now be the lease's own.
	}
	return nil
}

func recordOnMySQL(ctx context.Context, tx sqltx.Tx, form table.Form, lease Lease) (newest, origin int64, err error) {
	if _, err := tx.ExecContext(ctx, form.Record.Text, form.Record.Args(lease)...); err != nil {
		return 0, 0, err
	}
	var row string
	if err := sqltx.Scan(ctx, tx, &row, form.Newest.Text, form.Newest.Args(lease)...); err != nil {
		return 0, 0, err
	}
	_, err = fmt.Sscan(row, &newest, &origin)
	return newest, origin, err
}
