//go:build soak

package integration

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestServerClockCorrected sets the server's clock back, which inflates the remaining
// TTL, and then forward, which expires the lock. The holder must detect the loss by its
// next renewal.
func TestServerClockCorrected(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		l := e.lock(e.open(), "k", &holdfast.MutexOptions{TTL: 6 * time.Second})
		e.waitSubscribed(e.clientChannel("k")) // the client verifies its holds once after subscribing
		e.Skew(-time.Hour)
		if err := l.Extend(e.Context(), 6*time.Second); err != nil {
			e.Fatal(err)
		}
		e.Skew(time.Hour + 10*time.Second)
		e.waitLeaseEnd(l, holdfast.ErrLost)
	})
}

// TestLockKeyLost checks that a holder detects a lost key at its next renewal, before
// its deadline, and does not recreate it.
func TestLockKeyLost(t *testing.T) {
	t.Parallel()
	for name, loseKey := range map[string]func(*testEnv){
		"flushed": func(e *testEnv) { e.Do("FLUSHALL") },
		"deleted": func(e *testEnv) { e.Do("DEL", e.key("k")) },
		"evicted": (*testEnv).evictLock,
	} {
		t.Run(name, func(t *testing.T) {
			spec := redistest.Spec{Args: strings.Fields("--maxmemory 3mb --maxmemory-policy allkeys-lru")}
			onNewServer(t, spec, func(e *testEnv) {
				a, b := e.open("eviction=accept"), e.open("eviction=accept")
				o := &holdfast.MutexOptions{TTL: 6 * time.Second}
				l := e.lock(a, "k", o)
				owner := e.owner("k")
				loseKey(e)
				deadline := l.Deadline()
				e.waitLeaseEnd(l, holdfast.ErrLost)
				if !time.Now().Before(deadline) {
					e.Errorf("the holder detected the loss %v after its deadline, want before", time.Since(deadline))
				}
				if got := e.owner("k"); got == owner || got != "" && name == "deleted" { // a new life gets a stand-in
					e.Error("the hold was recreated")
				}
				if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
					e.Errorf("Unlock: %v, want ErrLost", err)
				}
				next := e.lock(b, "k", o)
				if next.Token() <= l.Token() {
					e.Errorf("token %d after %d", next.Token(), l.Token())
				}
				e.unlock(next)
			})
		})
	}
}

// evictLock fills the server's memory until the lock "k" is evicted.
func (e *testEnv) evictLock() {
	e.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: e.Addr()})
	defer rdb.Close()
	filler := strings.Repeat("x", 1000)
	testutil.Eventually(e, "the lock is evicted", func() bool {
		pipe := rdb.Pipeline()
		for range 500 {
			pipe.Do(e.Context(), "EVAL", "return redis.call('SET', 'filler:' .. redis.call('INCR', 'fillers'), ARGV[1])", 0, filler)
		}
		_, _ = pipe.Exec(e.Context()) // the server may briefly be out of memory
		return e.Do("EXISTS", e.key("k")) == int64(0)
	})
}

// TestLockKeyLostWhileWaiting checks that a waiter acquires a lock whose key was lost,
// once its holder has stopped. It would otherwise stay out for its own TTL.
func TestLockKeyLostWhileWaiting(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		a, b := e.open(), e.open()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", &holdfast.MutexOptions{TTL: time.Hour}).Lock(e.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		e.waitSubscribed(e.channel("k"))
		e.Do("FLUSHALL")
		e.waitLeaseEnd(l, holdfast.ErrLost)
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			e.Errorf("Unlock returned %v, want ErrLost", err)
		}
		select {
		case err := <-granted:
			if err != nil {
				e.Error(err)
			}
		case <-time.After(waitTimeout):
			e.Errorf("not granted within %v", waitTimeout)
		}
	})
}
