package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// newWaiterAs is like newWaiter, for a fair request of the given kind.
func (e *testEnv) newWaiterAs(kind driver.Kind, store *redisstore.Store, ttl time.Duration) *waiter {
	w := e.newWaiter(store, ttl)
	w.Kind, w.Fair = kind, true
	return w
}

// checkMixedUse lets several clients read, write, downgrade and cancel at once.
func checkMixedUse(t *testing.T, clients ...*holdfast.Client) {
	c := storetest.Contention{Names: []string{"k"}, Rounds: testutil.Rounds(t, 16, 300), TTL: 30 * time.Second, Rest: 40 * time.Millisecond, Wait: waitTimeout}
	c.ReadersAndWriters(t, clients...)
}

func TestReadersAndWritersExcludeEachOther(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		url := e.url(e.Addr())
		checkMixedUse(e.T, openURL(e.T, url), openURL(e.T, url), openURL(e.T, url))
		testutil.Eventually(e, "the canceled calls have left", func() bool { return e.pttl(e.key("k")) == -2 && e.pttl(e.queueKey("k")) == -2 })
		e.checkNoLockKeys()
	})
}

// Tickets poll behind a proxy, where scripts cannot count subscribers.
func TestReadWriteLocksThroughProxies(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"crossslot", "envoy"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			url := redistest.StartProxy(t, redistest.ProxyModes()[mode], 3).URL()
			e := newEnv(t, nil, redisstore.HashLayout)
			a, b := openURL(t, url), openURL(t, url)
			for i := range 4 {
				name := fmt.Sprint("k", i)
				first, second := e.rlock(a, name, longRWTTL), e.rlock(b, name, longRWTTL)
				e.noError(nil, first.Extend(t.Context(), time.Hour))
				done := async(func() error { return b.Do(waitContext(t), name, noop) })
				e.waitForTickets(a, name, 1)
				e.checkHeldAs("read")(a.RWMutex(name, nil).TryRLock(t.Context()))
				e.unlock(first)
				e.unlock(second)
				e.noError(nil, <-done)
			}
		})
	}
}

func TestReadWriteLocksRefused(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.StringLayout)
	if _, err := e.open().RWMutex("k", nil).RLock(t.Context()); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), "use layout=hash") {
		t.Errorf("RLock in the string layout: %v, want ErrInvalid with a remedy", err)
	}
	w := e.newWaiterAs(driver.Write, e.newStore(), time.Hour)
	if _, err := w.store.Try(t.Context(), w.Request); !errors.Is(err, driver.ErrRefused) {
		t.Errorf("Try in the string layout: %v, want ErrRefused", err)
	}
	e.layout = redisstore.HashLayout
	if _, err := e.newStore().Propose(t.Context(), driver.Proposal{Request: w.Request, Token: 1}); !errors.Is(err, driver.ErrRefused) {
		t.Errorf("Propose: %v, want ErrRefused", err)
	}
	e.checkNoLockKeys()
}

func TestReadWriteLockOnForeignKey(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	c := e.open()
	for name, command := range map[string]string{
		"list":   "RPUSH KEY a",
		"field":  "HSET KEY mode read",
		"fields": "HSET KEY mode read path /tmp",
		"mode":   "HSET KEY mode other " + redissonOwner + " 1",
	} {
		e.Do(commandArgs(command, e.key(name))...)
		e.Do("EXPIRE", e.key(name), 3600)
		e.checkUnchanged(name, func() {
			for _, lock := range []func(context.Context) (*holdfast.Lease, error){c.RWMutex(name, nil).RLock, c.RWMutex(name, nil).Lock} {
				if _, err := lock(waitContext(t)); !errors.Is(err, holdfast.ErrKind) {
					t.Errorf("%s: %v, want ErrKind", name, err)
				}
			}
		})
	}
}

// The fields of crashed readers must not pile up while others keep the hash.
func TestExpiredReadersAreRemoved(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		store := e.newStore()
		live := e.newWaiterAs(driver.Read, store, time.Hour)
		live.acquire()
		var last *waiter
		for range 3 {
			last = e.newWaiterAs(driver.Read, store, 200*time.Millisecond)
			last.acquire()
		}
		testutil.Eventually(e, "the readers have expired", func() bool { return e.pttl(e.timeoutKey("k", last.Owner)) == -2 })
		testutil.Eventually(e, "only the live reader remains", func() bool {
			e.noError(store.Release(e.Context(), e.newWaiterAs(driver.Read, store, time.Minute).acquire().Hold))
			return slices.Equal(e.rwFields("k"), []string{live.Owner})
		})
		if got := e.Do("ZRANGE", e.slotPrefix("k")+":hf:holds", 0, -1); fmt.Sprint(got) != "["+live.Owner+"]" {
			e.Errorf("the index has %v, want only the live reader", got)
		}
	})
}

// A waiting writer expects the lock to be free when the longest hold expires. That changes
// when this hold is released.
func TestWriterLearnsOfEarlierExpiry(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		store := e.newStore()
		long := e.newWaiterAs(driver.Read, store, 2*time.Hour).acquire()
		e.newWaiterAs(driver.Read, store, time.Hour).acquire()
		writer := e.newWaiterAs(driver.Write, store, time.Hour).enqueue()
		e.noError(store.Release(e.Context(), long.Hold))
		writer.wait()
		if writer.try(); writer.busy.Left > time.Hour+time.Second {
			e.Errorf("the lock has %v left, want an hour", writer.busy.Left)
		}
	})
}

// No release follows the death of a waiting writer, so the readers behind it must notice it.
func TestReadersPassDeadWriter(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		e.rlock(c, "k", longRWTTL)
		writer := e.newWaiterAs(driver.Write, store, time.Hour).enqueue()
		e.setTicket(0, ticketTTL, ticketTTL) // It must last until the readers have queued.
		var readers []<-chan error
		for range 3 {
			readers = append(readers, async(func() error {
				return c.RWMutex("k", &holdfast.RWMutexOptions{Wait: 25 * time.Second}).RDo(e.Context(), noop)
			}))
		}
		e.waitForTickets(c, "k", 4)
		writer.try() // The ticket gets its usual life back.
		e.noError(nil, store.Close(e.Context()))
		for _, done := range readers {
			e.noError(nil, <-done)
		}
	})
}

// While a slot moves, a script could miss a reader's record and take the reader for expired.
func TestReadWriteLockInMovingSlot(t *testing.T) {
	t.Parallel()
	ce := newClusterEnv(t, redistest.StartCluster(t, redistest.Spec{}))
	store := ce.newStore()
	reader, writer := ce.newWaiterAs(driver.Read, store, time.Hour), ce.newWaiterAs(driver.Write, store, time.Hour)
	hold := reader.acquire().Hold
	writer.try()
	renew := func() (err error) {
		store.Renew(t.Context(), []driver.Hold{hold}, func(_ int, _ driver.Validity, cause error) { err = cause })
		return err
	}
	checkRefused := func(stage string) {
		_, err := store.Try(t.Context(), writer.Request)
		for _, err := range []error{err, renew()} {
			if !errors.Is(err, driver.ErrTemporary) {
				t.Errorf("%s: got %v, want a temporary refusal", stage, err)
			}
		}
	}
	move := ce.cluster.StartMove(ce.key("k"), ce.otherMaster(ce.key("k")))
	checkRefused("started")
	move.MigrateKeys(ce.key("k"), ce.counterKey("k"), ce.queueKey("k"))
	checkRefused("split")
	move.MigrateKeys()
	move.Finish()
	testutil.Eventually(t, "the hold is renewed", func() bool { return renew() == nil })
	if released, err := store.Release(t.Context(), hold); err != nil || !released.Freed {
		t.Errorf("Release = %+v, %v", released, err)
	}
	writer.acquire()
}
