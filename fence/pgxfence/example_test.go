package pgxfence_test

import (
	"context"
	"log"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence/pgxfence"
)

var (
	locks *holdfast.Client // on any store
	pool  *pgxpool.Pool
)

func Example() {
	ctx := context.Background()
	guard, err := pgxfence.New(ctx, pool, nil)
	if err != nil {
		log.Fatal(err)
	}
	err = locks.Do(ctx, "account:7", func(ctx context.Context, lease *holdfast.Lease) error {
		return guard.Do(ctx, lease, func(tx pgx.Tx) error {
			var balance int64
			if err := tx.QueryRow(ctx, "SELECT balance FROM account WHERE id = 7").Scan(&balance); err != nil {
				return err
			}
			_, err := tx.Exec(ctx, "UPDATE account SET balance = $1 WHERE id = 7", balance+balance/100)
			return err
		})
	})
	if err != nil {
		log.Fatal(err)
	}
}
