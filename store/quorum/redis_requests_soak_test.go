//go:build soak

package quorum_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Five clients repeatedly call TryLock at once. Exactly one soon wins, and the others
// leave no votes behind.
func TestRedisContention(t *testing.T) {
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			q := newRedisQuorum(t, n, time.Hour, redistest.Spec{})
			var clients []*holdfast.Client
			for range 5 {
				clients = append(clients, q.client(clientConfig{}))
			}
			const maxTries = 20
			for round := range 200 {
				tries := 1
				for q.contend(clients, "n") == 0 {
					if tries++; tries > maxTries {
						t.Fatalf("round %d: no client acquired the lock in %d tries", round, maxTries)
					}
				}
			}
			q.waitReleased("n")
		})
	}
}

// contend calls TryLock on all clients at once and returns how many succeeded.
func (q *redisQuorum) contend(clients []*holdfast.Client, name string) int {
	q.Helper()
	leases := make([]*holdfast.Lease, len(clients))
	start := make(chan struct{})
	var all sync.WaitGroup
	for i, c := range clients {
		all.Go(func() {
			<-start
			leases[i], _ = q.tryLock(c, name, nil)
		})
	}
	close(start)
	all.Wait()
	won := 0
	for _, l := range leases {
		if l != nil {
			won++
			q.unlock(l)
		}
	}
	if won > 1 {
		q.Fatalf("%d clients acquired the lock at once", won)
	}
	return won
}

// Two of three servers execute requests, but their replies are lost.
func TestRedisLostReplies(t *testing.T) {
	opts := &holdfast.MutexOptions{TTL: time.Minute, NoRenew: true}
	start := func(t *testing.T) (q *redisQuorum, c, other *holdfast.Client, lose, heal func()) {
		t.Parallel()
		q = newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
		links := q.links()
		c, other = q.client(clientConfig{links: links, timeout: 2 * time.Second}), q.client(clientConfig{})
		q.unlock(q.lock(c, "first", opts))
		lose = func() { links[0].DropReplies(); links[2].DropReplies() }
		heal = func() { links[0].Heal(); links[2].Heal() }
		return q, c, other, lose, heal
	}

	t.Run("acquire leaves no hold", func(t *testing.T) {
		q, c, other, lose, heal := start(t)
		lose()
		if _, err := c.Mutex("n", &holdfast.MutexOptions{TTL: time.Hour}).TryLock(t.Context()); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		heal()
		q.unlock(q.lock(other, "n", opts)) // long before the TTL
	})

	t.Run("extend keeps the deadline", func(t *testing.T) {
		q, c, other, lose, heal := start(t)
		l := q.lockOnAll(c, "n", opts)
		before := l.Deadline()
		lose()
		if err := l.Extend(t.Context(), 10*time.Minute); err == nil || l.Deadline().Sub(before) > time.Minute {
			t.Errorf("Extend: %v, and the deadline moved by %v", err, l.Deadline().Sub(before))
		}
		if _, err := other.Mutex("n", opts).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("other client's TryLock = %v, want %v", err, holdfast.ErrHeld)
		}
		heal()
		q.must(l.Extend(t.Context(), 10*time.Minute))
		if l.Deadline().Sub(before) < 8*time.Minute {
			t.Error("a confirmed extension did not move the deadline")
		}
		q.unlock(l)
	})

	t.Run("release frees the lock", func(t *testing.T) {
		q, c, other, lose, heal := start(t)
		l := q.lockOnAll(c, "n", &holdfast.MutexOptions{TTL: time.Hour})
		lose()
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Errorf("Unlock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		next := q.lock(other, "n", opts)
		heal()
		testutil.Eventually(q, "Unlock returns a final result", func() bool {
			err := l.Unlock()
			return err == nil || errors.Is(err, holdfast.ErrUnknown) || errors.Is(err, holdfast.ErrNotHeld)
		})
		q.must(next.Extend(t.Context(), 10*time.Minute)) // the late releases did not affect this lease
		q.unlock(next)
	})
}
