package quorum_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// These tests cover problems reported for other quorum locks. The numbers refer to
// test/promises/README.md.

// Extend does not wait for the slowest node, and that node's late reply does not
// extend the lease.
func TestB005LateReplyDoesNotExtendLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 5)
		a, links := q.client(nil)
		l := q.lock(a, "k", &holdfast.MutexOptions{TTL: 3 * time.Second, NoRenew: true})
		synctest.Wait() // for the remaining votes
		for i, link := range links {
			late := 100 * time.Millisecond
			if i == 4 {
				late = 10 * time.Second
			}
			link.Next(drivertest.Renew, drivertest.Fault{After: late})
		}
		start := time.Now()
		if err := l.Extend(t.Context(), 3*time.Second); err != nil || time.Since(start) > 200*time.Millisecond {
			t.Errorf("Extend took %v: %v", time.Since(start), err)
		}
		if latest := start.Add(4 * time.Second); l.Deadline().After(latest) {
			t.Errorf("deadline is %v after the request, want at most 4s", l.Deadline().Sub(start))
		}
		time.Sleep(time.Until(l.Deadline()))
		if err := l.Check(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Check at the deadline = %v, want ErrLost", err)
		}
		time.Sleep(10 * time.Second)
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Unlock after the last reply = %v, want ErrLost", err)
		}
	})
}

// Lock and Unlock do not wait for a node that is unreachable or hangs, and no hold is
// left on it.
func TestB107OneNodeHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		start := time.Now()
		links[2].Partition(driver.ErrUnavailable)
		q.unlock(q.lock(a, "k", nil))
		links[2].Heal()
		for _, m := range []drivertest.Method{drivertest.Propose, drivertest.Release} {
			links[2].Next(m, drivertest.Fault{Before: 10 * time.Second})
		}
		q.unlock(q.lock(a, "k", nil))
		if d := time.Since(start); d > 0 {
			t.Errorf("lock and unlock took %v", d)
		}
		time.Sleep(time.Minute)
		q.wantEmpty()
	})
}

// Renewals restore the hold on a node that restarted empty, so the next node can restart too.
func TestB115NodeRestartsEmpty(t *testing.T) {
	for _, noQuarantine := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			a, _ := q.client(&quorum.Options{NoQuarantine: noQuarantine})
			l := q.lock(a, "k", nil)
			recovery := 30 * time.Second // three renewals
			if !noQuarantine {
				recovery += 6 * time.Minute
			}
			for _, s := range q.servers {
				s.Forget()
				time.Sleep(recovery)
			}
			if err := l.Check(); err != nil {
				t.Errorf("NoQuarantine=%v: Check after all nodes restarted: %v", noQuarantine, err)
			}
			q.unlock(l)
		})
	}
}

// A known limit: if the holder has a bare majority, one clock step admits a second
// holder. The second has a greater token, and the first detects the loss at its next
// renewal.
func TestB123ClockStepDuringPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 5)
		a, linksA := q.client(nil)
		b, linksB := q.client(nil)
		for _, link := range []*drivertest.Faulty{linksA[3], linksA[4], linksB[0], linksB[1]} {
			link.Partition(driver.ErrUnavailable)
		}
		first := q.lock(a, "k", nil)
		q.expire(2, "k")
		second := q.lock(b, "k", nil)
		if second.Token() <= first.Token() {
			t.Errorf("token %d came after %d", second.Token(), first.Token())
		}
		start := time.Now()
		<-first.Context().Done()
		if d := time.Since(start); d > 11*time.Second {
			t.Errorf("first lease ended after %v, want within the 10s renewal interval", d)
		}
		_ = first.Unlock()
		q.unlock(second)
	})
}

// If a round trip takes about as long as the TTL, the error names the TTL and no hold is left.
func TestB131RoundTripsAsLongAsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		for _, link := range links {
			link.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 900 * time.Millisecond} })
		}
		_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: time.Second}).TryLock(t.Context())
		if !errors.Is(err, holdfast.ErrUnavailable) || !strings.Contains(err.Error(), "(the limit for a TTL of 1s)") {
			t.Errorf("TryLock: %v", err)
		}
		time.Sleep(5 * time.Second)
		q.wantEmpty()
	})
}
