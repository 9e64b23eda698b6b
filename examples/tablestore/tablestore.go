// Package tablestore is the example of the guide "Write a store": a complete backend on one
// table of a SQLite database. To use SQLite in a program, take package sqlitestore instead.
package tablestore

import (
	"context"
	"crypto/rand"
	"database/sql"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// Schema creates the table.
const Schema = `CREATE TABLE records (key TEXT PRIMARY KEY, version TEXT NOT NULL, data BLOB NOT NULL)`

// serverTime is the database's clock in milliseconds.
const serverTime = `CAST(unixepoch('subsec') * 1000 AS INTEGER)`

// Backend implements kvstore.Backend.
type Backend struct{ DB *sql.DB }

// Info allows for the rounding of serverTime.
func (Backend) Info() kvstore.Info {
	return kvstore.Info{Name: "table", Resolution: 2 * time.Millisecond}
}

// Key needs no escaping, because SQLite compares text by its bytes.
func (Backend) Key(space kvstore.Space, name string) string { return string(space) + "/" + name }

// Get uses an outer join to get the time even if the key is absent.
func (b Backend) Get(ctx context.Context, key string) (kvstore.Item, error) {
	const query = `SELECT coalesce(version, ''), data, ` + serverTime + ` FROM (SELECT 1) LEFT JOIN records ON key = ?`
	item := kvstore.Item{Key: key}
	var now int64
	err := b.DB.QueryRowContext(ctx, query, key).Scan(&item.Version, &item.Data, &now)
	item.Now = time.UnixMilli(now)
	return item, err
}

// Put draws a random version, because a counter would start again after a deletion.
func (b Backend) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	item := kvstore.Item{Key: w.Old.Key, Version: rand.Text(), Data: w.Data}
	if w.Old.Version == "" {
		return item, b.changeRow(ctx, `INSERT INTO records VALUES (?, ?, ?) ON CONFLICT DO NOTHING`, item.Key, item.Version, item.Data)
	}
	return item, b.changeRow(ctx, `UPDATE records SET version = ?, data = ? WHERE key = ? AND version = ?`,
		item.Version, item.Data, item.Key, w.Old.Version)
}

// Delete removes a row that has not changed.
func (b Backend) Delete(ctx context.Context, old kvstore.Item) error {
	return b.changeRow(ctx, `DELETE FROM records WHERE key = ? AND version = ?`, old.Key, old.Version)
}

// changeRow runs a statement that changes one row if its condition holds.
func (b Backend) changeRow(ctx context.Context, statement string, args ...any) error {
	result, err := b.DB.ExecContext(ctx, statement, args...)
	if err != nil {
		return fmt.Errorf("%w: %w", driver.ErrUnknown, err)
	}
	n, err := result.RowsAffected()
	if err == nil && n == 0 {
		return kvstore.ErrConflict
	}
	return err
}

// List uses the last key of a page as the cursor, and ends with an empty page.
func (b Backend) List(ctx context.Context, space kvstore.Space, cursor string) (page kvstore.Page, _ error) {
	const query = `SELECT key, version, data, ` + serverTime + ` FROM records WHERE key GLOB ? AND key > ? ORDER BY key LIMIT 500`
	rows, err := b.DB.QueryContext(ctx, query, b.Key(space, "*"), cursor)
	if err != nil {
		return page, err
	}
	defer rows.Close()
	for rows.Next() {
		var item kvstore.Item
		var now int64
		if err := rows.Scan(&item.Key, &item.Version, &item.Data, &now); err != nil {
			return page, err
		}
		page.Items, page.Now, page.Next = append(page.Items, item), time.UnixMilli(now), item.Key
	}
	return page, rows.Err()
}
