//go:build soak

package integration_test

import (
	"database/sql"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestPostgresFenceBehindAPausedHolderFailsAfter50Seconds(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), pgtest.Shared(t).DatabaseURL(t)
	d, pool := openPostgres(t, url), must(pgxpool.New(ctx, url))
	defer pool.Close()
	g, ofPgx := d.guard(t, nil), must(pgxfence.New(ctx, pool, nil))
	want(t, pass(g, token(1)), nil)
	want(t, g.Do(ctx, token(1), func(*sql.Tx) error {
		var wg sync.WaitGroup
		for name, call := range map[string]func() error{
			"Do":        func() error { return g.Do(ctx, token(2), doNothing) },
			"RDo":       func() error { return g.RDo(ctx, token(2), doNothing) },
			"CheckTx":   func() error { return g.CheckTx(ctx, must(d.Begin()), token(2)) },
			"pgx's Do":  func() error { return ofPgx.Do(ctx, token(2), func(pgx.Tx) error { return nil }) },
			"pgx's RDo": func() error { return ofPgx.RDo(ctx, token(2), func(pgx.Tx) error { return nil }) },
		} {
			wg.Go(func() {
				start := time.Now()
				wantBlocked(t, call())
				if took := time.Since(start); took < 50*time.Second || took > 70*time.Second {
					t.Errorf("%s has failed after %v", name, took)
				}
			})
		}
		wg.Wait()
		return nil
	}), nil)
}
