package main

import (
	"context"
	"database/sql"
	"errors"
	"time"

	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
)

// An outbox is the application's database. Delivering a message moves it to another table.
type outbox struct {
	db    *sql.DB
	guard *fence.SQL
}

func openOutbox(ctx context.Context, path string) (*outbox, error) {
	db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(30000)&_pragma=synchronous(off)")
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1)
	box := &outbox{db: db}
	_, err = db.ExecContext(ctx, `
		CREATE TABLE outbox (id INTEGER PRIMARY KEY, shard INTEGER, customer TEXT);
		CREATE TABLE delivered (position INTEGER PRIMARY KEY, id INTEGER, customer TEXT)`)
	if err == nil {
		box.guard, err = fence.NewSQL(ctx, db, fence.SQLite, nil)
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return box, nil
}

func (b *outbox) add(ctx context.Context, shard int, customer string) error {
	_, err := b.db.ExecContext(ctx, `INSERT INTO outbox (shard, customer) VALUES (?, ?)`, shard, customer)
	return err
}

// deliverNext delivers the oldest message of a shard, if there is one. The guard rejects the
// transaction if a later worker has used the shard, as after a long pause of this one.
func (b *outbox) deliverNext(ctx context.Context, shard int, lease *holdfast.Lease) error {
	return b.guard.Do(ctx, lease, func(tx *sql.Tx) error {
		const oldest = ` FROM outbox WHERE id = (SELECT min(id) FROM outbox WHERE shard = ?)`
		_, err := tx.Exec(`INSERT INTO delivered (id, customer) SELECT id, customer`+oldest, shard)
		if err == nil {
			_, err = tx.Exec(`DELETE`+oldest, shard)
		}
		return err
	})
}

// audit counts the deliveries, and those that do not follow the customer's previous message.
func (b *outbox) audit(ctx context.Context) (delivered, misplaced int, err error) {
	err = b.db.QueryRowContext(ctx, `
		SELECT count(*), count(*) FILTER (WHERE id <= previous)
		FROM (SELECT id, lag(id) OVER (PARTITION BY customer ORDER BY position) AS previous FROM delivered)`,
	).Scan(&delivered, &misplaced)
	return delivered, misplaced, err
}

// awaitDelivered returns when n messages are delivered or ctx ends.
func (b *outbox) awaitDelivered(ctx context.Context, n int) {
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		if delivered, _, _ := b.audit(ctx); delivered >= n {
			return
		}
	}
}
