package postgresstore

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func (p place) pool2() *appPool {
	pool, err := pgxpool.New2(context.Background(), p.base, pgxpool.Options{MaxConns: 2})
	check(p, err)
	p.Cleanup(pool.Close)
	return &appPool{Pool: pool, tb: p.TB}
}

func TestPoolsWithoutAUsableConfigLockWaitAndRenew(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(place) (driver.Store, error){
		"New2": func(p place) (driver.Store, error) { return NewStore(p.pool2().Pool, p.options()) },
		"OpenDB2": func(p place) (driver.Store, error) {
			db := stdlib.OpenDB2(p.base, stdlib.Options2{})
			p.Cleanup(func() { db.Close() })
			return NewStore(db, p.options())
		},
		"OpenDBFromPool": func(p place) (driver.Store, error) {
			db := stdlib.OpenDBFromPool(p.pool2().Pool)
			p.Cleanup(func() { db.Close() })
			return NewStore(db, p.options())
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := shared(t)
			locks, err := holdfast.New(p.adopt(open(p)).Store, &p.options().Client)
			check(t, err)
			defer locks.Close(t.Context())
			holder, err := p.client().Mutex("a", nil).Lock(t.Context())
			check(t, err)
			done := async(func() error {
				return locks.Do(t.Context(), "a", func(ctx context.Context, lease *holdfast.Lease) error {
					return lease.Extend(ctx, time.Hour)
				})
			})
			_, err = locks.Diagnose(t.Context()) // It always tries to listen.
			check(t, err)
			check(t, holder.Unlock())
			check(t, testutil.Receive(t, "the waiter", done))
			if place := admin.Of(locks).Place(); place != "" {
				t.Errorf("the place is %q, although the Config has none", place)
			}
		})
	}
}

func TestFullPoolFromNew2MakesRequestsWait(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.pool2()
	s := p.borrow(pool)
	h, release := s.acquire("a"), pool.exhaust()
	ctx, cancel := context.WithTimeout(soon(t), 2*maxWait)
	defer cancel()
	_, err := s.Try(ctx, request("b"))
	wantError(t, err, driver.ErrUnavailable, "all connections of the pool (2) are in use")
	release()
	check(t, s.renew(h))
}
