//go:build soak

package quorum_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Two of three servers lose a held lock, and the third never had it. No other client
// acquires the lock before the holder's deadline, unless the quarantine is off. The
// next token is greater although the next client's clock is ten minutes behind.
func TestRedisMajorityLosesData(t *testing.T) {
	for _, how := range []string{"no persistence", "power loss"} {
		for _, noQuarantine := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, noQuarantine=%v", how, noQuarantine), func(t *testing.T) {
				t.Parallel()
				ttl := 5 * time.Second // also the length of the quarantine
				if noQuarantine {
					ttl = time.Minute // the test does not wait for this TTL
				}
				q := newRedisQuorum(t, 3, ttl, redistest.Spec{AOF: how == "power loss"})
				links := q.links()
				holder := q.client(clientConfig{clock: 5 * time.Minute, links: links})
				next := q.client(clientConfig{clock: -5 * time.Minute, noQuarantine: noQuarantine})
				opts := &holdfast.MutexOptions{TTL: ttl, NoRenew: true}
				q.unlock(q.lock(next, "first", opts)) // another name, because a restart may restore this hold

				loseData := []func(){q.servers[0].Kill, q.servers[1].Kill}
				if how == "power loss" {
					loseData = []func(){q.servers[0].Checkpoint(), q.servers[1].Checkpoint()}
				}
				links[2].Refuse()
				first := q.lock(holder, "n", opts)
				if q.owner(2, "n") != "" {
					t.Fatal("the third server has the lock")
				}
				for i := range loseData {
					loseData[i]()
					q.servers[i].Restart()
				}
				deadline := first.Deadline() // the holder may work until then, unless it detects the loss
				var second *holdfast.Lease
				testutil.Eventually(q, "the lock is granted again", func() bool {
					l, ok := q.tryLock(next, "n", opts)
					second = l
					return ok
				})
				if overlap := time.Now().Before(deadline); overlap != noQuarantine {
					t.Errorf("leases overlap = %v, want %v", overlap, noQuarantine)
				}
				if second.Token() <= first.Token() {
					t.Errorf("token %d came after %d", second.Token(), first.Token())
				}
				q.release(first, second)
			})
		}
	}
}

// Servers expire locks by their wall clocks. For a lock that is on all three, a step
// on one is harmless. A forward step on two admits a second holder with a greater
// token, and the first holder detects the loss at its next request. A backward step on
// two delays the expiry of a crashed client's lock by the size of the step.
func TestRedisClockSteps(t *testing.T) {
	const step = time.Minute
	for _, tc := range []struct {
		servers int
		step    time.Duration
		second  bool // a second client acquires the lock
		longer  bool // a dead holder's lock outlives its TTL
	}{
		{1, step, false, false},
		{1, -step, false, false},
		{2, step, true, false},
		{2, -step, false, true},
	} {
		t.Run(fmt.Sprintf("%d by %v", tc.servers, tc.step), func(t *testing.T) {
			t.Parallel()
			q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{Clock: true})
			c, other := q.client(clientConfig{}), q.client(clientConfig{})
			opts := &holdfast.MutexOptions{TTL: 30 * time.Second, NoRenew: true}
			l := q.lockOnAll(c, "n", opts)
			dead := q.lockOnAll(c, "dead", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
			for _, s := range q.servers[:tc.servers] {
				s.Skew(tc.step)
			}

			second, err := other.Mutex("n", opts).TryLock(t.Context())
			defer q.release(l, second)
			if tc.second != (err == nil) || !tc.second && !errors.Is(err, holdfast.ErrHeld) {
				t.Fatalf("second client's TryLock = %v, want success = %v", err, tc.second)
			}
			err = l.Extend(t.Context(), time.Minute)
			if tc.second {
				if second.Token() <= l.Token() {
					t.Errorf("token %d came after %d", second.Token(), l.Token())
				}
				if !errors.Is(err, holdfast.ErrLost) {
					t.Errorf("first holder's Extend = %v, want %v", err, holdfast.ErrLost)
				}
			} else if err != nil {
				t.Errorf("Extend: %v", err)
			}

			<-dead.Context().Done()
			if tc.longer {
				time.Sleep(time.Until(dead.Deadline().Add(time.Second))) // well past the TTL
				_, err := other.Mutex("dead", opts).TryLock(t.Context())
				var held *holdfast.HeldError
				if !errors.As(err, &held) || time.Until(held.Until) < step/2 {
					t.Errorf("TryLock of a crashed client's lock = %v, want it held for about a minute", err)
				}
			} else {
				q.unlock(q.lock(other, "dead", opts))
			}

			latest := l.Token()
			if tc.second {
				latest = second.Token()
			}
			q.release(l, second)
			next := q.lock(other, "n", opts)
			if next.Token() <= latest {
				t.Errorf("token %d came after %d", next.Token(), latest)
			}
			q.unlock(next)
		})
	}
}
