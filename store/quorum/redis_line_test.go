package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

const lineKey = "{n}:hf:line"

// line returns the server that has the longest line of the lock "n", and the length of all lines.
func (q *redisQuorum) line() (server *redistest.Server, waiters int) {
	longest := int64(0)
	for _, s := range q.servers {
		n := s.Do("ZCARD", lineKey).(int64)
		if waiters += int(n); n > longest {
			server, longest = s, n
		}
	}
	return server, waiters
}

// queueUp makes n clients wait for the lock "n" one after the other. Each sends its number during its turn.
func (q *redisQuorum) queueUp(n int) <-chan int {
	q.Helper()
	turns := make(chan int, n)
	for i := range n {
		c := q.client(clientConfig{})
		go func() {
			if l, err := c.Mutex("n", nil).Lock(q.Context()); err == nil {
				turns <- i
				_ = storetest.Unlock(l)
			}
		}()
		testutil.Eventually(q, "the client stands in line", func() bool { _, waiters := q.line(); return waiters == i+1 })
	}
	return turns
}

func TestRedisLineWorksWithTheDocumentedPermissions(t *testing.T) {
	const common = "+time +eval +evalsha +get +set +del +pttl +pexpire +hget +hset +ping +type +info +mget +pubsub|numsub "
	const hash, sets, messages = "+hlen +hkeys +hexists +hdel ", "+zadd +zremrangebyscore +zrange +zrem ", "+publish +subscribe +unsubscribe "
	for layout, rules := range map[redisstore.Layout]string{redisstore.HashLayout: common + hash, redisstore.StringLayout: common} {
		t.Run(fmt.Sprint(layout), func(t *testing.T) {
			t.Parallel()
			q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{ACL: []string{"app on >pw ~* &* " + rules + sets + messages}})
			q.options.Layout, q.user = layout, "app"
			holder := q.client(clientConfig{})
			l := q.lock(holder, "n", nil)
			turns := q.queueUp(4)
			all, err := holder.Holders(t.Context())
			if q.must(err); len(all) != 1 {
				t.Errorf("Holders = %+v, want only the lock", all)
			}
			q.unlock(l)
			for range 4 {
				testutil.Receive(t, "a turn", turns)
			}
			testutil.Eventually(t, "the line is gone", func() bool { _, waiters := q.line(); return waiters == 0 })
			for _, s := range q.servers {
				if log := fmt.Sprint(s.Do("ACL", "LOG")); strings.Contains(log, ":hf:line") || strings.Contains(log, "object z") {
					t.Errorf("the server has refused a command: %s", log)
				}
			}
		})
	}
	for missing, rules := range map[string]string{"zrange": messages, "publish": sets + "+subscribe +unsubscribe", "subscribe": sets + "+publish"} {
		t.Run("without "+missing, func(t *testing.T) {
			t.Parallel()
			q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{ACL: []string{"app on >pw ~* &* " + common + hash + rules}})
			q.user = "app"
			holder := q.client(clientConfig{})
			l := q.lock(holder, "n", nil)
			done := make(chan error)
			for range 3 {
				c := q.client(clientConfig{})
				go func() {
					done <- c.Mutex("n", nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
				}()
			}
			testutil.Eventually(t, "a server has refused a command", func() bool {
				return slices.ContainsFunc(q.servers, func(s *redistest.Server) bool {
					return strings.Contains(fmt.Sprint(s.Do("ACL", "LOG")), "object "+missing)
				})
			})
			q.unlock(l)
			for range 3 {
				q.must(testutil.Receive(t, "a turn", done))
			}
		})
	}
}

func TestRedisFreeLockAndTryLockLeaveTheLineAlone(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	c, other := q.client(clientConfig{}), q.client(clientConfig{})
	l := q.lockOnAll(c, "n", nil)
	if _, err := other.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
		t.Fatalf("TryLock = %v, want ErrHeld", err)
	}
	q.unlock(l)
	q.waitReleased("n")
	for i, s := range q.servers {
		if n := s.Commands()["zrange"]; n > 0 {
			t.Errorf("server %d has read a sorted set %d times", i+1, n)
		}
	}
}

func TestRedisLineDropsFailedWaiters(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	l := q.lockOnAll(q.client(clientConfig{}), "n", nil)
	for _, s := range q.servers {
		s.Do("ZADD", lineKey, 1, "gone:1", 2, "gone:2", 3, "gone:3")
	}
	done := make(chan error)
	c := q.client(clientConfig{})
	go func() {
		done <- c.Mutex("n", nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
	}()
	testutil.Eventually(t, "only the dead head is before the client", func() bool { _, waiters := q.line(); return waiters == 8 })
	q.unlock(l)
	q.must(testutil.Receive(t, "the turn", done))
	testutil.Eventually(t, "its line is gone", func() bool {
		return slices.ContainsFunc(q.servers, func(s *redistest.Server) bool { return s.Do("EXISTS", lineKey) == int64(0) })
	})
}
