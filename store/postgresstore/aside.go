package postgresstore

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A pool cannot find the successor of a silent server in time. Its idle connections are dead, and pgx
// lets each attempt to connect keep a place, in an application's pool for minutes.

type asideKey struct{}

var errElsewhere = errors.New("a connection with the pool's settings leads to another database")

// Aside implements sqlstore.Pool with a temporary copy of the pool.
func (d *poolDatabase) Aside(ctx context.Context, limit time.Duration) (_ context.Context, end func()) {
	leave := func() {}
	if !d.OwnsPool() {
		h := d.borrower.home
		if !d.borrower.copyable || h.latest.Load() == nil {
			return ctx, leave
		}
		select {
		case h.asides <- struct{}{}:
			leave = func() { <-h.asides }
		case <-ctx.Done():
			return ctx, leave
		}
	}
	config := d.pool.Config()
	config.MaxConns, config.MinConns, config.MinIdleConns = sqlstore.MaxCalls+1, 0, 0
	if config.ConnConfig.ConnectTimeout = limit; hasSeveralHosts(config.ConnConfig) {
		config.ConnConfig.ConnectTimeout /= 2 // leaves time for the next host
	}
	if after := config.AfterConnect; !d.OwnsPool() {
		config.AfterConnect = func(ctx context.Context, c *pgx.Conn) error {
			if after != nil {
				if err := after(ctx, c); err != nil {
					return err
				}
			}
			reached, err := reach(ctx, c)
			if err == nil && !sameDatabase(d.borrower.home.latest.Load(), reached, config.ConnConfig) {
				return errElsewhere
			}
			return err
		}
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil { // Only a size below 1 causes that.
		return ctx, leave
	}
	return context.WithValue(ctx, asideKey{}, pool), func() {
		go pool.Close() // pgx gives a silent server 15 seconds.
		leave()
	}
}
