package integration

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/timerq"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// newDistantEnv returns a client that has measured a round trip of milliseconds.
func newDistantEnv(t *testing.T, userClient *redis.Options) *faultEnv {
	if !redistest.AtLeast(7, 0) {
		t.Skip("not applicable: INFO may not report maxclients")
	}
	e := newFaultEnv(t, faultConfig{userClient: userClient, adaptive: true})
	e.link.Delay(2 * time.Millisecond)
	for range 5 {
		e.unlock(e.acquire("sample", time.Hour))
	}
	return e
}

// checkInFlight checks that want calls are sent without a reply, and that the next is queued.
func (e *faultEnv) checkInFlight(want int) {
	e.Helper()
	var calls sync.WaitGroup
	defer calls.Wait()
	e.link.ClearHistory()
	e.link.HoldReplies("evalsha")
	defer e.link.Resume()
	for i := range want + 1 {
		name := fmt.Sprint("k", i, ".")
		calls.Go(func() {
			if err := e.client.Mutex(name, longTTL).Do(e.Context(), noop); err != nil {
				e.Error(err)
			}
		})
		if i < want {
			e.link.WaitRequest(e, e.key(name))
		}
	}
	testutil.Eventually(e, "the last call is queued", func() bool { return testhook.QueuedCalls(e.store) == 1 })
}

func TestDistantServerGetsMoreRequestsInFlight(t *testing.T) {
	t.Parallel()
	newDistantEnv(t, nil).checkInFlight(testhook.MaxInFlight)
	newDistantEnv(t, &redis.Options{PoolSize: 8, ReadTimeout: waitTimeout}).checkInFlight(4)
}

func TestExtraRequestsNeedSpareConnections(t *testing.T) {
	t.Parallel()
	for _, command := range [][]any{{"CONFIG", "SET", "maxclients", "100"}, {"ACL", "SETUSER", "default", "-info"}} {
		e := newDistantEnv(t, nil)
		e.Do(command...)
		e.must(e.store.Ping(t.Context())) // a handshake
		e.checkInFlight(testhook.MinInFlight)
	}
}

func TestCallWaitsForOpenConnectionIfServerIsFull(t *testing.T) {
	t.Parallel()
	e := newDistantEnv(t, nil)
	m := mergeEnv{t, waitContext(t), e.store}
	e.link.HoldReplies(e.acquireSHA)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer e.link.Resume()
	for _, r := range m.requests("open", testhook.MinInFlight) {
		calls.Go(m.try(r, nil))
		e.link.WaitRequest(t, e.key(r.Name))
	}
	e.Do("CONFIG", "SET", "maxclients", "1")
	calls.Go(m.try(m.request("refused"), nil))
	testutil.Eventually(e, "the call is queued", func() bool { return testhook.QueuedCalls(e.store) == 1 })
}

// A queued call watches only its caller at first, and then its deadline too.
func TestQueuedCallEndsWithItsContext(t *testing.T) {
	t.Parallel()
	m := newMergeEnv(t, redistest.Start(t, redistest.Spec{}).URL())
	defer testhook.TakeLanes(m.store)()
	timers := timerq.NewTimers(func(f func(context.Context)) bool { go f(t.Context()); return true })
	for want, timeout := range map[error]time.Duration{context.Canceled: time.Hour, context.DeadlineExceeded: 200 * time.Millisecond} {
		caller, cancel := context.WithCancel(t.Context())
		defer cancel()
		ctx := timers.WithDeadline(context.Background(), time.Now().Add(timeout), &timerq.Caller{Context: caller, OnCancel: func() {}})
		result := async(func() error { _, err := m.store.Try(ctx, m.request("k")); return err })
		if want == context.Canceled {
			testutil.Eventually(t, "the call is queued", func() bool { return testhook.QueuedCalls(m.store) == 1 })
			cancel()
		}
		if err := testutil.Receive(t, "the result", result); err == nil || !errors.Is(ctx.Err(), want) || testhook.QueuedCalls(m.store) > 0 {
			t.Errorf("got %v with %v and %d queued calls, want %v and none", err, ctx.Err(), testhook.QueuedCalls(m.store), want)
		}
	}
}
