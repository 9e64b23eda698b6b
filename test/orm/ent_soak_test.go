//go:build soak && generated

package orm

import (
	"context"
	"errors"

	entsql "entgo.io/ent/dialect/sql"

	"github.com/holdfast-go/holdfast/test/orm/ent"
)

func init() {
	libraries["ent"] = func(d database) library {
		return openEnt(ent.NewClient(ent.Driver(entsql.OpenDB(string(d.dialect), d.DB))))
	}
	libraries["ent-debug"] = func(d database) library {
		return openEnt(ent.NewClient(ent.Driver(entsql.OpenDB(string(d.dialect), d.DB)), ent.Log(func(...any) {})).Debug())
	}
}

func openEnt(client *ent.Client) library {
	return library{pool: client, transact: func(ctx context.Context, fn func(transaction) error) error {
		tx, err := client.Tx(ctx)
		if err != nil {
			return err
		}
		err = fn(transaction{
			value:  tx,
			exec:   func(query string) error { return errorOf(tx.ExecContext(ctx, query)) },
			count:  func() (int, error) { return tx.Seat.Query().Count(ctx) },
			insert: func(n int) error { return tx.Seat.Create().SetNumber(n).Exec(ctx) },
		})
		if err != nil {
			return errors.Join(err, tx.Rollback())
		}
		return tx.Commit()
	}}
}
