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
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

// This file holds the Go blocks of docs/migrate and the test that runs them.

func openBefore(addr string) *redis.Client {
	return redis.NewClient(&redis.Options{Addr: addr, DB: 2})
}

func openAfter(ctx context.Context, addr string) (*holdfast.Client, error) {
	return holdfast.Open(ctx, "redis://"+addr+"/2?layout=string", nil)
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
		return nil // another process is importing
	} else if err != nil {
		return err
	}
	defer lock.Release(ctx)
	return runImport(ctx)
}

func importAfter(ctx context.Context, locks *holdfast.Client) error {
	started := false
	err := locks.Mutex("import", nil).TryDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		started = true
		return runImport(ctx)
	})
	if !started && errors.Is(err, holdfast.ErrHeld) {
		return nil // another process is importing
	}
	return err
}

func pollAfter(ctx context.Context, locks *holdfast.Client, poll func(context.Context, *holdfast.Lease) error) error {
	return locks.Mutex("poll", &holdfast.MutexOptions{TTL: 2 * time.Second, AtLeast: 2 * time.Second}).TryDo(ctx, poll)
}

// work is the critical section of every example.
var work func() error

func charge(context.Context) error { return work() }

func runImport(context.Context) error { return work() }

// TestGuides checks that each guide's old and new code exclude each other.
func TestGuides(t *testing.T) {
	addr := redistest.Start(t, redistest.Spec{}).Addr()
	rdb := openBefore(addr)
	defer rdb.Close()
	type example func(context.Context) error
	checkExcludes := func(guide string, first, second example) {
		runs := 0
		work = func() error {
			if runs++; runs == 1 {
				ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
				defer cancel()
				_ = second(ctx) // only some examples report a held lock as an error
			}
			return nil
		}
		if err := first(context.Background()); err != nil || runs != 1 {
			t.Errorf("%s: %d critical sections ran, want 1; error: %v", guide, runs, err)
		}
		if err := second(context.Background()); err != nil || runs != 2 {
			t.Errorf("%s: the second example did not run after the release: %v", guide, err)
		}
	}
	checkGuide := func(guide string, locks *holdfast.Client, err error, before, after example) {
		if err != nil {
			t.Fatal(err)
		}
		defer locks.Close(context.Background())
		checkExcludes(guide, before, after)
		checkExcludes(guide, after, before)
	}
	rs, locker := redsync.New(goredis.NewPool(rdb)), redislock.New(rdb)
	locks, err := openAfter(t.Context(), addr)
	checkGuide("from-redsync.md", locks, err,
		func(ctx context.Context) error { return chargeBefore(ctx, rs) },
		func(ctx context.Context) error { return chargeAfter(ctx, locks) })
	locks, err = openAfter(t.Context(), addr)
	checkGuide("from-redislock.md", locks, err,
		func(ctx context.Context) error { return importBefore(ctx, locker) },
		func(ctx context.Context) error { return importAfter(ctx, locks) })
}
