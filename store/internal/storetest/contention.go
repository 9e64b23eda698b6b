package storetest

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Contention describes four goroutines for each client that take turns at some locks. Some of their
// calls do not wait, or give up early. The store's test then checks that nothing is left.
type Contention struct {
	Names  []string
	Rounds int           // of each goroutine
	TTL    time.Duration // defaults to an hour
	Wait   time.Duration // the limit of each call; defaults to testutil.Timeout
	Work   time.Duration // the longest hold; defaults to a millisecond
	Rest   time.Duration // the longest pause after half of the turns, which lets the queue run empty
	Extend bool          // each holder extends its lease

	// Foreign, if set, calls work under another library's mutex. It is for ReadersAndWriters.
	Foreign func(name string, work func()) error
}

// ReadersAndWriters checks exclusion and tokens among readers, writers, downgrades and mutexes.
func (c Contention) ReadersAndWriters(t *testing.T, clients ...*holdfast.Client) {
	const writer = 1000 // a reader weighs 1
	inside, written := make([]atomic.Int64, len(c.Names)), make([]atomic.Int64, len(c.Names))
	enter := func(i int, weight int64) {
		if n := inside[i].Add(weight); n > writer {
			t.Errorf("%d writers and %d readers hold the lock", n/writer, n%writer)
		}
		c.work()
	}
	c.takeTurns(t, clients, func(client *holdfast.Client, i int) error {
		rw := client.RWMutex(c.Names[i], &holdfast.RWMutexOptions{TTL: c.ttl()})
		lock, try, weight, way := rw.RLock, rw.TryRLock, int64(1), rand.N(7)
		switch {
		case way <= 1:
			lock, try, weight = rw.Lock, rw.TryLock, writer
		case way == 2:
			m := client.Mutex(c.Names[i], &holdfast.MutexOptions{TTL: c.ttl()})
			lock, try, weight = m.Lock, m.TryLock, writer
		case way == 3 && c.Foreign != nil:
			return c.Foreign(c.Names[i], func() {
				enter(i, writer)
				inside[i].Add(-writer)
			})
		}
		l, err := c.acquire(t.Context(), lock, try)
		if l == nil {
			return err
		}
		enter(i, weight)
		if last := written[i].Load(); l.Token() <= last {
			t.Errorf("token %d follows a writer's %d", l.Token(), last)
		} else if weight == writer {
			written[i].Store(l.Token())
		}
		if way == 0 {
			inside[i].Add(1 - writer)
			weight, err = 1, l.Downgrade(t.Context())
			c.work()
		}
		return errors.Join(err, c.leave(t.Context(), l, &inside[i], weight))
	})
}

// PermitHolders checks the limit and the tokens of semaphores, of whose permits the caller holds
// some throughout. All others must be free at the end.
func (c Contention) PermitHolders(t *testing.T, limit, held int, clients ...*holdfast.Client) {
	free, options := limit-held, &holdfast.SemaphoreOptions{TTL: c.ttl(), Wait: testutil.Timeout}
	inside, tokens := make([]atomic.Int64, len(c.Names)), make([]sync.Map, len(c.Names))
	c.takeTurns(t, clients, func(client *holdfast.Client, i int) error {
		s, n := client.Semaphore(c.Names[i], limit, options), 1+min(rand.N(free), rand.N(free)) // Most holds overlap.
		l, err := c.acquire(t.Context(),
			func(ctx context.Context) (*holdfast.Lease, error) { return s.Acquire(ctx, n) },
			func(ctx context.Context) (*holdfast.Lease, error) { return s.TryAcquire(ctx, n) })
		if l == nil {
			return err
		}
		if sum := inside[i].Add(int64(n)); sum > int64(free) {
			t.Errorf("%d of %d permits are held", sum, free)
		}
		if _, used := tokens[i].LoadOrStore(l.Token(), true); used {
			t.Errorf("token %d was granted twice", l.Token())
		}
		c.work()
		return c.leave(t.Context(), l, &inside[i], int64(n))
	})
	for _, name := range c.Names {
		l, err := clients[0].Semaphore(name, limit, options).Acquire(t.Context(), free)
		check(t, err)
		check(t, Unlock(l))
	}
}

func (c Contention) ttl() time.Duration { return cmp.Or(c.TTL, time.Hour) }

func (c Contention) work() { time.Sleep(rand.N(cmp.Or(c.Work, time.Millisecond))) }

func (c Contention) leave(ctx context.Context, l *holdfast.Lease, inside *atomic.Int64, weight int64) (err error) {
	if c.Extend {
		err = l.Extend(ctx, time.Duration(1+rand.N(3))*c.ttl())
	}
	inside.Add(-weight)
	return errors.Join(err, Unlock(l))
}

// takeTurns calls use with the index of a name.
func (c Contention) takeTurns(t *testing.T, clients []*holdfast.Client, use func(*holdfast.Client, int) error) {
	var wg sync.WaitGroup
	for _, client := range slices.Repeat(clients, 4) {
		wg.Go(func() {
			for round := range c.Rounds {
				if err := use(client, rand.N(len(c.Names))); err != nil {
					t.Error(err)
					return
				}
				if round%8 >= 4 {
					time.Sleep(rand.N(c.Rest + 1))
				}
			}
		})
	}
	wg.Wait()
}

// acquire returns neither a lease nor an error if it has given up on purpose.
func (c Contention) acquire(ctx context.Context, lock, try func(context.Context) (*holdfast.Lease, error)) (*holdfast.Lease, error) {
	var expected error
	limit, soon := cmp.Or(c.Wait, testutil.Timeout), rand.N(time.Millisecond<<rand.N(5))
	switch rand.N(8) {
	case 0:
		lock, expected = try, holdfast.ErrHeld
	case 1:
		limit, expected = soon, context.DeadlineExceeded
	case 2:
		expected = context.Canceled
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if expected == context.Canceled {
		defer time.AfterFunc(soon, cancel).Stop()
	}
	l, err := lock(ctx)
	if errors.Is(err, expected) {
		return l, nil
	}
	return l, err
}
