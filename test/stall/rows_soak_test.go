//go:build soak && unix

package stall

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A row is one lock with a holder, waiters that fail, and a live waiter behind them.
type row struct {
	failing, live kind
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

func rowsOf(s store) (rows []row) {
	add := func(r row) {
		if !s.mutexOnly || r.failing.isMutex() {
			rows = append(rows, r)
		}
	}
	for _, k := range []kind{mutex, writer, permit} {
		for _, n := range []int{1, 10, maxWaiters} {
			add(row{k, k, n, 0, early, 0})
			add(row{k, k, n, time.Hour, early, 0})
		}
		add(row{k, k, 10, 0, late, 0})
		add(row{k, k, 10, 0, polling, 0})
		add(row{k, k, 10, 0, early, 3 * time.Second}) // their turn comes just before the store would drop them
	}
	for _, k := range []kind{fair, atLeast, election, multi} {
		add(row{k, k, 10, time.Hour, early, 0})
	}
	add(row{reader, writer, maxWaiters, 0, early, 0})
	add(row{writer, reader, 10, 0, early, 0})
	return rows
}

type kind string

const (
	mutex    kind = "mutex"
	fair     kind = "fair"
	atLeast  kind = "atleast" // also has a large margin, and is not renewed
	election kind = "election"
	multi    kind = "multi"
	writer   kind = "writer"
	reader   kind = "reader"
	permit   kind = "permit"

	allPermits kind = "permits"
)

func (k kind) isMutex() bool { return k != writer && k != reader && k != permit }

func (k kind) isFair() bool { return k == fair || !k.isMutex() }

// holder returns a kind that keeps out k.
func (k kind) holder() kind {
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
func (r row) acquire(ctx context.Context, c *holdfast.Client, k kind, try bool) (lease, error) {
	const limit = 2
	switch {
	case k == election:
		return c.Election(r.name(), &holdfast.ElectionOptions{TTL: r.ttl}).Campaign(ctx, "")
	case k == multi:
		return c.Multi([]string{r.name(), r.name() + "-second"}, &holdfast.MultiOptions{TTL: r.ttl}).Lock(ctx)
	case k == reader:
		return c.RWMutex(r.name(), &holdfast.RWMutexOptions{TTL: r.ttl}).RLock(ctx)
	case k == writer && try:
		return c.RWMutex(r.name(), &holdfast.RWMutexOptions{TTL: r.ttl}).TryLock(ctx)
	case k == writer:
		return c.RWMutex(r.name(), &holdfast.RWMutexOptions{TTL: r.ttl}).Lock(ctx)
	case k == allPermits:
		return c.Semaphore(r.name(), limit, nil).Acquire(ctx, limit)
	case k == permit && try:
		return c.Semaphore(r.name(), limit, &holdfast.SemaphoreOptions{TTL: r.ttl}).TryAcquire(ctx, 1)
	case k == permit:
		return c.Semaphore(r.name(), limit, &holdfast.SemaphoreOptions{TTL: r.ttl}).Acquire(ctx, 1)
	}
	o := &holdfast.MutexOptions{TTL: r.ttl, Fair: k == fair}
	if k == atLeast {
		o.AtLeast, o.Margin, o.NoRenew = r.ttl/2, r.ttl/4, true
	}
	if try {
		return c.Mutex(r.name(), o).TryLock(ctx)
	}
	return c.Mutex(r.name(), o).Lock(ctx)
}
