package backendtest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A Site is a set of lock tables with the default names, on which a test imitates failovers.
type Site struct {
	Open func() *holdfast.Client
	Exec func(statements string)

	Foreign string // an assignment that makes the row of the life name another server
	Soon    string // an expression for an expiry after the next watch, but within the pause
}

// failOver runs statements that undo the latest writes, and ends the life in the same transaction.
func (s Site) failOver(statements string) {
	s.Exec("BEGIN; " + statements + " UPDATE holdfast_locks SET " + s.Foreign + " WHERE name = '" + sqlstore.LifeName + "'; COMMIT")
}

// LockRows is a clause for the lock table that leaves out the row of the life.
const LockRows = " WHERE name <> '" + sqlstore.LifeName + "'"

// loseHolds deletes all holds but that of the name "kept".
const loseHolds = "DELETE FROM holdfast_locks_shared; DELETE FROM holdfast_locks WHERE state <> 'free' AND name <> 'kept';"

type lockFunc func(context.Context, *holdfast.Client, string) (*holdfast.Lease, error)

func mutex(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: time.Hour}).TryLock(ctx)
}

func fair(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: time.Hour, Fair: true}).TryLock(ctx)
}

func reader(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.RWMutex(name, &holdfast.RWMutexOptions{TTL: time.Hour}).TryRLock(ctx)
}

func writer(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.RWMutex(name, &holdfast.RWMutexOptions{TTL: time.Hour}).TryLock(ctx)
}

func downgraded(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	l, err := writer(ctx, c, name)
	if err == nil {
		err = l.Downgrade(ctx)
	}
	return l, err
}

func twoOfThree(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.Semaphore(name, 3, &holdfast.SemaphoreOptions{TTL: time.Hour}).TryAcquire(ctx, 2)
}

func take(t *testing.T, lock lockFunc, c *holdfast.Client, name string) *holdfast.Lease {
	t.Helper()
	l, err := lock(t.Context(), c, name)
	check(t, err)
	t.Cleanup(func() { _ = l.Unlock() })
	return l
}

func wantHeld(t *testing.T, lock lockFunc, c *holdfast.Client, name string) {
	t.Helper()
	if l, err := lock(t.Context(), c, name); !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("a rival for %s got %v, want ErrHeld", name, err)
		if err == nil {
			_ = l.Unlock()
		}
	}
}

// Pauses reports whether the first grant of c waits for a pause.
func Pauses(t *testing.T, c *holdfast.Client) bool {
	t.Helper()
	start := time.Now()
	l, err := mutex(t.Context(), c, "probe")
	check(t, err)
	check(t, l.Unlock())
	return time.Since(start) > sqlstore.Pause-500*time.Millisecond
}

// Failovers runs the tests of package failover, each on a new site.
func Failovers(t *testing.T, newSite func(*testing.T) Site) {
	var wg sync.WaitGroup // They only wait, so they need not count against -parallel.
	for name, test := range map[string]func(*testing.T, Site){
		"lost holds stay closed":        lostHoldsStayClosed,
		"stale rows make room":          staleRowsMakeRoom,
		"lost renewal is repaired":      lostRenewalIsRepaired,
		"unlock --now is never undone":  removalIsNotUndone,
		"fair waiters keep their order": waitersKeepTheirOrder,
		"emptied tables pause":          emptiedTablesPause,
	} {
		wg.Go(func() { t.Run(name, func(t *testing.T) { test(t, newSite(t)) }) })
	}
	wg.Wait()
}

func lostHoldsStayClosed(t *testing.T, s Site) {
	pairs := map[string][2]lockFunc{
		"mutex": {mutex, fair}, "fair": {fair, mutex}, "reader": {reader, writer}, "writer": {writer, reader},
		"downgraded": {downgraded, writer}, "permits": {twoOfThree, twoOfThree},
	}
	holder, rival, leases := s.Open(), s.Open(), map[string]*holdfast.Lease{}
	kept := take(t, mutex, holder, "kept")
	for name, p := range pairs {
		leases[name] = take(t, p[0], holder, name)
	}
	s.failOver(loseHolds)
	var wg sync.WaitGroup
	for name, p := range pairs {
		wg.Go(func() { wantHeld(t, p[1], rival, name) })
	}
	wg.Wait()
	check(t, take(t, reader, rival, "reader").Unlock()) // A stand-in has the kind of its hold.
	for name, l := range leases {
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Unlock of %s returned %v, want ErrLost", name, err)
		}
		if next := take(t, pairs[name][1], rival, name); next.Token() <= l.Token() {
			t.Errorf("the token %d of %s follows %d", next.Token(), name, l.Token())
		}
	}
	check(t, kept.Unlock())
}

// The standby lacks the release of the previous hold, whose row would expire under the present one.
func staleRowsMakeRoom(t *testing.T, s Site) {
	holder := s.Open()
	take(t, mutex, holder, "a")
	take(t, writer, holder, "b")
	s.failOver("UPDATE holdfast_locks SET owner = 'previous', token = token - 5, expires_at = " + s.Soon + " WHERE state = 'held';")
	rival := s.Open()
	take(t, mutex, rival, "after the pause")
	wantHeld(t, mutex, rival, "a")
	wantHeld(t, reader, rival, "b")
}

func lostRenewalIsRepaired(t *testing.T, s Site) {
	l := take(t, mutex, s.Open(), "a")
	s.failOver("UPDATE holdfast_locks SET expires_at = " + s.Soon + " WHERE state = 'held';")
	rival := s.Open()
	take(t, mutex, rival, "after the pause")
	wantHeld(t, mutex, rival, "a")
	_ = l.Unlock() // On a busy machine, the row has expired, and a stand-in has replaced it.
}

// The holder does not notice the removal before the failover, and the row then has another owner.
func removalIsNotUndone(t *testing.T, s Site) {
	holder, operator := s.Open(), s.Open()
	locks := map[string][2]lockFunc{"mutex": {mutex, mutex}, "reader": {reader, writer}, "permits": {twoOfThree, twoOfThree}}
	for name, p := range locks {
		take(t, p[0], holder, name)
		holders, err := operator.HoldersOf(t.Context(), name)
		check(t, err)
		check(t, operator.Revoke(t.Context(), holders[0], &holdfast.RevokeOptions{Now: true}))
		check(t, take(t, p[1], operator, name).Unlock())
	}
	s.failOver("")
	for name, p := range locks {
		take(t, p[1], operator, name)
	}
}

func waitersKeepTheirOrder(t *testing.T, s Site) {
	holder := s.Open()
	l := take(t, fair, holder, "a")
	order := make(chan int, 4)
	for i := range cap(order) {
		m := s.Open().Mutex("a", &holdfast.MutexOptions{Fair: true})
		go func() {
			_ = m.Do(t.Context(), func(context.Context, *holdfast.Lease) error { order <- i; return nil })
		}()
		testutil.Eventually(t, "the call waits", func() bool {
			waiters, _ := holder.Waiters(t.Context(), "a")
			return len(waiters) > i
		})
	}
	s.failOver("")
	check(t, l.Unlock())
	for want := range cap(order) {
		if got := testutil.Receive(t, "a grant", order); got != want {
			t.Errorf("waiter %d had turn %d", got, want)
		}
	}
}

func emptiedTablesPause(t *testing.T, s Site) {
	holder := s.Open()
	l := take(t, mutex, holder, "a")
	s.Exec("DELETE FROM holdfast_locks")
	testutil.Receive(t, "the end of the lease", l.Context().Done())
	wantHeld(t, mutex, s.Open(), "a")
}

// ManyStandIns checks that no rival gets any of n locks that a failover has lost.
func ManyStandIns(t *testing.T, s Site, holder *holdfast.Client, n int) {
	var wg sync.WaitGroup
	for first := range 500 {
		wg.Go(func() {
			for i := first; i < n; i += 500 {
				take(t, mutex, holder, fmt.Sprint(i))
			}
		})
	}
	wg.Wait()
	rival, start := s.Open(), time.Now()
	s.failOver(loseHolds)
	for i := range 200 {
		wg.Go(func() { wantHeld(t, mutex, rival, fmt.Sprint(i*n/200)) })
	}
	wg.Wait()
	t.Logf("the rival had its answers after %v", time.Since(start).Round(time.Millisecond))
	ended, end := context.WithCancel(t.Context())
	end()
	_ = holder.Close(ended) // Each Unlock would take a round trip.
}
