package integration

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestFaultReplyLost checks that Lock retries with the same owner ID after a lost reply,
// and receives the existing hold and its token.
func TestFaultReplyLost(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(t *testing.T, cfg faultConfig) {
		e := newFaultEnv(t, cfg)
		e.must(e.client.Ping(t.Context()))
		e.link.DropReplies(e.acquireSHA)
		var l *holdfast.Lease
		lock := async(func() (err error) { l, err = e.client.Mutex("k", faultTTL).Lock(t.Context()); return err })
		e.link.WaitReply(t, e.requestPattern(e.acquireSHA, "k"))
		owner, token := e.owner("k"), e.Do("GET", e.counterKey("k"))
		e.link.Heal()
		e.must(testutil.Receive(e, "Lock", lock))
		if e.owner("k") != owner || strconv.FormatInt(l.Token(), 10) != token {
			t.Errorf("owner and token = %s, %d; want %s, %s", e.owner("k"), l.Token(), owner, token)
		}
		e.unlock(l)
		e.closeClient() // sends another release, because duplicates may be in flight
		e.checkNoLeftovers()
	})
}

// TestFaultReset resets the connection during each operation, before the request arrives
// or before the reply does. Lock must succeed, Extend and Unlock must succeed after at
// most one retry, and nothing may be left on the server.
func TestFaultReset(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		if delay.brief {
			return // both durations would run the same test
		}
		steps := map[string]func(*testing.T){}
		for _, step := range []string{"handshake", "acquire", "subscribe", "renew", "release"} {
			if step != "handshake" || cfg.userClient != nil { // Open has already completed the handshake
				steps[step] = func(t *testing.T) { newFaultEnv(t, cfg).resetAt(step, delay) }
			}
		}
		concurrently(t, steps)
	})
}

func (e *faultEnv) resetAt(step string, delay delayMode) {
	word := map[string]string{
		"handshake": "replication", "acquire": e.acquireSHA, "subscribe": subscribeCommand, "renew": e.renewSHA, "release": e.releaseSHA,
	}[step]
	if step != "handshake" {
		e.must(e.client.Ping(e.Context())) // The handshake must not count against faultTTL.
		e.link.ClearHistory()
	}
	delay.start(e.link, word)
	unblock := func() error { return nil }
	if step == "subscribe" { // only a waiter subscribes
		held := e.lock(e.other, "k", nil)
		unblock = func() error { return storetest.Unlock(held) }
	}
	done := make(chan struct{})
	defer func() { <-done }() // A failure after the end of the test would panic.
	broken := async(func() error {
		defer close(done)
		delay.wait(e.link, e, word)
		e.link.Reset()
		e.link.Resume()
		return unblock()
	})
	ttl := time.Minute
	if step == "acquire" || step == "subscribe" { // The reset may hit an acquire.
		ttl = faultTTL.TTL
	}
	l := e.acquire("k", ttl)
	err := l.Extend(e.Context(), time.Hour)
	if step == "renew" && errors.Is(err, holdfast.ErrUnavailable) {
		err = l.Extend(e.Context(), time.Hour)
	}
	e.must(err)
	err = storetest.Unlock(l)
	if step == "release" && errors.Is(err, holdfast.ErrUnavailable) {
		err = storetest.Unlock(l)
	}
	if err != nil {
		e.Errorf("Unlock: %v", err)
	}
	e.must(testutil.Receive(e, "the connection reset", broken))
	e.closeClient()
	e.checkNoLeftovers()
}

// A user's client resends a request by itself, which the engine cannot see.
func TestResentReleaseOfAnAdoptedHandle(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{userClient: &redis.Options{ReadTimeout: waitTimeout}})
	h, err := e.acquire("k", time.Minute).Detach(t.Context())
	e.must(err)
	adopted, err := e.other.Adopt(t.Context(), h, nil)
	e.must(err)
	e.link.HoldReplies(e.releaseSHA)
	release := async(func() error { return e.client.Release(t.Context(), h) })
	e.link.WaitReply(t, e.releaseSHA)
	e.link.Reset()
	e.link.Resume()
	if err := testutil.Receive(e, "Release", release); !errors.Is(err, holdfast.ErrUnknown) {
		t.Errorf("Release: %v, want %v", err, holdfast.ErrUnknown)
	}
	e.unlock(adopted)
}

// TestFaultRetryRefused loses the reply to an acquire and refuses the connections on
// which a user-supplied client retries it. The hold must be released in the background.
func TestFaultRetryRefused(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{userClient: &redis.Options{}, timeout: 8 * time.Second})
	e.waitConnected()
	e.unlock(e.acquire("first", time.Minute)) // also writes the registry record
	e.link.HoldReplies(e.acquireSHA)
	try := async(func() error { return acquireCalls["TryLock"](t.Context(), e.client.Mutex("k", nil)) })
	e.link.WaitReply(t, e.requestPattern(e.acquireSHA, "k"))
	e.link.Refuse()
	e.link.Reset()
	if err := testutil.Receive(e, "TryLock", try); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Errorf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
	}
	e.link.Heal()
	e.closeClient()
	e.checkNoLeftovers()
}

// TestFaultRetryLate delays an acquire until a user-supplied client has retried it and
// the lock has been released. The request is still within its deadline and creates an
// orphaned hold, which the client must release.
func TestFaultRetryLate(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{userClient: &redis.Options{ReadTimeout: 2500 * time.Millisecond}, timeout: 8 * time.Second})
	e.waitConnected()
	const name = "k"
	e.link.DropRequests(e.acquireSHA)
	var l *holdfast.Lease
	lock := async(func() (err error) { l, err = e.client.Mutex(name, nil).Lock(e.Context()); return err })
	e.link.WaitRequest(e.T, e.requestPattern(e.acquireSHA, name))
	e.link.Resume()
	e.must(testutil.Receive(e, "Lock", lock))
	e.unlock(l)
	if reply := e.link.Replay(e.firstRequest(e.acquireSHA, name))[0]; !isGrant(reply) {
		t.Fatalf("the late acquire got %v, want a grant", reply)
	}
	e.link.Heal()
	e.closeClient()
	e.checkNoLeftovers()
}

// TestOpenConnectionReset checks that a reset during Open returns ErrUnavailable. It
// must not return ErrUnknown, because Open acquires nothing.
func TestOpenConnectionReset(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		link := redistest.NewLink(t, e.Addr())
		link.HoldReplies("replication")
		opened := make(chan error, 1)
		go func() {
			_, err := redisstore.Open(e.Context(), e.url(link.Addr()), longTimeout)
			opened <- err
		}()
		for range 2 { // Open tries the handshake twice.
			link.WaitRequest(e, "replication")
			link.ClearHistory()
			link.Reset()
		}
		if err := <-opened; !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrUnknown) {
			e.Errorf("Open: %v, want ErrUnavailable", err)
		}
	})
}
