package interop

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// newPoller returns a function that calls work if it gets a lock of 2 s with that library.
func newPoller(t *testing.T, library, addr string, work func()) func() {
	ctx := t.Context()
	if library == "Holdfast" {
		locks, err := openAfter(ctx, addr)
		servertest.Check(t, err)
		t.Cleanup(func() { _ = locks.Close(context.Background()) })
		return func() {
			_ = pollAfter(ctx, locks, func(context.Context, *holdfast.Lease) error {
				work()
				return nil
			})
		}
	}
	rdb := openBefore(addr)
	t.Cleanup(func() { rdb.Close() })
	return func() {
		var err error
		if library == "redsync" {
			err = redsync.New(goredis.NewPool(rdb)).NewMutex("poll", redsync.WithExpiry(2*time.Second)).TryLockContext(ctx)
		} else {
			_, err = redislock.Obtain(ctx, rdb, "poll", 2*time.Second, nil)
		}
		if err == nil {
			work()
		}
	}
}

// Two clients try five times a second for 40 s, before, during and after a migration.
func TestMovedPollerKeepsItsPace(t *testing.T) {
	t.Parallel()
	for _, old := range []string{"redsync", "redislock"} {
		t.Run(old, func(t *testing.T) {
			t.Parallel()
			var runs [3]atomic.Int64 // by the number of moved clients
			var polls []func()
			for moved, libraries := range [][]string{{old, old}, {old, "Holdfast"}, {"Holdfast", "Holdfast"}} {
				addr := redistest.Start(t, redistest.Spec{}).Addr()
				for _, library := range libraries {
					polls = append(polls, newPoller(t, library, addr, func() { runs[moved].Add(1) }))
				}
			}
			var pollers sync.WaitGroup
			for _, poll := range polls {
				pollers.Go(func() {
					for end := time.Now().Add(40 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
						poll()
					}
				})
			}
			pollers.Wait()
			for moved := range runs {
				got, want := float64(runs[moved].Load()), float64(runs[0].Load())
				t.Logf("%d moved clients: %v runs", moved, got)
				if got == 0 || math.Abs(got-want) > 0.15*want {
					t.Errorf("want %v runs, within 15%%", want)
				}
			}
		})
	}
}
