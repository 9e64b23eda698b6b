package integration_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"

	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func addInterest(ctx context.Context, locks *holdfast.Client, guard *fence.SQL, id string) error {
	return locks.Do(ctx, "lock:account:"+id, func(ctx context.Context, lease *holdfast.Lease) error {
		return guard.Do(ctx, lease, func(tx *sql.Tx) error {
			var balance int64
			err := tx.QueryRowContext(ctx, `SELECT balance FROM account WHERE id = ?`, id).Scan(&balance)
			if err != nil {
				return err
			}
			_, err = tx.ExecContext(ctx, `UPDATE account SET balance = ? WHERE id = ?`, balance+balance/100, id)
			return err
		})
	})
}

func ExampleSQL_Do() {
	ctx := context.Background()
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1) // each connection would have its own database
	if _, err := db.Exec("CREATE TABLE account AS SELECT 'a' AS id, 1000 AS balance"); err != nil {
		log.Fatal(err)
	}
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	guard, err := fence.NewSQL(ctx, db, fence.SQLite, nil)
	if err != nil {
		log.Fatal(err)
	}
	if err := addInterest(ctx, locks, guard, "a"); err != nil {
		log.Fatal(err)
	}

	var balance int64
	if err := db.QueryRow("SELECT balance FROM account").Scan(&balance); err != nil {
		log.Fatal(err)
	}
	fmt.Println(balance)
	// Output: 1010
}

func ExampleSQL_CheckTx() {
	ctx := context.Background()
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1) // each connection would have its own database
	guard, err := fence.NewSQL(ctx, db, fence.SQLite, nil)
	if err != nil {
		log.Fatal(err)
	}

	write := func(lease fence.Lease) error {
		tx, err := db.BeginTx(ctx, nil) // or the transaction of an ORM
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if err := guard.CheckTx(ctx, tx, lease); err != nil {
			return err
		}
		// Read and write through tx here.
		return tx.Commit()
	}
	fmt.Println(write(fence.Token("lock:account:a", 2)))
	fmt.Println(errors.Is(write(fence.Token("lock:account:a", 1)), fence.ErrStale))
	// Output:
	// <nil>
	// true
}
