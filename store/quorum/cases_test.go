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

// What users of other quorum locks met. The numbers are those of test/cases/README.md.

// The word of the slowest node is not waited for, and proves nothing later.
func TestB005SlowestNodeProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 5)
		a, links := r.client(nil)
		l := r.lock(a, "k", &holdfast.MutexOptions{TTL: 3 * time.Second, NoRenew: true})
		synctest.Wait() // for the votes that were not needed
		for i, f := range links {
			late := 100 * time.Millisecond
			if i == 4 {
				late = 10 * time.Second
			}
			f.Next(drivertest.Renew, drivertest.Fault{After: late})
		}
		start := time.Now()
		if err := l.Extend(t.Context(), 3*time.Second); err != nil || time.Since(start) > 200*time.Millisecond {
			t.Errorf("Extend took %v: %v", time.Since(start), err)
		}
		if latest := start.Add(4 * time.Second); l.Deadline().After(latest) {
			t.Errorf("the deadline is %v after the sending", l.Deadline().Sub(start))
		}
		time.Sleep(time.Until(l.Deadline()))
		if err := l.Check(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("at the deadline Check said %v", err)
		}
		time.Sleep(10 * time.Second)
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("when the last node had answered, Unlock said %v", err)
		}
	})
}

// Neither locking nor unlocking waits for a node that cannot be found or hangs, and
// what it did in the end is undone.
func TestB107OneNodeHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		start := time.Now()
		links[2].Partition(driver.ErrUnavailable)
		r.unlock(r.lock(a, "k", nil))
		links[2].Heal()
		for _, m := range []drivertest.Method{drivertest.Propose, drivertest.Release} {
			links[2].Next(m, drivertest.Fault{Before: 10 * time.Second})
		}
		r.unlock(r.lock(a, "k", nil))
		if d := time.Since(start); d > 0 {
			t.Errorf("lock and unlock took %v", d)
		}
		time.Sleep(time.Minute)
		r.empty()
	})
}

// A node that restarted empty is given the hold again by renewals, so that the
// next one may restart.
func TestB115NodeRestartsEmpty(t *testing.T) {
	for _, off := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 3)
			a, _ := r.client(&quorum.Options{NoQuarantine: off})
			l := r.lock(a, "k", nil)
			away := 30 * time.Second // three renewals
			if !off {
				away += 6 * time.Minute
			}
			for _, s := range r.servers {
				s.Forget()
				time.Sleep(away)
			}
			if err := l.Check(); err != nil {
				t.Errorf("without quarantine: %v; after all nodes restarted: %v", off, err)
			}
			r.unlock(l)
		})
	}
}

// One node's clock jumps, and the holder had no vote to spare: the limit of a
// quorum. The holder is told by its next renewal, and tokens tell the two apart.
func TestB123OneClockJumpsAndTwoAreAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 5)
		a, as := r.client(nil)
		b, bs := r.client(nil)
		for _, f := range []*drivertest.Faulty{as[3], as[4], bs[0], bs[1]} {
			f.Partition(driver.ErrUnavailable)
		}
		first := r.lock(a, "k", nil)
		r.expire(2, "k")
		second := r.lock(b, "k", nil)
		if second.Token() <= first.Token() {
			t.Errorf("token %d came after %d", second.Token(), first.Token())
		}
		start := time.Now()
		<-first.Context().Done()
		if d := time.Since(start); d > 11*time.Second {
			t.Errorf("the first holder was told after %v, its renewals are 10 s apart", d)
		}
		_ = first.Unlock()
		r.unlock(second)
	})
}

// Round trips that take as long as the lease: the error says so, and nothing is
// left.
func TestB131RoundTripsAsLongAsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		for _, f := range links {
			f.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 900 * time.Millisecond} })
		}
		_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: time.Second}).TryLock(t.Context())
		if !errors.Is(err, holdfast.ErrUnavailable) || !strings.Contains(err.Error(), "with a TTL of 1s it must not take longer") {
			t.Errorf("TryLock: %v", err)
		}
		time.Sleep(5 * time.Second)
		r.empty()
	})
}
