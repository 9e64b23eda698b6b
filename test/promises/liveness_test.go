//go:build unix

package promises

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// A client that crashes during an acquire never leaves a hold without a TTL.
func TestB031HoldAlwaysHasTTL(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		a.Net.Next(drivertest.Try, drivertest.Fault{LoseReply: true})
		p := a.StartLock(context.Background(), "k", e.TTL(10))
		e.Eventually(e.Sec(1), "the request arrives", func() bool { return e.Held("k") })
		a.Net.Partition(nil)
		waiting := b.StartWaiter(context.Background(), "k", e.TTL(10))
		e.Consistently(e.Sec(5), "the hold has a TTL", func() bool { return e.ExpiresWithin("k", e.Sec(10)) })
		e.Unlock(waiting.Acquired(e.Sec(5)))
		_, err := p.Result(e.Sec(20))
		e.WantErr(err, holdfast.ErrUnavailable)
	})
	inRealTime(t, waiting, "process", func(e *site) {
		b := e.Client()
		n := e.Rounds(10, 500)
		for i := range n {
			a := e.Process()
			a.Send("lock k%d %v", i, e.Sec(10))
			e.Sleep(rand.N(2 * time.Millisecond))
			a.Kill()
			if name := fmt.Sprint("k", i); !e.ExpiresWithin(name, e.Sec(10)) {
				e.Fatalf("after the kill: %+v", e.Holding(name))
			}
		}
		for i := range n {
			e.Unlock(b.StartLock(context.Background(), fmt.Sprint("k", i), e.TTL(10)).Acquired(e.afterFailure(e.Sec(10))))
		}
	})
}

// A crashed or hung waiter does not block later waiters.
func TestB035DeadWaiterBlocksNobody(t *testing.T) {
	eachNetwork(t, func(e *site, b *scenario.Client) {
		a, c := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		b.StartWaiter(ctx, "k", e.TTL(10))
		b.Blackhole()
		p := c.StartWaiter(context.Background(), "k", e.TTLWait(10, 30))
		e.Unlock(la)
		e.Unlock(p.Acquired(e.afterFailure(e.Bounds.DeadWaiter)))
	})
	for name, end := range failures {
		inRealTime(t, waiting, name, func(e *site) {
			a, b, c := e.Client(), e.Process(), e.Client()
			la := a.Lock("k", e.TTL(10))
			b.Send("lock k %v", e.Sec(10))
			e.WaitOneWaiter("k")
			end(e, b)
			p := c.StartWaiter(context.Background(), "k", e.TTLWait(10, 30))
			e.Unlock(la)
			e.Unlock(p.Acquired(e.afterFailure(e.Sec(10))))
		})
	}
}

// If the reply to an acquire is lost, either a retry recovers the hold, or the
// caller gets an error and no lease and the hold is released in the background.
func TestB037LostAcquireReply(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.ColdClient(), e.Client()
		a.Net.Next(drivertest.Try, drivertest.Fault{LoseReply: true})
		l, err := a.Mutex("k", e.TTL(30)).Lock(context.Background())
		e.WantErr(err, holdfast.ErrUnavailable)
		e.WantNotErr(err, holdfast.ErrHeld)
		e.WantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 5)).Acquired(e.Sec(5)))
	})
	t.Run("retry", func(t *testing.T) { eachNetwork(t, retryRecoversHold) })
	inRealTime(t, waiting, "tcp", func(e *site) {
		a, b := e.LinkedClient(), e.Client()
		var l *holdfast.Lease
		var err error
		a.WithLostReply(drivertest.Try, "k", func() { l, err = a.Mutex("k", e.TTL(30)).TryLock(context.Background()) })
		e.WantErr(err, holdfast.ErrUnavailable)
		e.WantNotErr(err, holdfast.ErrHeld)
		e.WantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 5)).Acquired(e.Sec(5)))
	})
}

// retryRecoversHold checks that a client that has reached its store before retries
// with the same owner ID.
func retryRecoversHold(e *site, a *scenario.Client) {
	b := e.Client()
	var l *holdfast.Lease
	a.WithLostReply(drivertest.Try, "k", func() { l = a.Lock("k", e.TTL(30)) })
	if got, want := l.Token(), e.Hold("k", 0).Token; got != want {
		e.Errorf("the lease has token %d, the store %d", got, want)
	}
	b.WantErrHeld("k")
	e.Unlock(l)
	e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 5)).Acquired(e.Sec(5)))
}

// The default options set a TTL, so a crashed holder does not block others forever.
func TestB043DefaultsExpire(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		a.Lock("k", nil)
		a.Net.Partition(nil)
		b.StartLock(context.Background(), "k", nil).Acquired(defaultTTL)
	})
}

// Waiters do not occupy resources that the holder needs to release the lock.
func TestB045WaitersDoNotStarveTheRelease(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", e.TTL(30))
		var all []*scenario.PendingLock
		for range 50 {
			all = append(all, a.StartLock(context.Background(), "k", e.TTLWait(30, 100)))
		}
		e.Sleep(e.Sec(1))
		start := time.Now()
		e.Unlock(l)
		if took := time.Since(start); e.Virtual && took > e.Sec(1)+e.Slack/4 {
			e.Errorf("the release took %v", took)
		}
		for range all {
			e.Unlock(nextAcquired(e, &all))
		}
	})
}

// nextAcquired waits for one of the calls to acquire the lock and removes it from
// all.
func nextAcquired(e *site, all *[]*scenario.PendingLock) *holdfast.Lease {
	e.Helper()
	var l *holdfast.Lease
	e.Eventually(e.Sec(10), fmt.Sprintf("one of %d waiters gets the lock", len(*all)), func() bool {
		for i, p := range *all {
			select {
			case <-p.Done:
				l = p.Acquired(0)
				*all = append((*all)[:i:i], (*all)[i+1:]...)
				return true
			default:
			}
		}
		return false
	})
	return l
}

// A waiter does not miss a release that happens between its failed attempt and the
// start of its wait.
func TestB033WakeUpBeforeTheWait(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(300))
		b.Net.Next(drivertest.Wait, drivertest.Fault{Before: e.Sec(1)})
		p := b.StartWaiter(context.Background(), "k", e.TTLWait(10, 60))
		e.Unlock(la) // while b's Wait request is in flight
		start := time.Now()
		e.Unlock(p.Acquired(e.Sec(1)))
		if took := time.Since(start); e.Virtual && took > e.Sec(1)+e.Slack {
			e.Errorf("b waited %v for a free lock", took)
		}
	})
}

// A release that fails on the network can be retried by the caller and is also
// retried in the background.
func TestB041UnlockDuringPartition(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		b := e.Client()
		l := a.Lock("k", e.TTL(30))
		a.Disconnect()
		e.WantErr(l.Unlock(), holdfast.ErrUnavailable)
		if !e.Held("k") {
			e.Error("test is ineffective: the release reached the store despite the partition")
		}
		a.Heal()
		if a.Links != nil {
			e.Sleep(e.Bounds.Reconnect)
		}
		e.NoErr(l.Unlock())
		e.Unlock(b.StartLock(context.Background(), "k", e.TTL(30)).Acquired(e.Sec(2)))

		l = a.Lock("k", e.TTL(30)) // this time the caller does not retry
		a.Disconnect()
		e.WantErr(l.Unlock(), holdfast.ErrUnavailable)
		a.Heal()
		e.Unlock(b.StartLock(context.Background(), "k", e.TTL(30)).Acquired(e.Sec(2)))
	})
}
