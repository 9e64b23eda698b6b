package integration

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// recordOfNewHold calls acquire, and also returns the key of the record that it adds.
func (e *testEnv) recordOfNewHold(acquire func() (*holdfast.Lease, error)) (*holdfast.Lease, any) {
	e.Helper()
	records := func() []any { return append(e.keysLike("*:hf:permit:*"), e.keysLike("*:hf:hold:*")...) }
	before := records()
	l, err := acquire()
	e.noError(nil, err)
	for _, key := range records() {
		if !slices.Contains(before, key) {
			return l, key
		}
	}
	e.Fatal("the hold has no record")
	return nil, nil
}

func TestReleaseFreesPermitsWhoseRecordIsEvicted(t *testing.T) {
	onNewServer(t, evicting("volatile-lru"), func(e *testEnv) {
		for _, permits := range []int{1, 2} { // as many as the other hold has, or not
			name, options := fmt.Sprint("k", permits), &holdfast.SemaphoreOptions{TTL: time.Hour}
			s := e.open().Semaphore(name, 1+permits, options)
			l, record := e.recordOfNewHold(func() (*holdfast.Lease, error) { return s.Acquire(e.Context(), permits) })
			e.noError(e.open().Semaphore(name, 1+permits, &holdfast.SemaphoreOptions{TTL: 2 * time.Hour}).Acquire(e.Context(), 1))
			e.evict(record)
			e.checkClosedUntilUnlock(l, func() error { return e.open().Semaphore(name, 1+permits, options).TryDo(e.Context(), permits, noop) })
		}
	})
}

func TestWaiterGetsPermitsWhoseRecordIsEvicted(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	options := &holdfast.SemaphoreOptions{TTL: time.Hour}
	s := e.open().Semaphore("k", 2, options)
	l, record := e.recordOfNewHold(func() (*holdfast.Lease, error) { return s.Acquire(t.Context(), 1) })
	e.noError(s.Acquire(t.Context(), 1))
	waiter := e.open().Semaphore("k", 2, options)
	done := async(func() error { return waiter.Do(t.Context(), 1, noop) })
	testutil.Eventually(t, "the waiter has a ticket", func() bool { return len(e.keysLike("*:hf:queue")) > 0 })
	e.evict(record)
	_ = l.Unlock() // reports the loss
	e.noError(nil, testutil.Receive(t, "the waiter's result", done))
}

func TestHoldWhoseRecordIsEvictedCanBeRevoked(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	c, operator := e.open(), e.open()
	for name, acquire := range map[string]func(name string) (*holdfast.Lease, error){
		"permit": func(name string) (*holdfast.Lease, error) {
			return c.Semaphore(name, 3, &holdfast.SemaphoreOptions{TTL: time.Hour}).Acquire(t.Context(), 2)
		},
		"reader": func(name string) (*holdfast.Lease, error) {
			return c.RWMutex(name, &holdfast.RWMutexOptions{TTL: time.Hour}).RLock(t.Context())
		},
		"writer": func(name string) (*holdfast.Lease, error) {
			return c.RWMutex(name, &holdfast.RWMutexOptions{TTL: time.Hour}).Lock(t.Context())
		},
	} {
		for _, now := range []bool{false, true} {
			name := fmt.Sprint(name, "-", now)
			l, record := e.recordOfNewHold(func() (*holdfast.Lease, error) { return acquire(name) })
			e.evict(record)
			try := func() error { return e.open().Mutex(name, nil).TryDo(t.Context(), noop) }
			holders, err := operator.HoldersOf(t.Context(), name)
			if len(holders) != 1 || !holders[0].Revoked || holders[0].Foreign {
				t.Errorf("%s: HoldersOf = %+v, %v; want a revoked hold of Holdfast", name, holders, err)
				continue
			}
			e.noError(nil, operator.Revoke(t.Context(), holders[0], &holdfast.RevokeOptions{Now: now}))
			if !now {
				if err := try(); !errors.Is(err, holdfast.ErrHeld) {
					t.Errorf("%s: the rival got %v, want ErrHeld", name, err)
				}
				_ = l.Unlock() // may report the loss
			}
			if err := try(); err != nil {
				t.Errorf("%s: after the end of the hold, the rival got %v", name, err)
			}
		}
	}
}
