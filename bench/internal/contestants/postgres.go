package contestants

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"hash/fnv"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/jackc/pgx/v5/stdlib"
)

var (
	//go:embed sql/postgres_table.sql
	postgresTable string
	//go:embed sql/postgres_acquire.sql
	postgresAcquire string
	//go:embed sql/postgres_release.sql
	postgresRelease string
	//go:embed sql/postgres_usage.sql
	PostgresUsage string
)

// A postgresPool prepares each statement once per connection, as pgx does by default.
type postgresPool struct{ *pgxpool.Pool }

func openPostgresPool(ctx context.Context, url string) (postgresPool, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return postgresPool{}, err
	}
	config.MaxConns = sqlConnections
	pool, err := pgxpool.NewWithConfig(ctx, config)
	return postgresPool{pool}, err
}

func (p postgresPool) Close() error {
	p.Pool.Close()
	return nil
}

// barePostgres acquires with one upsert and releases with one update. It cannot wait.
type barePostgres struct {
	postgresPool
	ttl time.Duration
}

func openBarePostgres(ctx context.Context, s Settings) (Locker, error) {
	pool, err := openPostgresPool(ctx, s.URL)
	if err == nil {
		_, err = pool.Exec(ctx, postgresTable)
	}
	return barePostgres{pool, s.TTL}, err
}

func (p barePostgres) Lock(ctx context.Context, name string) (func() error, error) {
	owner := rand.Text()
	var token int64
	err := p.QueryRow(ctx, postgresAcquire, name, owner, p.ttl).Scan(&token)
	return func() error {
		tag, err := p.Exec(context.Background(), postgresRelease, name, owner)
		return changedRow(tag.RowsAffected(), err)
	}, err
}

// advisory uses session-level advisory locks, each of which occupies a connection.
type advisory struct{ postgresPool }

func openAdvisory(ctx context.Context, s Settings) (Locker, error) {
	pool, err := openPostgresPool(ctx, s.URL)
	return advisory{pool}, err
}

func advisoryKey(name string) int64 {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return int64(hash.Sum64())
}

func (a advisory) Lock(ctx context.Context, name string) (func() error, error) {
	return a.lock(ctx, advisoryKey(name), "SELECT pg_advisory_lock($1)", "SELECT pg_advisory_unlock($1)")
}

func (a advisory) LockAll(ctx context.Context, names []string) (func() error, error) {
	keys := make([]int64, len(names))
	for i, name := range names {
		keys[i] = advisoryKey(name)
	}
	const each = " FROM unnest($1::bigint[]) AS k"
	return a.lock(ctx, keys, "SELECT count(pg_advisory_lock(k))"+each, "SELECT bool_and(pg_advisory_unlock(k))"+each)
}

func (a advisory) lock(ctx context.Context, key any, lockSQL, unlockSQL string) (func() error, error) {
	conn, err := a.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Exec(ctx, lockSQL, key); err != nil {
		conn.Release()
		return nil, err
	}
	return func() error {
		defer conn.Release()
		var held bool
		if err := conn.QueryRow(context.Background(), unlockSQL, key).Scan(&held); err != nil || held {
			return err
		}
		return errors.New("the advisory lock was not held")
	}, nil
}
