package integration

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// These tests take a moment each. Package losses has those with real faults, and with the pause.

// forEachKind runs f with a lock of each kind that the layout has, and a call that this lock keeps out.
func (e *testEnv) forEachKind(f func(name string, l *holdfast.Lease, try func() error)) {
	holder := e.open()
	check := func(l *holdfast.Lease, err error) {
		e.Helper()
		if err != nil {
			e.Fatal(err)
		}
		f(l.Name(), l, func() error {
			rival := e.open() // One that has been kept out would not ask again at once.
			if l.Permits() > 0 {
				return rival.Semaphore(l.Name(), 3, nil).TryDo(e.Context(), 2, noop)
			}
			return rival.Mutex(l.Name(), nil).TryDo(e.Context(), noop)
		})
	}
	check(holder.Mutex("mutex", longTTL).Lock(e.Context()))
	check(holder.Semaphore("permits", 3, &holdfast.SemaphoreOptions{TTL: longTTL.TTL}).Acquire(e.Context(), 2))
	if e.layout == redisstore.HashLayout {
		check(holder.RWMutex("reader", &holdfast.RWMutexOptions{TTL: longTTL.TTL}).RLock(e.Context()))
		check(holder.RWMutex("writer", &holdfast.RWMutexOptions{TTL: longTTL.TTL}).Lock(e.Context()))
	}
}

// checkClosedUntilUnlock checks that try is kept out until the lost lease l is unlocked.
func (e *testEnv) checkClosedUntilUnlock(l *holdfast.Lease, try func() error) {
	e.Helper()
	if err := try(); !errors.Is(err, holdfast.ErrHeld) {
		e.Errorf("%s: the rival got %v, want ErrHeld", l.Name(), err)
	}
	if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
		e.Errorf("%s: Unlock: %v, want ErrLost", l.Name(), err)
	}
	if err := try(); err != nil { // The holder's process may exit now.
		e.Errorf("%s: after Unlock, the rival got %v", l.Name(), err)
	}
}

func TestStandInKeepsAFlushedLock(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		e.forEachKind(func(name string, l *holdfast.Lease, try func() error) {
			e.Do("FLUSHALL")
			if err := l.Extend(e.Context(), time.Hour); !errors.Is(err, holdfast.ErrLost) {
				e.Errorf("%s: Extend: %v, want ErrLost", name, err)
			}
			testutil.Eventually(e, name+" has a stand-in", func() bool { return e.pttl(e.key(name)) > 0 })
			e.checkClosedUntilUnlock(l, try)
		})
	})
}

func TestLateStandInDoesNotOutlastUnlock(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{})
	l := e.acquire("k", time.Hour)
	request := "^" + e.owner("k")
	e.link.HoldRequests(request)
	e.Do("FLUSHALL")
	_ = l.Extend(t.Context(), time.Hour) // finds the loss
	e.link.WaitRequest(t, request)
	_ = l.Unlock()
	testutil.Eventually(t, "the lost hold is released", func() bool { return len(e.link.Requests(e.releaseSHA)) > 0 })
	e.link.Resume()
	e.closeClient()
	testutil.Eventually(t, "the server has read all requests", func() bool { return e.link.Connections() == 0 })
	if e.isHeld("k") {
		t.Error("the stand-in still holds the lock")
	}
}

// Its stand-in would outlast the release by its handle.
func TestLockThatIsBeingDetachedGetsNoStandIn(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{})
	_, err := e.acquire("loads the script", time.Hour).Detach(t.Context())
	e.must(err)
	l, other := e.acquire("k", time.Hour), e.acquire("other", time.Hour)
	owner, transfer := e.owner("k"), "\r\n3600000\r\n$0\r\n"
	e.link.HoldReplies(transfer)
	detached := async(func() error {
		_, err := l.Detach(t.Context())
		return err
	})
	testutil.Eventually(t, "the lock has its new owner", func() bool { return e.owner("k") != owner })
	e.Do("DEL", e.key("other"), e.prefix+"{hf:epoch}:life") // as if restored from a snapshot
	_ = other.Extend(t.Context(), 2*time.Hour)              // finds the loss
	testutil.Eventually(t, "the other lock has a stand-in", func() bool { return e.isHeld("other") })
	e.link.Resume()
	e.must(testutil.Receive(t, "Detach", detached))
	_ = other.Unlock()
	e.closeClient()
	if requests := e.link.Requests("^" + owner); len(requests) > 0 {
		t.Errorf("the client asked for a stand-in: %q", requests)
	}
}

// A master that has just been promoted has no replicas.
func TestStandInWaitsForNoReplica(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Replicas: 1})
	e := newEnv(t, g.Servers[0], redisstore.HashLayout)
	link := redistest.NewLink(t, e.Addr())
	l := e.lock(openURL(t, e.url(link.Addr(), "replicas=1")), "k", longTTL)
	e.Do("FLUSHALL")
	_ = l.Extend(t.Context(), 2*time.Hour) // finds the loss
	link.ClearHistory()
	testutil.Eventually(t, "the lock has a stand-in", func() bool { return e.pttl(e.key("k")) > 0 })
	_ = l.Unlock()
	testutil.Eventually(t, "the lock is free", func() bool { return e.pttl(e.key("k")) == -2 })
	if waits := link.Requests("\r\nwait\r\n$1\r\n1\r\n"); len(waits) > 0 {
		t.Errorf("the client sent %q", waits)
	}
}

func TestHoldFromBeforeTheServerCouldEvictGetsAShadow(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		c := e.open()
		l := e.lock(c, "k", nil)
		e.Do("CONFIG", "SET", "maxmemory-policy", "volatile-lru")
		e.Do("CONFIG", "SET", "maxmemory", "100mb")
		e.noError(nil, c.Ping(e.Context())) // a handshake
		e.noError(nil, l.Extend(e.Context(), time.Hour))
		if keys := e.Do("KEYS", "*shadow*").([]any); len(keys) != 2 {
			e.Errorf("the keys are %v, want a shadow and the index", keys)
		}
		e.unlock(l)
		if keys := e.Do("KEYS", "*shadow*").([]any); len(keys) != 0 {
			e.Errorf("shadows outlast their holds: %v", keys)
		}
	})
}

// Without INFO, nothing tells a deleted key from an evicted one.
func TestShadowKeepsAMissingLockClosed(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		e.Do("ACL", "SETUSER", "default", "-info")
		e.forEachKind(func(name string, l *holdfast.Lease, try func() error) {
			e.Do("DEL", e.key(name))
			e.checkClosedUntilUnlock(l, try)
		})
		if keys := e.Do("KEYS", "*shadow*").([]any); len(keys) > 0 {
			e.Errorf("shadows outlast their holds: %v", keys)
		}
	})
}

func TestEvictedLockStaysClosedThroughAFlush(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		e.Do("ACL", "SETUSER", "default", "-info")
		e.forEachKind(func(name string, l *holdfast.Lease, try func() error) {
			e.Do("DEL", e.key(name))
			_ = l.Extend(e.Context(), time.Hour) // finds the loss
			time.Sleep(20 * time.Millisecond)    // for the client to find that the server has not changed
			e.Do("FLUSHALL")
			testutil.Eventually(e, name+" has a stand-in", func() bool { return e.pttl(e.key(name)) > 0 })
			e.checkClosedUntilUnlock(l, try)
		})
	})
}

// A client of v0.9.0 that releases a detached lock leaves its shadow behind.
func TestLockIsFreeIfTheServerHasEvictedNothing(t *testing.T) {
	spec := redistest.Spec{Args: strings.Fields("--maxmemory 100mb --maxmemory-policy volatile-lru")}
	onNewServer(t, spec, func(e *testEnv) {
		e.forEachKind(func(name string, _ *holdfast.Lease, try func() error) {
			if e.pttl(e.slotPrefix(name)+":hf:shadow") != -1 {
				e.Errorf("%s has no shadow", name)
			}
			e.Do("DEL", e.key(name))
			e.noError(nil, try())
		})
	})
}

func TestRecordOfARunOutlastsItsKey(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	e.Do("ACL", "SETUSER", "default", "-info")
	runs := 0
	for range 2 {
		e.noError(e.open().Once("job", time.Hour, nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error {
			runs++
			return nil
		}))
		e.Do("DEL", e.slotPrefix("job")+":hf:value")
	}
	if runs != 1 {
		t.Errorf("the job ran %d times, want once", runs)
	}
}
