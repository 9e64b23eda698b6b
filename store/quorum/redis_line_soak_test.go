//go:build soak

package quorum_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestRedisLineKeepsItsOrderThroughALongHold(t *testing.T) {
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	l := q.lockOnAll(q.client(clientConfig{}), "n", nil)
	turns := q.queueUp(12)
	time.Sleep(4500 * time.Millisecond) // The length of the hold is under test.
	server, _ := q.line()
	want := server.Do("ZCARD", lineKey).(int64)
	q.unlock(l)
	var order []int
	for range 12 {
		order = append(order, testutil.Receive(t, "a turn", turns))
	}
	// A client that finds a node slow uses another line, and the second may pass a slow head.
	ascents := 0
	for i := range order[1:] {
		if order[i] < order[i+1] {
			ascents++
		}
	}
	if want == 12 && ascents < 9 || slices.Index(order, 0) > 3 {
		t.Errorf("order = %v, want about that of arrival", order)
	}
}

func TestRedisLineOutlivesItsNode(t *testing.T) {
	for name, takeDown := range redisOutages {
		t.Run(name, func(t *testing.T) {
			q := newRedisQuorum(t, 5, time.Hour, redistest.Spec{})
			l := q.lockOnAll(q.client(clientConfig{}), "n", nil)
			turns := q.queueUp(20)
			server, _ := q.line()
			takeDown(server)
			q.unlock(l)
			for i := range 20 {
				began := time.Now()
				if testutil.Receive(t, "a turn", turns); time.Since(began) > time.Second {
					t.Errorf("turn %d came after %v", i+1, time.Since(began))
				}
			}
		})
	}
}

func TestRedisCandidatesInLineLeadOneAtATime(t *testing.T) {
	const candidates = 16
	for name, takeDown := range redisOutages {
		t.Run(name, func(t *testing.T) {
			q := newRedisQuorum(t, 5, time.Hour, redistest.Spec{})
			first, err := q.client(clientConfig{}).Election("n", nil).Campaign(t.Context(), "first")
			q.must(err)
			var campaigns sync.WaitGroup
			var leaders, terms, lastToken atomic.Int64
			for i := range candidates {
				e, value := q.client(clientConfig{}).Election("n", nil), fmt.Sprint(i)
				lead := func(ctx context.Context, l *holdfast.Lease) error {
					defer leaders.Add(-1)
					if n, last := leaders.Add(1), lastToken.Swap(l.Token()); n > 1 || last >= l.Token() {
						return fmt.Errorf("%d leaders, and token %d after %d", n, l.Token(), last)
					}
					if leader, err := e.Leader(ctx); err != nil || leader.Value != value {
						return fmt.Errorf("the published leader is %+v, with the error %v", leader, err)
					}
					terms.Add(1)
					return nil
				}
				campaigns.Go(func() {
					if err := e.Do(t.Context(), value, lead); err != nil {
						t.Errorf("candidate %s: %v", value, err)
					}
				})
				// One at a time, because a head that an earlier waiter displaces waits outside the line.
				testutil.Eventually(t, "the candidate stands in line", func() bool { _, waiters := q.line(); return waiters > i })
			}
			server, _ := q.line()
			q.unlock(first)
			testutil.Eventually(t, "some have led", func() bool { return terms.Load() >= 2 })
			takeDown(server)
			campaigns.Wait()
		})
	}
}
