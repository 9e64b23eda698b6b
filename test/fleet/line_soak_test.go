//go:build soak

package fleet

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

const (
	size   = 40
	turn   = 5 * time.Millisecond
	warmUp = 3 * time.Second
)

var kinds = map[string]lockFunc{
	"mutex": mutex("mutex", holdfast.MutexOptions{}),
	"fair":  mutex("fair", holdfast.MutexOptions{Fair: true}),
	"writer": func(ctx context.Context, c *holdfast.Client) (*holdfast.Lease, error) {
		return c.RWMutex("writer", nil).Lock(ctx)
	},
	"permits": func(ctx context.Context, c *holdfast.Client) (*holdfast.Lease, error) {
		return c.Semaphore("permits", 3, nil).Acquire(ctx, 2)
	},
}

func TestMutexKeepsItsRateAfterWaitersFail(t *testing.T) {
	eachSetup(t, direct, func(t *testing.T, s site) {
		for name, tt := range map[string]struct {
			failing int
			wait    time.Duration
		}{"half": {failing: size / 2}, "two": {failing: 2}, "short waits": {wait: 100 * time.Millisecond}} {
			t.Run(name, func(t *testing.T) {
				c := s.gather(t, size, turn, mutex(name, holdfast.MutexOptions{Wait: tt.wait}))
				before := c.count(5 * time.Second)
				c.freeze(tt.failing)
				after := c.count(5 * time.Second)
				t.Logf("%d grants in five seconds, and then %d", before, after)
				if after <= before/2 {
					t.Fail()
				}
			})
		}
	})
}

func TestFailedWaitersStopACrowdForAtMostSixSeconds(t *testing.T) {
	eachSetup(t, direct, func(t *testing.T, s site) {
		for name, lock := range kinds {
			t.Run(name, func(t *testing.T) {
				c := s.gather(t, size, turn, lock)
				time.Sleep(warmUp)
				c.freeze(size / 2)
				time.Sleep(3 * time.Second) // Those before the first failed one still get their turns.
				if c.count(3*time.Second) == 0 {
					t.Error("the lock is still unused")
				}
				c.awaitRound(t, 15*time.Second)
			})
		}
	})
}

func TestNobodyStarvesInACrowd(t *testing.T) {
	eachSetup(t, slices.Concat(direct, variants), func(t *testing.T, s site) {
		for _, name := range []string{"mutex", "fair"} {
			t.Run(name, func(t *testing.T) {
				c := s.gather(t, size, turn, kinds[name])
				time.Sleep(warmUp)
				t.Logf("%d grants in two seconds", c.count(2*time.Second))
				c.workers[0].link.Delay(50 * time.Millisecond)
				c.awaitRound(t, 15*time.Second)

				for _, w := range c.workers { // The server slows down.
					w.link.Delay(15 * time.Millisecond)
				}
				c.awaitRound(t, 30*time.Second)
			})
		}
	})
}

func TestWaitersFarBackStayOutAfterTheTablesAreEmptied(t *testing.T) {
	eachSetup(t, direct, func(t *testing.T, s site) {
		exec := pgtest.Exec
		if strings.HasPrefix(s.name, "mysql") {
			exec = mysqltest.Exec
		}
		for name, lock := range kinds {
			t.Run(name, func(t *testing.T) {
				c := s.gather(t, size, turn, lock)
				time.Sleep(warmUp)
				c.inside <- func(holder *worker) {
					holder.failed.Store(true)
					<-t.Context().Done()
				}
				time.Sleep(700 * time.Millisecond) // The last holder is waiting again.
				for _, table := range []string{"holdfast_locks", "holdfast_locks_queue", "holdfast_locks_shared"} {
					exec(t, s.url, "TRUNCATE "+table)
				}
				if n := c.count(3 * time.Second); n > 0 {
					t.Errorf("%d waiters have entered", n)
				}
			})
		}
	})
}
