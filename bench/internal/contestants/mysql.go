package contestants

import (
	"context"
	"crypto/rand"
	"database/sql"
	_ "embed"
	"fmt"
	"net/url"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

var (
	//go:embed sql/mysql_table.sql
	mysqlTable string
	//go:embed sql/mysql_acquire.sql
	mysqlAcquire string
	//go:embed sql/mysql_release.sql
	mysqlRelease string
)

// OpenMySQLPool connects to the server in a store's URL.
func OpenMySQLPool(rawURL string) (*sql.DB, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, err
	}
	db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s", u.User, u.Host, u.Path))
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(sqlConnections)
	db.SetMaxIdleConns(sqlConnections)
	return db, nil
}

// bareMySQL acquires with one upsert and releases with one update. It cannot wait.
type bareMySQL struct {
	*sql.DB
	acquire, release *sql.Stmt
	ttl              time.Duration
}

func openBareMySQL(ctx context.Context, s Settings) (Locker, error) {
	db, err := OpenMySQLPool(s.URL)
	if err != nil {
		return nil, err
	}
	if _, err := db.ExecContext(ctx, mysqlTable); err != nil {
		return nil, err
	}
	acquire, err := db.PrepareContext(ctx, mysqlAcquire)
	if err != nil {
		return nil, err
	}
	release, err := db.PrepareContext(ctx, mysqlRelease)
	return &bareMySQL{db, acquire, release, s.TTL}, err
}

func (m *bareMySQL) Lock(ctx context.Context, name string) (func() error, error) {
	owner := rand.Text()
	err := changeRow(ctx, m.acquire, name, owner, m.ttl.Microseconds())
	return func() error { return changeRow(context.Background(), m.release, name, owner) }, err
}

// getLock uses MySQL's named locks, each of which occupies a connection.
type getLock struct{ *sql.DB }

func openGetLock(_ context.Context, s Settings) (Locker, error) {
	db, err := OpenMySQLPool(s.URL)
	return getLock{db}, err
}

func (g getLock) Lock(ctx context.Context, name string) (func() error, error) {
	conn, err := g.Conn(ctx)
	if err != nil {
		return nil, err
	}
	// The name is in the text, because a parameter would cost a round trip to prepare it.
	call := func(ctx context.Context, format string) error {
		var done int64
		err := conn.QueryRowContext(ctx, fmt.Sprintf(format, name)).Scan(&done)
		return changedRow(done, err)
	}
	if err := call(ctx, "SELECT GET_LOCK('%s', 3600)"); err != nil {
		conn.Close()
		return nil, err
	}
	return func() error {
		defer conn.Close()
		return call(context.Background(), "SELECT RELEASE_LOCK('%s')")
	}, nil
}

func changeRow(ctx context.Context, statement *sql.Stmt, args ...any) error {
	result, err := statement.ExecContext(ctx, args...)
	if err != nil {
		return err
	}
	return changedRow(result.RowsAffected())
}
