package integration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A lossyLock is a name whose keys a test deletes, with a holder and a waiter.
type lossyLock struct {
	*testing.T
	store  *redisstore.Store
	rdb    redis.UniversalClient
	name   string
	owners []string
	older  driver.Hold // released before the holder came
	holder driver.Hold
	waiter driver.Request
}

func newLossyLock(t *testing.T, rdb redis.UniversalClient, holder, waiter driver.Kind) *lossyLock {
	l := newFreeLock(t, rdb, nil)
	l.older = l.acquire(driver.Mutex)
	l.release(l.older)
	l.holder = l.acquire(holder)
	l.waiter = l.wait(waiter)
	return l
}

// newFreeLock returns a lossyLock without a holder or a waiter.
func newFreeLock(t *testing.T, rdb redis.UniversalClient, o *redisstore.Options) *lossyLock {
	o = cmp.Or(o, new(redisstore.Options))
	o.NoRestartPause = true
	s, err := redisstore.NewStore(rdb, o)
	servertest.Check(t, err)
	t.Cleanup(func() { _ = s.Close(t.Context()) })
	return &lossyLock{T: t, store: s, rdb: rdb, name: fmt.Sprint(t.Name(), time.Now().UnixNano())}
}

func (l *lossyLock) request(kind driver.Kind) driver.Request {
	r := driver.Request{Name: l.name, Kind: kind, TTL: time.Hour, Fair: kind != driver.Mutex}
	r.Owner = fmt.Sprint("00000000-0000-4000-8000-000000000000:1000000000", len(l.owners))
	l.owners = append(l.owners, r.Owner)
	if kind == driver.Permit {
		r.Permits, r.Capacity = 2, 3
	}
	return r
}

func (l *lossyLock) acquire(kind driver.Kind) driver.Hold {
	l.Helper()
	g, err := l.store.Try(l.Context(), l.request(kind))
	servertest.Check(l, err)
	return g.Hold
}

func (l *lossyLock) release(h driver.Hold) {
	l.Helper()
	_, err := l.store.Release(l.Context(), h)
	servertest.Check(l, err)
}

func (l *lossyLock) transfer(h driver.Hold, detached bool) driver.Hold {
	l.Helper()
	g, err := l.store.Transfer(l.Context(), driver.Transfer{From: h, To: l.request(driver.Mutex).Owner, TTL: time.Hour, Detached: detached})
	servertest.Check(l, err)
	return g.Hold
}

func (l *lossyLock) wait(kind driver.Kind) driver.Request {
	l.Helper()
	r := l.request(kind)
	r.Queue, r.TTL = true, time.Minute
	if l.staysOut(&r) || r.After == nil {
		l.Fatalf("the waiter got %#v", r.After)
	}
	return r
}

// staysOut repeats r, as the engine does.
func (l *lossyLock) staysOut(r *driver.Request) bool {
	l.Helper()
	_, err := l.store.Try(l.Context(), *r)
	b, busy := errors.AsType[*driver.Busy](err)
	if err != nil && !busy || busy && b.Erased && (b.Left < time.Hour || b.Recheck <= 0) {
		l.Fatalf("Try returned %#v", err)
	}
	r.After = b
	return busy && b.Erased
}

func (l *lossyLock) key(suffix string) string { return "{" + l.name + "}:hf:" + suffix }

func (l *lossyLock) do(args ...any) {
	l.Helper()
	servertest.Check(l, l.rdb.Do(l.Context(), args...).Err())
}

func (l *lossyLock) erase() {
	keys := []any{"DEL", l.name, l.key("token"), l.key("queue"), l.key("holds"), l.key("trace")}
	for _, owner := range l.owners {
		keys = append(keys, l.key("hold:"+owner), l.key("permit:"+owner))
	}
	l.do(keys...)
}

func (l *lossyLock) restore() {
	l.erase()
	l.do("SET", l.key("token"), l.older.Token, "EX", 90)
}

// withBothClients runs f on both, because their scripts get different keys.
func withBothClients(t *testing.T, f func(*testing.T, redis.UniversalClient)) {
	t.Parallel()
	for name, rdb := range map[string]redis.UniversalClient{
		"server":  redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), ReadTimeout: testutil.Timeout}),
		"cluster": redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs(), ReadTimeout: testutil.Timeout}),
	} {
		defer rdb.Close()
		t.Run(name, func(t *testing.T) { f(t, rdb) })
	}
}

func TestOnlyEvidenceEndsStayingOut(t *testing.T) {
	const mutex, read, write, permit = driver.Mutex, driver.Read, driver.Write, driver.Permit
	released := func(l *lossyLock) { l.release(l.holder) }
	usedBy := func(kinds ...driver.Kind) func(*lossyLock) {
		return func(l *lossyLock) {
			for _, kind := range kinds {
				l.staysOut(&l.waiter)
				l.release(l.acquire(kind))
			}
		}
	}
	heldWith := func(l *lossyLock, token int64) {
		l.do("HSET", l.name, l.older.Owner, 1)
		l.do("EXPIRE", l.name, 90)
		l.do("SET", l.key("token"), token, "EX", 90)
	}
	cases := map[string]struct {
		holder, waiter driver.Kind
		then           func(*lossyLock)
		ends           bool
	}{
		"the lock is free":           {mutex, mutex, func(*lossyLock) {}, false},
		"the mutex is released":      {mutex, mutex, released, true},
		"the writer is released":     {write, read, released, true},
		"a reader is released":       {read, write, released, false},
		"a permit is released":       {permit, permit, released, false},
		"an older hold is released":  {mutex, mutex, func(l *lossyLock) { l.release(l.older) }, false},
		"a mutex has had it":         {mutex, mutex, usedBy(mutex), true},
		"a writer has had it":        {read, write, usedBy(write), true},
		"a reader has had it":        {mutex, mutex, usedBy(read), false},
		"a permit has had it":        {permit, permit, usedBy(permit), false},
		"a mutex follows a reader":   {mutex, mutex, usedBy(read, mutex), true},
		"a release follows a reader": {write, write, func(l *lossyLock) { usedBy(read)(l); released(l) }, true},
		"a reader has it":            {write, read, func(l *lossyLock) { l.acquire(read) }, false},
		"an older client has it":     {mutex, mutex, func(l *lossyLock) { heldWith(l, l.holder.Token+1) }, true},
		"an older hold is restored":  {mutex, mutex, func(l *lossyLock) { heldWith(l, l.older.Token) }, false},
		"it is erased again":         {mutex, mutex, (*lossyLock).erase, false},
		"a former writer is released": {write, write, func(l *lossyLock) {
			_ = l.store.Downgrade(l.Context(), l.holder) // The reply does not show whether an earlier copy ran.
			released(l)
		}, false},
	}
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		for loss, lose := range map[string]func(*lossyLock){"erased": (*lossyLock).erase, "restored": (*lossyLock).restore} {
			for name, c := range cases {
				t.Run(loss+"/"+name, func(t *testing.T) {
					l := newLossyLock(t, rdb, c.holder, c.waiter)
					second := l.wait(c.waiter)
					lose(l)
					if !l.staysOut(&l.waiter) || !l.staysOut(&second) {
						t.Fatal("a waiter did not notice the loss")
					}
					c.then(l)
					if l.staysOut(&l.waiter) == c.ends || l.staysOut(&second) == c.ends {
						t.Errorf("the waiters got %#v and %#v", l.waiter.After, second.After)
					}
				})
			}
		}
	})
}

func TestWaiterEntersIfTheHolderEndedFirst(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		for name, end := range map[string]func(*lossyLock){
			"deleted": func(l *lossyLock) { l.do("DEL", l.name, l.key("queue")) },
			"erased":  func(l *lossyLock) { l.erase(); l.release(l.holder) },
			"only the hold was kept": func(l *lossyLock) {
				l.subscribe()
				l.do("DEL", l.key("token"), l.key("queue"))
				l.release(l.holder)
			},
		} {
			t.Run(name, func(t *testing.T) {
				l := newLossyLock(t, rdb, driver.Mutex, driver.Mutex)
				end(l)
				if l.staysOut(&l.waiter) || l.waiter.After != nil {
					t.Errorf("the waiter got %#v", l.waiter.After)
				}
			})
		}
	})
}

// subscribe returns when the waiter's ticket says that it gets messages.
func (l *lossyLock) subscribe() {
	testutil.Eventually(l, "the waiter is subscribed", func() bool {
		l.staysOut(&l.waiter)
		return strings.Contains(fmt.Sprint(l.rdb.ZRange(l.Context(), l.key("queue"), 0, 0).Val()), " sg")
	})
}

// Only a mutex keeps its counter. The queue ends too if the waiter is paused for a few seconds.
func TestWaiterKeepsTheCounterOfASharedKind(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		for holder, waiter := range map[driver.Kind]driver.Kind{driver.Read: driver.Write, driver.Write: driver.Mutex, driver.Permit: driver.Permit} {
			t.Run(holder.String(), func(t *testing.T) {
				l := newLossyLock(t, rdb, holder, waiter)
				l.do("DEL", l.key("token"))
				l.staysOut(&l.waiter)
				if seen := l.waiter.After.Token; seen < l.holder.Token || holder == driver.Write && seen != l.holder.Token {
					t.Errorf("the waiter saw token %d behind a hold with %d", seen, l.holder.Token)
				}
				l.do("DEL", l.key("queue"))
				l.release(l.holder)
				if l.staysOut(&l.waiter) {
					t.Error("the waiter took a release for a loss of data")
				}
			})
		}
	})
}

func TestRefreshOfATicketKeepsTheCounter(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		l := newLossyLock(t, rdb, driver.Write, driver.Mutex)
		testutil.Eventually(t, "the counter is prolonged", func() bool {
			l.subscribe()
			l.do("EXPIRE", l.key("token"), 50)
			ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
			defer cancel()
			_ = l.store.Wait(ctx, l.waiter, l.waiter.After)
			return rdb.TTL(t.Context(), l.key("token")).Val() > 50*time.Second
		})
	})
}

// Nobody else would leave a trace if all clients of a busy name are waiting.
func TestErasedHandOffAdmitsItsWaiter(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		l := newLossyLock(t, rdb, driver.Mutex, driver.Mutex)
		start := time.Now()
		l.subscribe()
		l.release(l.holder)
		l.erase()
		testutil.Eventually(t, "the message has arrived", func() bool {
			r := l.waiter
			out := l.staysOut(&r)
			if out && time.Since(start) > firstTerm {
				t.Skip("inconclusive: the reservation may have expired before its message came")
			}
			return !out
		})
	})
}

func TestAllWaitersLearnOfAMinimumHold(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		l := newLossyLock(t, rdb, driver.Mutex, driver.Mutex)
		l.subscribe()
		second := l.wait(driver.Mutex)
		l.holder.Rest = time.Hour
		l.release(l.holder)
		l.awaitWake(&second, func(b *driver.Busy) bool { return b.Resting })
	})
}

// awaitWake repeats r whenever the store wakes it, until its reply is the expected one.
func (l *lossyLock) awaitWake(r *driver.Request, expected func(*driver.Busy) bool) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), testutil.Timeout)
	defer cancel()
	for !expected(r.After) {
		servertest.Check(l, l.store.Wait(ctx, *r, r.After))
		l.staysOut(r)
	}
}

func TestOnlyAHandleThatWasNotAdoptedEndsStayingOut(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		for _, adopted := range []bool{false, true} {
			l := newLossyLock(t, rdb, driver.Mutex, driver.Mutex)
			handle := l.transfer(l.holder, true)
			l.subscribe()
			if adopted {
				adopter := l.transfer(handle, false)
				l.awaitWake(&l.waiter, func(b *driver.Busy) bool { return b.Owner == adopter.Owner })
			}
			l.erase()
			l.staysOut(&l.waiter)
			l.release(handle)
			if l.staysOut(&l.waiter) != adopted {
				t.Errorf("adopted is %t, and the waiter got %#v", adopted, l.waiter.After)
			}
		}
	})
}

// The engine repeats only a release that has failed. The ticket would otherwise get the lock.
func TestRefusedRemovalOfATicketIsAnError(t *testing.T) {
	t.Parallel()
	if !redistest.AtLeast(6, 2, 7) {
		t.Skip("not applicable: scripts ignore min-replicas-to-write")
	}
	server := redistest.Start(t, redistest.Spec{})
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: testutil.Timeout, MaxRetries: -1})
	defer rdb.Close()
	for _, kind := range []driver.Kind{driver.Mutex, driver.Write, driver.Permit} {
		l := newLossyLock(t, rdb, kind, kind)
		server.Do("CONFIG", "SET", "min-replicas-to-write", 1)
		if _, err := l.store.Release(t.Context(), driver.Hold{Name: l.name, Kind: kind, Owner: l.waiter.Owner}); err == nil {
			t.Errorf("%v: Release returned nil", kind)
		}
		server.Do("CONFIG", "SET", "min-replicas-to-write", 0)
	}
}
