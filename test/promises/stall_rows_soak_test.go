//go:build soak && unix

package promises

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A row is one lock with a holder, waiters that fail, and a live waiter behind them.
type row struct {
	failing, live mode
	waiters       int           // the number that fail
	ttl           time.Duration // 0 is the default
	arrival       arrival       // of the live waiter
	hold          time.Duration // from the failure to the release
}

type arrival string

const (
	early   arrival = "early"   // before the failure
	late    arrival = "late"    // after the release
	polling arrival = "polling" // repeats TryLock after the release
)

const maxWaiters = 100

func (r row) name() string {
	return fmt.Sprintf("%d-%s-%s-%s-ttl-%v-hold-%v", r.waiters, r.failing, r.arrival, r.live, r.ttl, r.hold)
}

func stallRows(mutexOnly bool) (rows []row) {
	add := func(r row) {
		if !mutexOnly || r.failing.isMutex() {
			rows = append(rows, r)
		}
	}
	for _, k := range []mode{mutex, writer, permit} {
		for _, n := range []int{1, 10, maxWaiters} {
			add(row{k, k, n, 0, early, 0})
			add(row{k, k, n, time.Hour, early, 0})
		}
		add(row{k, k, 10, 0, late, 0})
		add(row{k, k, 10, 0, polling, 0})
		add(row{k, k, 10, 0, early, 3 * time.Second}) // their turn comes just before the store would drop them
	}
	for _, k := range []mode{fair, atLeast, leader, multi} {
		add(row{k, k, 10, time.Hour, early, 0})
	}
	add(row{reader, writer, maxWaiters, 0, early, 0})
	add(row{writer, reader, 10, 0, early, 0})
	return rows
}

// Only these rows have the following modes.
const (
	atLeast mode = "atleast" // also has a large margin, and is not renewed
	multi   mode = "multi"
)

func (k mode) isMutex() bool { return k != writer && k != reader && k != permit }

func (k mode) isFair() bool { return k == fair || !k.isMutex() }

// holder returns a mode that keeps out k.
func (k mode) holder() mode {
	switch {
	case k == permit:
		return allPermits
	case k.isMutex():
		return mutex
	}
	return writer
}

type lease interface {
	Check() error
	Unlock() error
}

// acquire waits for the row's lock, or asks once if try is set.
func (r row) acquire(ctx context.Context, c *holdfast.Client, k mode, try bool) (lease, error) {
	lock, once := kind{name: r.name(), mode: k, ttl: r.ttl}.calls(c)
	switch {
	case k == multi:
		return c.Multi([]string{r.name(), r.name() + "-second"}, &holdfast.MultiOptions{TTL: r.ttl}).Lock(ctx)
	case k == atLeast:
		return c.Mutex(r.name(), &holdfast.MutexOptions{TTL: r.ttl, AtLeast: r.ttl / 2, Margin: r.ttl / 4, NoRenew: true}).Lock(ctx)
	case try:
		return once(ctx)
	}
	return lock(ctx)
}

// boundFor returns the longest delay in a row.
func (s *site) boundFor(r row) time.Duration {
	if r.failing.isFair() {
		return max(s.Bounds.DeadWaiter, s.Bounds.DeadFairWaiter)
	}
	return s.Bounds.DeadWaiter
}

// tickets returns the least number of tickets that n waiters in a row have.
func (s *site) tickets(r row, n int) int {
	switch {
	case r.failing.isFair():
		return n
	case s.Store.Has(stores.Polling):
		return 0
	case s.Store.Has(stores.Conditional): // The plain waiters of a process share one.
		return 1 + (n-1)/s.waitersPerProcess()
	}
	return n
}

// waitersPerProcess is more than one where a hundred clients would overload a small machine.
func (s *site) waitersPerProcess() int {
	if s.Store.Has(stores.Polling) || s.Store.Has(stores.Conditional) {
		return 10
	}
	return 1
}
