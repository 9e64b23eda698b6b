package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// updateLatch sends an update, whose count is 2, and returns its ID.
func (e *testEnv) updateLatch(store *redisstore.Store, name string, op driver.LatchOp) int64 {
	e.Helper()
	id := 1 + rand.Int64N(1<<53-1)
	e.noError(store.UpdateLatch(e.Context(), driver.LatchUpdate{Name: name, Op: op, ID: id, Count: 2}))
	return id
}

func (e *testEnv) checkLatch(store *redisstore.Store, want driver.Latch) {
	e.Helper()
	if got, err := store.Latch(e.Context(), want.Name); got.Count != want.Count || got.Round != want.Round || got.Opened != want.Opened || err != nil {
		e.Errorf("Latch = %+v, %v; want %+v", got, err, want)
	}
}

// checkAllExpire checks that each key of the test expires within the memory of updates, apart
// from the mark and the stamps of an opened latch.
func (e *testEnv) checkAllExpire() {
	e.Helper()
	for _, key := range e.Do("KEYS", e.prefix+"*").([]any) {
		limit := driver.LatchMemory
		switch {
		case strings.HasSuffix(key.(string), ":opened"):
			limit = driver.LatchRetention
		case strings.HasSuffix(key.(string), ":stamps"):
			limit = time.Hour
		}
		if ttl := e.pttl(key.(string)); !strings.HasSuffix(key.(string), "{hf:epoch}") && (ttl == -1 || ttl > limit.Milliseconds()) {
			e.Errorf("%s remains, with a PTTL of %d", key, ttl)
		}
	}
}

// A request may take longer than the server remembers an update, but then it is not applied.
func TestLatchWithLongTimeout(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		if set, err := e.open("timeout=10m").Latch("k", nil).Set(e.Context(), 2); !set || err != nil {
			e.Errorf("Set = %v, %v", set, err)
		}
	})
}

// TestOpenLatchLeavesNothing checks the cleanup after each way in which a latch opens.
func TestOpenLatchLeavesNothing(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		store := e.newStore()
		for _, open := range []func(){
			func() { e.updateLatch(store, "k", driver.CountDown); e.updateLatch(store, "k", driver.CountDown) },
			func() { e.updateLatch(store, "k", driver.ClearLatch) },
			func() { e.Do("DEL", e.key("k")); e.checkLatch(store, driver.Latch{Name: "k"}) },
			func() { e.Do("DEL", e.key("k")); e.noError(store.Latches(e.Context())) },
		} {
			e.updateLatch(store, "k", driver.SetLatch)
			open()
			e.checkAllExpire()
		}
	})
}

// TestRoundOfForeignLatch checks that a round cannot change while a latch that another library
// has set stays closed.
func TestRoundOfForeignLatch(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		store := e.newStore()
		round := e.updateLatch(store, "k", driver.SetLatch)
		e.Do("SET", e.key("k"), 5) // it has opened the latch and set it again
		e.updateLatch(store, "k", driver.SetLatch)
		e.checkLatch(store, driver.Latch{Name: "k", Count: 5, Round: round})
		if ttl := e.pttl(e.slotPrefix("k") + ":hf:round"); ttl != -1 {
			e.Errorf("the round has a PTTL of %d", ttl)
		}
		e.updateLatch(store, "k", driver.ClearLatch)
		if e.layout == redisstore.HashLayout {
			e.Do("SET", e.key("k"), 5)
			e.checkLatch(store, driver.Latch{Name: "k", Count: 5})
		}
	})
}

// TestLatchLeavesCountersAlone checks that a number is changed only if Holdfast or Redisson may
// have set it as a latch.
func TestLatchLeavesCountersAlone(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		check := func(c *holdfast.Client, command string) {
			e.Do(commandArgs(command, e.key("stock"))...)
			e.checkUnchanged("stock", func() {
				latch := c.Latch("stock", nil)
				_, setErr := latch.Set(e.Context(), 2)
				_, downErr := latch.CountDown(e.Context())
				for _, err := range []error{setErr, downErr, latch.Clear(e.Context())} {
					e.checkKindError(err, "not a latch")
				}
			})
		}
		c, alone := e.open(), e.open("peers=none")
		check(c, "SET KEY 7 EX 3600")
		if e.layout == redisstore.StringLayout {
			check(c, "SET KEY 7")
		}
		check(alone, "SET KEY 7")
		check(alone, "SET KEY 0")
	})
}

// TestNamesWithOneStem checks names that share their token counter and their queue.
func TestNamesWithOneStem(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	store, tagged := e.newStore(), "{"+e.key("k")+"}"
	round := e.updateLatch(store, "k", driver.SetLatch)
	e.updateLatch(store, tagged, driver.SetLatch)
	e.checkLatch(store, driver.Latch{Name: "k", Count: 2, Round: round})
	e.noError(store.Put(e.Context(), driver.Put{Name: "k", Version: 1, Data: []byte("x")}))
	if v, err := store.Get(e.Context(), tagged); v.Version != 0 || err != nil {
		t.Errorf("Get of %s = %+v, %v; want no value", tagged, v, err)
	}
}

func (e *testEnv) checkKindError(err error, text string) {
	e.Helper()
	if !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), text) {
		e.Errorf("got %v, want ErrKind with %q", err, text)
	}
}

// TestLatchAndOtherKinds checks that a latch and other keys refuse each other's names.
func TestLatchAndOtherKinds(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		c, store, ctx := e.open(), e.newStore(), waitContext(e)
		defer e.unlock(e.lock(c, "mutex", longTTL))
		permit, err := c.Semaphore("semaphore", 2, &holdfast.SemaphoreOptions{TTL: longTTL.TTL}).Acquire(ctx, 1)
		if err != nil {
			e.Fatal(err)
		}
		defer e.unlock(permit)
		e.Do("RPUSH", e.key("list"), 1)
		found := map[string]string{"mutex": "mutex", "semaphore": "semaphore", "list": "list", "set-nx": "mutex"}
		if e.layout == redisstore.StringLayout {
			e.putLock("set-nx", "1", longTTL.TTL)
		} else {
			e.putLock("set-nx", redissonOwner, longTTL.TTL)
		}
		for name, kind := range found {
			e.checkUnchanged(name, func() {
				_, err := c.Latch(name, nil).Count(ctx)
				e.checkKindError(err, "holds a "+kind+", not a latch")
				e.checkKindError(c.Latch(name, nil).Clear(ctx), "holds a "+kind+", not a latch")
			})
		}
		for _, name := range []string{"latch", "{latch}"} {
			e.updateLatch(store, name, driver.SetLatch)
			e.checkUnchanged(name, func() {
				_, err := c.Mutex(name, nil).Lock(ctx)
				e.checkKindError(err, "holds a latch")
				_, err = c.Semaphore(name, 2, nil).Acquire(ctx, 1)
				e.checkKindError(err, "holds a latch")
				if holds, err := store.Inspect(ctx, name); len(holds) > 0 || err != nil {
					e.Errorf("Inspect of a latch = %v, %v; want no holds", holds, err)
				}
			})
		}
	})
}

// TestLatchWithoutRedissonChannel checks that a waiter polls if its ACL is that of v0.1.0,
// and that the doctor names the missing rule.
func TestLatchWithoutRedissonChannel(t *testing.T) {
	if !redistest.AtLeast(6, 2) {
		t.Skip("not applicable: the server has no channel permissions")
	}
	e := newACLEnv(t)
	c := e.openAs(slices.DeleteFunc(hashProfile.permissions(t), func(r string) bool { return r == latchChannelRule }))
	latch := c.Latch("k", nil)
	e.noError(latch.Set(t.Context(), 1))
	e.Do("ACL", "LOG", "RESET")
	opened := async(func() error { return latch.Wait(waitContext(t)) })
	testutil.Eventually(t, "the subscription is denied", func() bool { return len(e.Do("ACL", "LOG").([]any)) > 0 })
	e.noError(latch.CountDown(t.Context()))
	e.noError(nil, <-opened)
	if findings, err := c.Diagnose(t.Context()); !strings.Contains(fmt.Sprint(findings), "lacks "+latchChannelRule) {
		t.Errorf("Diagnose = %v, %v; want the missing rule", findings, err)
	}
}

func TestUnreadLatchIsNotTakenForOtherData(t *testing.T) {
	t.Parallel()
	forEachFaultEnv(t, func(e *faultEnv) {
		e.updateLatch(e.store, "k", driver.SetLatch)
		round := e.slotPrefix("k") + ":hf:round"
		e.link.ClearHistory()
		e.link.HoldReplies(round)
		defer e.link.Resume()
		ctx, cancel := context.WithCancel(e.Context())
		defer cancel()
		inspect := async(func() error { _, err := e.store.Inspect(ctx, "k"); return err })
		e.link.WaitRequest(e, round)
		cancel()
		if err := testutil.Receive(e, "Inspect", inspect); !errors.Is(err, context.Canceled) {
			e.Errorf("Inspect: %v, want %v", err, context.Canceled)
		}
	})
}

// age lets time pass for the keys of the test.
func (e *testEnv) age(d time.Duration) {
	for _, key := range e.Do("KEYS", e.prefix+"*").([]any) {
		if ttl := e.pttl(key.(string)); ttl >= 0 {
			e.Do("PEXPIRE", key, ttl-d.Milliseconds())
		}
	}
}

func TestLatchStaysOpenFor90Days(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		const day = 24 * time.Hour
		latch, ctx := e.open("peers=none").Latch("k", nil), waitContext(e)
		e.noError(latch.Set(ctx, 1))
		e.noError(latch.CountDown(ctx))
		for _, d := range []time.Duration{day, 88 * day} {
			e.age(d)
			e.noError(nil, latch.Wait(ctx))
		}
		e.age(day)
		if err := latch.Wait(ctx); !errors.Is(err, holdfast.ErrNotHeld) {
			e.Errorf("Wait after 90 days = %v, want ErrNotHeld", err)
		}
		e.noError(latch.Set(ctx, 0))
		e.noError(nil, latch.Wait(ctx))
	})
}

// Redisson deletes a latch when it opens, so it looks like one that was never set.
func TestLatchThatRedissonHasOpenedIsOpenUnlessPeersAreNone(t *testing.T) {
	t.Parallel()
	for _, steps := range []string{"Redisson sets, Redisson opens", "set, Redisson opens"} {
		e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
		(&latchStory{testEnv: e, store: e.newStore()}).play(steps)
		for param, want := range map[string]error{"peers=any": nil, "peers=none": holdfast.ErrNotHeld} {
			latch := e.open(param).Latch("k", nil)
			left, downErr := latch.CountDown(t.Context())
			if err := latch.Wait(waitContext(t)); !errors.Is(err, want) || !errors.Is(downErr, want) || left != -1 {
				t.Errorf("%s, %s: Wait = %v and CountDown = %d, %v; want %v", steps, param, err, left, downErr, want)
			}
		}
	}
}
