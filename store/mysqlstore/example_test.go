package mysqlstore_test

import (
	"context"
	"database/sql"
	"log"
	"os"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
)

// Locks can share the application's connection pool.
func ExampleNew() {
	ctx := context.Background()
	db, err := sql.Open("mysql", os.Getenv("MYSQL_DSN"))
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	locks, err := mysqlstore.New(db, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	err = locks.Mutex("invoices", nil).Do(ctx, func(_ context.Context, lease *holdfast.Lease) error {
		log.Print("holding the lock with token ", lease.Token())
		return nil
	})
	if err != nil {
		log.Print(err)
	}
}
