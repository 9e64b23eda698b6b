package interop

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A latchSide is either library's handle on one latch.
type latchSide interface {
	set(count int) bool
	down()
	count() int
	// wait begins to wait for the latch.
	wait() <-chan error
}

type redissonLatch struct{ p rwPair }

func (l redissonLatch) call(op string, total int) string {
	l.p.Helper()
	return string(l.p.d.Must(Request{Op: op, Kind: "latch", Name: l.p.name, Total: total}).Value)
}

func (l redissonLatch) set(count int) bool { return l.call("setcount", count) == "true" }
func (l redissonLatch) down()              { l.call("unlock", 0) }

func (l redissonLatch) count() int {
	n, err := strconv.Atoi(l.call("getcount", 0))
	if err != nil {
		l.p.Fatal(err)
	}
	return n
}

// Redisson's waiters do not poll, so only a message ends the wait.
func (l redissonLatch) wait() <-chan error {
	reply := l.p.d.Send(Request{Op: "lock", Thread: "waiter", Kind: "latch", Name: l.p.name, Wait: rwEndless.Milliseconds()})
	done := make(chan error, 1)
	go func() {
		select {
		case r := <-reply:
			if !r.Acquired() {
				done <- fmt.Errorf("await: %+v", r)
			}
			close(done)
		case <-l.p.Context().Done():
		}
	}()
	return done
}

type holdfastLatch struct {
	p     rwPair
	latch *holdfast.Latch
}

func (l holdfastLatch) must(err error) {
	l.p.Helper()
	if err != nil {
		l.p.Fatal(err)
	}
}

func (l holdfastLatch) set(count int) bool {
	ok, err := l.latch.Set(l.p.Context(), count)
	l.must(err)
	return ok
}

func (l holdfastLatch) down() {
	_, err := l.latch.CountDown(l.p.Context())
	l.must(err)
}

func (l holdfastLatch) count() int {
	n, err := l.latch.Count(l.p.Context())
	l.must(err)
	return n
}

func (l holdfastLatch) wait() <-chan error {
	done := make(chan error, 1)
	go func() { done <- l.latch.Wait(l.p.Context()) }()
	return done
}

func (p rwPair) latches() (redissonLatch, holdfastLatch) {
	return redissonLatch{p}, holdfastLatch{p, p.ours.Latch(p.name, nil)}
}

// waitForLatch starts a waiter, and returns once it is the only subscriber of Redisson's channel.
func (p rwPair) waitForLatch(l latchSide) <-chan error {
	p.Helper()
	numSub := "NUMSUB"
	if p.sharded {
		numSub = "SHARDNUMSUB"
	}
	subscribers := func(want int64) func() bool {
		return func() bool {
			return p.redis.Do("PUBSUB", numSub, "redisson_countdownlatch__channel__{"+p.key+"}").([]any)[1] == want
		}
	}
	testutil.Eventually(p, "earlier waiters have unsubscribed", subscribers(0))
	done := l.wait()
	testutil.Eventually(p, "the waiter has subscribed", subscribers(1))
	return done
}

func (p rwPair) checkOpened(done <-chan error) {
	p.Helper()
	if err := testutil.Receive(p, "the end of the wait", done); err != nil {
		p.Error(err)
	}
}

// checkLatchSharing uses one latch for two rounds. In each, one library sets it and waits, and
// the other opens it.
func (p rwPair) checkLatchSharing() {
	theirs, ours := p.latches()
	for _, sides := range [][2]latchSide{{theirs, ours}, {ours, theirs}} {
		first, other := sides[0], sides[1]
		if !first.set(3) || other.set(5) {
			p.Fatalf("%T did not set the open latch, or %T set the closed one", first, other)
		}
		done := p.waitForLatch(first)
		other.down()
		first.down()
		if a, b := first.count(), other.count(); a != 1 || b != 1 {
			p.Errorf("the counts are %d and %d, want 1", a, b)
		}
		select {
		case err := <-done:
			p.Fatalf("%T stopped waiting for a closed latch: %v", first, err)
		default:
		}
		other.down()
		p.checkOpened(done)
		p.checkOpened(ours.wait()) // after the opening
		other.down()               // of an open latch
		if left := p.redis.Do("EXISTS", p.key, "{"+p.key+"}:hf:round"); left != int64(0) {
			p.Errorf("%d keys remain of the open latch", left)
		}
	}
}

func TestRedissonSharesLatch(t *testing.T) { eachRWPair(t, rwPair.checkLatchSharing) }

func TestRedissonSharesLatchInCluster(t *testing.T) {
	eachRedisson(t, func(p pair) {
		c := redistest.SharedCluster(p)
		nodes := strings.Join(c.Addrs(), ",")
		p.redis, p.d = c.Master(p.key), p.peer.Start(p, nodes)
		newRWPair(p, "redis+cluster://"+nodes).checkLatchSharing()
	})
}

// Either library's removal of a latch ends the other's wait.
func TestRedissonLatchRemoved(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		theirs, ours := p.latches()
		theirs.set(3)
		done := p.waitForLatch(theirs)
		ours.must(ours.latch.Clear(p.Context()))
		p.checkOpened(done)

		ours.set(3)
		done = p.waitForLatch(ours)
		theirs.call("delete", 0)
		p.checkOpened(done)
	})
}

// A latch and Redisson's locks refuse each other's names.
func TestLatchOnRedissonName(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		theirs, ours := p.latches()
		for kind, want := range map[string]string{"": "a mutex, not a latch", "read": "a read-write lock, not a latch"} {
			p.d.Must(Request{Op: "trylock", Kind: kind, Name: p.name, TTL: endless})
			if _, err := ours.latch.CountDown(p.Context()); !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), want) {
				p.Errorf("CountDown on a %q lock: %v, want ErrKind with %q", kind, err, want)
			}
			p.d.Must(Request{Op: "unlock", Kind: kind, Name: p.name})
		}
		theirs.set(3)
		err := p.ours.Do(p.Context(), p.name, func(context.Context, *holdfast.Lease) error { return nil })
		if !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "a latch") {
			p.Errorf("Lock on Redisson's latch: %v, want ErrKind that names a latch", err)
		}
	})
}
