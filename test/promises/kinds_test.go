package promises

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A mode is a way to hold a lock.
type mode string

const (
	mutex      mode = "mutex"
	fair       mode = "fair"
	writer     mode = "writer"
	reader     mode = "reader"
	permit     mode = "permit"  // one of permitLimit
	allPermits mode = "permits" // all of them
	leader     mode = "leader"
)

const permitLimit = 4

// A kind is a mode on a name of its own.
type kind struct {
	name string
	mode mode

	// The options are zero, and so the defaults, unless a scenario is about them.
	wait, ttl time.Duration
	noRenew   bool
}

func (s *site) kinds() []kind {
	kinds := []kind{{name: "mutex", mode: mutex}, {name: "leader", mode: leader}}
	if !s.noQueue {
		kinds = append(kinds, kind{name: "fair", mode: fair})
	}
	if !s.mutexOnly {
		kinds = append(kinds, kind{name: "writer", mode: writer}, kind{name: "reader", mode: reader}, kind{name: "permit", mode: permit})
	}
	return kinds
}

// rival returns a kind that cannot hold the name together with k.
func (k kind) rival() kind {
	switch k.mode {
	case writer:
		k.mode = reader
	case reader:
		k.mode = writer
	case permit:
		k.mode = allPermits
	}
	return k
}

// other returns k on another name.
func (k kind) other(suffix string) kind {
	k.name += "-" + suffix
	return k
}

type lockFunc func(context.Context) (*holdfast.Lease, error)

// calls returns the call of k that waits, and the one that does not.
func (k kind) calls(c *holdfast.Client) (lock, try lockFunc) {
	switch k.mode {
	case writer, reader:
		rw := c.RWMutex(k.name, &holdfast.RWMutexOptions{Wait: k.wait, TTL: k.ttl, NoRenew: k.noRenew})
		if k.mode == reader {
			return rw.RLock, rw.TryRLock
		}
		return rw.Lock, rw.TryLock
	case permit, allPermits:
		sem, n := c.Semaphore(k.name, permitLimit, &holdfast.SemaphoreOptions{Wait: k.wait, TTL: k.ttl, NoRenew: k.noRenew}), 1
		if k.mode == allPermits {
			n = permitLimit
		}
		return with(sem.Acquire, n), with(sem.TryAcquire, n)
	case leader:
		e := c.Election(k.name, &holdfast.ElectionOptions{Wait: k.wait, TTL: k.ttl})
		return with(e.Campaign, "value"), with(e.TryCampaign, "value")
	}
	m := c.Mutex(k.name, &holdfast.MutexOptions{Fair: k.mode == fair, Wait: k.wait, TTL: k.ttl, NoRenew: k.noRenew})
	return m.Lock, m.TryLock
}

func with[T any](call func(context.Context, T) (*holdfast.Lease, error), arg T) lockFunc {
	return func(ctx context.Context) (*holdfast.Lease, error) { return call(ctx, arg) }
}

func (k kind) lock(ctx context.Context, c *holdfast.Client) (*holdfast.Lease, error) {
	lock, _ := k.calls(c)
	return lock(ctx)
}

// hold acquires the lock, and releases it after d.
func (k kind) hold(ctx context.Context, c *holdfast.Client, d time.Duration) error {
	l, err := k.lock(ctx, c)
	if err != nil {
		return err
	}
	time.Sleep(d)
	return l.Unlock()
}

// An entry is the end of a wait.
type entry struct {
	lease *holdfast.Lease
	err   error
	at    time.Time
}

func (e entry) unlock() error {
	if e.err != nil {
		return e.err
	}
	return e.lease.Unlock()
}

// start calls lock in the background.
func (k kind) start(ctx context.Context, c *holdfast.Client) <-chan entry {
	entered := make(chan entry, 1)
	go func() {
		l, err := k.lock(ctx, c)
		entered <- entry{l, err, time.Now()}
	}()
	return entered
}
