package redisstore_test

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestFaultReplyLost: Lock asks again as the same owner when the reply to its
// acquire is lost, and gets the hold that it has, with its token.
func TestFaultReplyLost(t *testing.T) {
	t.Parallel()
	onEachClient(t, func(t *testing.T, s setup) {
		x := newRig(t, s)
		x.must(x.c.Ping(t.Context()))
		x.link.DropReplies(x.acquire)
		var l *holdfast.Lease
		lock := begin(func() (err error) { l, err = x.c.Mutex("k", nil).Lock(t.Context()); return err })
		x.link.WaitReply(t, x.wire(x.acquire, "k"))
		owner, token := x.owner("k"), x.Do("GET", x.counter("k"))
		x.link.Heal()
		x.must(testutil.Receive(x, "Lock", lock))
		if x.owner("k") != owner || strconv.FormatInt(l.Token(), 10) != token {
			t.Errorf("%s has %d, want %s and %s", x.owner("k"), l.Token(), owner, token)
		}
		x.unlock(l)
		x.close() // after one more release, for the copies that may be under way
		x.nothing()
	})
}

// TestFaultReset: at whatever step a connection breaks, before the server has the
// request or when the reply is under way, a Lock and an Unlock or
// Extend that is repeated until it is confirmed succeed, and leave nothing.
func TestFaultReset(t *testing.T) {
	parallelOrLeakCheck(t)
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		if w.soon {
			return // it would be the same test
		}
		steps := map[string]func(*testing.T){}
		for _, step := range []string{"contact", "acquire", "subscribe", "renew", "release"} {
			if step != "contact" || s.brought != nil { // else Open has made it
				steps[step] = func(t *testing.T) { newRig(t, s).resetAt(step, w) }
			}
		}
		concurrently(t, steps)
	})
}

func (x *rig) resetAt(step string, w hurdle) {
	word := map[string]string{
		"contact": "replication", "acquire": x.acquire, "subscribe": "subscribe", "renew": x.renew, "release": x.release,
	}[step]
	w.pull(x.link, word)
	unblock := func() error { return nil }
	if step == "subscribe" { // only a waiter subscribes
		unblock = x.lock(x.other, "k", nil).Unlock
	}
	broken := begin(func() error {
		w.seen(x.link, x, word)
		x.link.Reset()
		x.link.Let()
		return unblock()
	})
	l := x.take("k", time.Minute)
	err := l.Extend(x.Context(), time.Hour)
	if step == "renew" && errors.Is(err, holdfast.ErrUnavailable) {
		err = l.Extend(x.Context(), time.Hour)
	}
	x.must(err)
	err = l.Unlock()
	if step == "release" && errors.Is(err, holdfast.ErrUnavailable) {
		err = l.Unlock()
	}
	if err != nil {
		x.Errorf("Unlock: %v", err)
	}
	x.must(testutil.Receive(x, "the break", broken))
	x.close()
	x.nothing()
}

// TestFaultRetryRefused: an acquire that was executed, and that the user's client
// sends again in vain, is given back when its caller leaves.
func TestFaultRetryRefused(t *testing.T) {
	t.Parallel()
	x := newRig(t, setup{brought: &redis.Options{}, timeout: 8 * time.Second})
	x.unlock(x.take("first", time.Minute)) // which also writes the client's record
	x.link.HoldReplies(x.acquire)
	try := begin(func() error { return asks["TryLock"](t.Context(), x.c.Mutex("k", nil)) })
	x.link.WaitReply(t, x.wire(x.acquire, "k"))
	x.link.Refuse()
	x.link.Reset()
	if err := testutil.Receive(x, "TryLock", try); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Errorf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
	}
	x.link.Heal()
	x.close()
	x.nothing()
}

// TestFaultRetryLate: an acquire that the user's client gave up and sent again
// arrives after all, when the lock has been released, and in time to take it for
// nobody. The client gives it back.
func TestFaultRetryLate(t *testing.T) {
	t.Parallel()
	x := newRig(t, setup{brought: &redis.Options{ReadTimeout: 2500 * time.Millisecond}, timeout: 8 * time.Second})
	x.must(x.c.Ping(t.Context()))
	const name = "k"
	x.link.DropRequests(x.acquire)
	var l *holdfast.Lease
	lock := begin(func() (err error) { l, err = x.c.Mutex(name, nil).Lock(x.Context()); return err })
	x.link.WaitRequest(x.T, x.wire(x.acquire, name))
	x.link.Let()
	x.must(testutil.Receive(x, "Lock", lock))
	x.unlock(l)
	if reply := fieldsOf(x.link.Replay(x.sent(x.acquire, name))[0]); reply[0] != "ok" {
		t.Fatalf("the late acquire got %v, want a grant", reply)
	}
	x.link.Heal()
	x.close()
	x.nothing()
}
