//go:build soak

package main

import (
	"syscall"
	"testing"
	"time"
)

const (
	waiterTTL = 4 * time.Second

	// startSlack allows for a server's expiry interval and for starting the job.
	startSlack = 1500 * time.Millisecond
)

// The bounds are those of docs/reference/guarantees.md.
func TestFairKilledWaiter(t *testing.T) {
	eachFairStore(t, func(t *testing.T, store, url string) {
		ttl, bound := waiterTTL, waiterTTL
		switch store {
		case "sqlite":
			ttl, bound = time.Hour, 0
		case "redis", "redis-string":
			ttl, bound = time.Hour, 3*time.Second
		}
		q := newWaitQueue(t, url)
		q.addFair(6, "--ttl", ttl.String())
		q.runs[0].signal(syscall.SIGKILL)
		q.runs[0].awaitExit()
		q.wantNextWithin(bound)
		q.wantOrder(1)
	})
}

// The delays of several stopped waiters do not add up, and the waiters run once they continue.
func TestFairStoppedWaiters(t *testing.T) {
	eachFairStore(t, func(t *testing.T, _, url string) {
		const stopped = 3
		q := newWaitQueue(t, url)
		// Without --wait, a run that is stopped during a request would give up on the store.
		q.addFair(stopped+3, "--ttl", waiterTTL.String(), "--wait", "1h")
		q.suspendOn(url, q.runs[:stopped]...)
		q.wantNextWithin(waiterTTL)
		q.wantOrder(stopped)
		for _, r := range q.runs[:stopped] {
			r.signal(syscall.SIGCONT)
			r.wantExit(0)
		}
	})
}

func TestFairOrderOutlastsTTL(t *testing.T) {
	eachFairStore(t, func(t *testing.T, _, url string) {
		q := newWaitQueue(t, url)
		for range 3 {
			q.addFair(1, "--ttl", waiterTTL.String())
			q.addFair(1, "--ttl", "1h")
		}
		time.Sleep(2 * waiterTTL)
		q.release()
		q.wantOrder(0)
	})
}

// wantNextWithin releases the lock and checks how soon a job runs.
func (q *waitQueue) wantNextWithin(bound time.Duration) {
	q.t.Helper()
	start := time.Now()
	q.release()
	q.awaitFile("order")
	delay := time.Since(start).Round(time.Millisecond)
	q.t.Logf("the next job ran after %v", delay)
	if delay > bound+startSlack {
		q.t.Errorf("the delay exceeds %v", bound)
	}
}
