// Package guard presents tokens to the guards of package fence. It is built against both
// the latest release and the current code.
package guard

import (
	"context"
	"database/sql"

	_ "github.com/go-sql-driver/mysql" // for sql.Open
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
)

// Present uses a resource once with the given lease. The server is "redis" or a [fence.Dialect],
// and source is its address or data source name. On Redis, the key is the lock's name.
func Present(ctx context.Context, server, source string, lease fence.Lease, reader bool) error {
	if server == "redis" {
		rdb := redis.NewClient(&redis.Options{Addr: source, ReadTimeout: -1})
		defer rdb.Close()
		if reader {
			return redisfence.RDo(ctx, rdb, lease, "EXISTS", lease.Name()).Err()
		}
		return redisfence.Do(ctx, rdb, lease, "EXISTS", lease.Name()).Err()
	}
	driver := server
	if fence.Dialect(server) == fence.Postgres {
		driver = "pgx"
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		return err
	}
	defer db.Close()
	g, err := fence.NewSQL(ctx, db, fence.Dialect(server), nil)
	if err != nil {
		return err
	}
	nothing := func(*sql.Tx) error { return nil }
	if reader {
		return g.RDo(ctx, lease, nothing)
	}
	return g.Do(ctx, lease, nothing)
}
