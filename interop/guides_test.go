package interop

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// The code of the guides in docs/migrate, and a test that runs it.

func besideRedsync(rdb *redis.Client) (*holdfast.Client, error) {
	return redisstore.New(rdb, &redisstore.Options{Layout: redisstore.StringLayout})
}

func besideRedislock(rdb *redis.Client) (*holdfast.Client, error) {
	return redisstore.New(rdb, &redisstore.Options{Layout: redisstore.StringLayout})
}

// These are compiled only: they name a server of the reader's.
var _, _ = besidePython, besideRedisson

func besidePython(ctx context.Context) (*holdfast.Client, error) {
	return redisstore.Open(ctx, "redis://redis.example/0?layout=string", nil)
}

func besideRedisson(ctx context.Context) (*holdfast.Client, error) {
	return redisstore.Open(ctx, "redis://redis.example/0", nil)
}

func chargeBefore(ctx context.Context, rs *redsync.Redsync) error {
	m := rs.NewMutex("invoice:42", redsync.WithExpiry(30*time.Second))
	if err := m.LockContext(ctx); err != nil {
		return err
	}
	defer m.UnlockContext(ctx)
	return charge(ctx)
}

func chargeAfter(ctx context.Context, locks *holdfast.Client) error {
	return locks.Do(ctx, "invoice:42", func(ctx context.Context, _ *holdfast.Lease) error {
		return charge(ctx)
	})
}

func importBefore(ctx context.Context, locker *redislock.Client) error {
	lock, err := locker.Obtain(ctx, "import", time.Minute, nil)
	if errors.Is(err, redislock.ErrNotObtained) {
		return nil // another process is at it
	} else if err != nil {
		return err
	}
	defer lock.Release(ctx)
	return runImport(ctx)
}

func importAfter(ctx context.Context, locks *holdfast.Client) error {
	err := locks.Mutex("import", nil).TryDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		return runImport(ctx)
	})
	if errors.Is(err, holdfast.ErrHeld) {
		return nil // another process is at it
	}
	return err
}

// work is what the guides do under their locks.
var work func() error

func charge(context.Context) error { return work() }

func runImport(context.Context) error { return work() }

// TestGuides: while the old code of a guide works the new one does not, and the
// reverse.
func TestGuides(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{Addr: redistest.Start(t, redistest.Spec{}).Addr()})
	defer rdb.Close()
	type code func(context.Context) error
	try := func(guide string, first, second code) {
		worked := 0
		work = func() error {
			if worked++; worked == 1 {
				ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
				defer cancel()
				_ = second(ctx) // that it is held is an error to some
			}
			return nil
		}
		if err := first(context.Background()); err != nil || worked != 1 {
			t.Errorf("%s: %d were at work at once; %v", guide, worked, err)
		}
		if err := second(context.Background()); err != nil || worked != 2 {
			t.Errorf("%s: afterwards the other did not work: %v", guide, err)
		}
	}
	both := func(guide string, locks *holdfast.Client, err error, before, after code) {
		if err != nil {
			t.Fatal(err)
		}
		defer locks.Close(context.Background())
		try(guide, before, after)
		try(guide, after, before)
	}
	rs, locker := redsync.New(goredis.NewPool(rdb)), redislock.New(rdb)
	locks, err := besideRedsync(rdb)
	both("from-redsync.md", locks, err,
		func(ctx context.Context) error { return chargeBefore(ctx, rs) },
		func(ctx context.Context) error { return chargeAfter(ctx, locks) })
	locks, err = besideRedislock(rdb)
	both("from-redislock.md", locks, err,
		func(ctx context.Context) error { return importBefore(ctx, locker) },
		func(ctx context.Context) error { return importAfter(ctx, locks) })
}
