package integration

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A waiter in these tests sends only the requests that the test makes for it. It therefore misses a
// new holder, as a real one does between two refreshes.

// eachExclusiveKind runs f on a free lock for a writer, and for a mutex in each layout.
func eachExclusiveKind(t *testing.T, f func(*lossyLock, driver.Kind)) {
	t.Parallel()
	tests := map[string]func(*testing.T){}
	for name, c := range map[string]struct {
		layout redisstore.Layout
		kind   driver.Kind
	}{
		"hash":   {redisstore.HashLayout, driver.Mutex},
		"string": {redisstore.StringLayout, driver.Mutex},
		"writer": {redisstore.HashLayout, driver.Write},
	} {
		tests[name] = func(t *testing.T) {
			rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), ReadTimeout: testutil.Timeout})
			t.Cleanup(func() { _ = rdb.Close() })
			f(newFreeLock(t, rdb, &redisstore.Options{Layout: c.layout, Peers: redisstore.NoPeers}), c.kind)
		}
	}
	concurrently(t, tests)
}

// succeed gives the free lock to a new holder, without a message to the waiter.
func (l *lossyLock) succeed(kind driver.Kind) driver.Hold {
	l.Helper()
	l.do("DEL", l.key("queue"))
	r := l.request(kind)
	r.Block = 10
	g, err := l.store.Try(l.Context(), r)
	servertest.Check(l, err)
	return g.Hold
}

// checkOnlySuccessorAdmits erases the lock, and then calls late, which ends the earlier hold.
func (l *lossyLock) checkOnlySuccessorAdmits(late func(), successor driver.Hold) {
	l.Helper()
	l.erase()
	if late(); !l.staysOut(&l.waiter) {
		l.Fatal("the earlier release has admitted a waiter that had not noticed the loss")
	}
	if !l.staysOut(&l.waiter) {
		l.Fatal("the earlier release has ended staying out")
	}
	if l.release(successor); l.staysOut(&l.waiter) {
		l.Error("the release of the erased hold has not admitted the waiter")
	}
}

func TestExpiredHoldIsNoEvidence(t *testing.T) {
	eachExclusiveKind(t, func(l *lossyLock, kind driver.Kind) {
		older := l.acquire(kind)
		l.waiter = l.wait(kind)
		l.do("DEL", l.key("queue"))
		l.release(older)
		brief := l.request(kind)
		brief.TTL = 20 * time.Millisecond
		g, err := l.store.Try(l.Context(), brief)
		servertest.Check(l, err)
		testutil.Eventually(l, "the hold has expired", func() bool { return l.rdb.Exists(l.Context(), l.name).Val() == 0 })
		l.checkOnlySuccessorAdmits(func() { l.release(g.Hold) }, l.succeed(kind))
	})
}

// The holder cannot tell whether its hold has expired, but the waiter can.
func TestOverdueReleaseOfTheErasedHoldEndsStayingOut(t *testing.T) {
	eachExclusiveKind(t, func(l *lossyLock, kind driver.Kind) {
		l.holder = l.acquire(kind)
		l.holder.Proof = nil // Its expiry is now unknown.
		l.waiter = l.wait(kind)
		l.erase()
		for _, request := range []string{"first request", "recheck"} {
			if !l.staysOut(&l.waiter) {
				l.Fatalf("the waiter's %s was admitted", request)
			}
		}
		if l.release(l.holder); l.staysOut(&l.waiter) {
			l.Error("the waiter still stays out")
		}
	})
}

func TestRepeatedReleaseIsNoEvidence(t *testing.T) {
	eachExclusiveKind(t, func(l *lossyLock, kind driver.Kind) {
		l.holder = l.acquire(kind)
		l.waiter = l.wait(kind)
		l.release(l.holder)
		l.checkOnlySuccessorAdmits(func() { l.release(l.holder) }, l.succeed(kind))
	})
}

// The waiter has seen the free lock, which still had the token of the removed hold.
func TestRemovedHoldIsNoEvidence(t *testing.T) {
	eachExclusiveKind(t, func(l *lossyLock, kind driver.Kind) {
		l.holder = l.acquire(kind)
		l.waiter = l.wait(kind)
		first := fmt.Sprint(time.Now().Add(55*time.Second).UnixMilli(), " 5000 1 0 first p-- 0 0")
		l.do("ZADD", l.key("queue"), -2, first, -1, "first")
		servertest.Check(l, l.store.Break(l.Context(), l.name, l.holder.Owner, l.holder.Token, true))
		if l.staysOut(&l.waiter); l.waiter.After == nil || !l.waiter.After.Reserved {
			l.Fatalf("the waiter got %#v", l.waiter.After)
		}
		l.checkOnlySuccessorAdmits(func() { l.release(l.holder) }, l.succeed(kind))
	})
}

// A client of v0.5.0 leaves a trace for any hold that it does not find.
func TestRefreshShowsTheSuccessor(t *testing.T) {
	eachExclusiveKind(t, func(l *lossyLock, kind driver.Kind) {
		l.holder = l.acquire(kind)
		l.waiter = l.wait(driver.Mutex)
		var successor driver.Hold
		testutil.Eventually(l, "a refresh has followed the new holder", func() bool {
			l.subscribe()
			successor = l.replaceHolder(kind)
			return l.awaitRefresh()
		})
		successor.Proof = nil // The waiter must know its owner too.
		l.checkOnlySuccessorAdmits(func() { l.do("SET", l.key("trace"), successor.Token-1, "EX", 90) }, successor)
	})
}

// replaceHolder gives the lock to a new holder, and keeps the queue.
func (l *lossyLock) replaceHolder(kind driver.Kind) driver.Hold {
	l.do("RENAME", l.key("queue"), l.key("aside"))
	l.do("DEL", l.name)
	defer l.do("RENAME", l.key("aside"), l.key("queue"))
	return l.succeed(kind)
}

// awaitRefresh waits until the waiter has had the reply to a refresh. It fails if the waiter is woken.
func (l *lossyLock) awaitRefresh() bool {
	ctx, woken := context.WithCancel(l.Context())
	defer woken()
	defer l.store.Watch(l.waiter, l.waiter.After, woken)()
	texts := map[string]bool{}
	testutil.Eventually(l, "a second refresh is sent", func() bool {
		texts[fmt.Sprint(l.rdb.ZRange(l.Context(), l.key("queue"), 0, 0).Val())] = true
		return len(texts) > 2 || ctx.Err() != nil
	})
	return len(texts) > 2
}

// The reaper or go-redis repeats the release. Its first copy may have passed the lock on.
func TestReleaseAfterALostReplyLeavesNoTrace(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(t *testing.T, cfg faultConfig) {
		e := newFaultEnv(t, cfg)
		l := e.acquire("k", time.Hour)
		e.link.HoldReplies(e.releaseSHA)
		unlock := async(l.Unlock)
		e.link.WaitReply(t, e.releaseSHA)
		e.Do("FLUSHALL")
		e.link.Reset()
		e.link.Resume()
		_ = testutil.Receive(e, "Unlock", unlock) // Its outcome is unknown.
		e.closeClient()
		if e.hasTrace("k") {
			t.Error("the release has left a trace")
		}
	})
}

// That is what becomes of a release while the server restarts.
func TestReleaseThatWasNotSentLeavesATraceLater(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{})
	l := e.acquire("k", time.Hour)
	e.link.Refuse()
	e.link.Reset()
	testutil.Eventually(e, "no connection is left", func() bool { return errors.Is(e.client.Ping(t.Context()), holdfast.ErrUnavailable) })
	e.Do("FLUSHALL")
	if err := l.Unlock(); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Fatalf("Unlock returned %v, want ErrUnavailable", err)
	}
	e.link.Accept()
	testutil.Eventually(e, "the trace has the token", func() bool {
		return e.Do("GET", e.slotPrefix("k")+":hf:trace") == fmt.Sprint(l.Token())
	})
}

// hasTrace reports whether any release has left a trace, whichever waiters it admits.
func (e *testEnv) hasTrace(name string) bool { return e.pttl(e.slotPrefix(name)+":hf:trace") != -2 }

// Any process that has the handle may release it again, so the first release must tell all waiters.
func TestReleaseOfAHandleWakesAllWaiters(t *testing.T) {
	withBothClients(t, func(t *testing.T, rdb redis.UniversalClient) {
		l := newLossyLock(t, rdb, driver.Mutex, driver.Mutex)
		handle := l.transfer(l.holder, true)
		l.subscribe()
		released, err := l.store.Release(t.Context(), handle)
		// The number of waiters is unknown if only the first one was notified.
		if err != nil || !released.Freed || released.Waiters < 0 {
			t.Errorf("Release returned %+v, %v", released, err)
		}
	})
}

// This protects the waiters that have missed the removal.
func TestHolderThatLearnedOfItsRemovalLeavesNoTrace(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		c, operator := e.open(), e.newStore()
		l := e.lockAndSubscribe(c, "k")
		e.revoke(operator, e.inspect(operator, "k"), true)
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
		e.Do("DEL", e.counterKey("k"))
		_ = l.Unlock() // The hold is gone.
		servertest.Check(e, c.Close(e.Context()))
		if e.hasTrace("k") {
			e.Error("the release has left a trace")
		}
	})
}
