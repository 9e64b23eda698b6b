package quorum_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestRedisThreeNodes checks on real Redis that a quorum excludes and hands over with
// all servers and with two, and grants nothing once a majority has lost its data.
func TestRedisThreeNodes(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	a, b := q.client(clientConfig{}), q.client(clientConfig{})
	opts := &holdfast.MutexOptions{TTL: 10 * time.Minute}

	first := q.lockOnAll(a, "handover", opts)
	granted := make(chan *holdfast.Lease, 1)
	go func() {
		l, err := b.Mutex("handover", opts).Lock(t.Context())
		if err != nil {
			t.Errorf("Lock: %v", err)
		}
		granted <- l
	}()
	testutil.Eventually(t, "the waiter has subscribed", func() bool {
		return slices.ContainsFunc(q.servers, func(s *redistest.Server) bool {
			return len(s.Do("PUBSUB", "CHANNELS", "*handover*").([]any)) > 0
		})
	})
	if len(granted) > 0 {
		t.Fatal("Lock returned while another client held the lock")
	}
	q.unlock(first)
	second := testutil.Receive(t, "the waiter's lease", granted)
	if second.Token() <= first.Token() {
		t.Errorf("token %d came after %d", second.Token(), first.Token())
	}
	q.unlock(second)
	q.waitReleased("handover")

	q.servers[0].Kill()
	q.alternate(a, b, 4, opts)

	q.servers[1].Kill()
	if _, err := a.Mutex("down", opts).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
		t.Fatalf("TryLock with two servers down: %v, want %v", err, holdfast.ErrNoQuorum)
	}

	q.servers[0].Restart()
	q.servers[1].Restart()
	_, err := q.client(clientConfig{}).Mutex("restarted", opts).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "in quarantine") {
		t.Fatalf("TryLock after two servers restarted empty: %v, want a quarantine error", err)
	}
}

// Servers drop the token counter of a lock that is idle for longer than token_ttl. The
// next token is still greater, although the next client's clock is ten minutes behind.
func TestRedisTokenCountersExpire(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{Clock: true})
	q.options.TokenTTL = time.Minute
	ahead, behind := q.client(clientConfig{clock: 5 * time.Minute}), q.client(clientConfig{clock: -5 * time.Minute})
	for _, name := range []string{"first", "second"} {
		l := q.lockOnAll(ahead, name, nil)
		q.unlock(l)
		q.waitReleased(name)
		q.unlock(q.lock(behind, "another", nil))
		for i, s := range q.servers {
			counter := "{" + name + "}:hf:token"
			before := s.Do("EXISTS", counter)
			s.Skew(q.options.TokenTTL)
			if after := s.Do("EXISTS", counter); before != int64(1) || after != int64(0) {
				t.Fatalf("server %d: EXISTS = %v for the counter of %q, and %v after its TTL; want 1 and 0", i, before, name, after)
			}
		}
		next := q.lock(behind, name, nil)
		if next.Token() <= l.Token() {
			t.Errorf("%q: token %d came after %d", name, next.Token(), l.Token())
		}
		q.unlock(next)
	}
}

// Another Redlock library's lock is held even if its majority includes a silent server.
func TestRedisForeignHoldOnBareMajority(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	q.options.Layout = redisstore.StringLayout
	values := map[string]string{"short": "c2VjcmV0==", "long": strings.Repeat("x", 1000)}
	for name, value := range values {
		q.servers[0].Do("SET", name, value, "EX", "3600")
		q.servers[1].Do("SET", name, value, "EX", "3600")
	}
	q.servers[0].Freeze()
	c := q.client(clientConfig{})
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	for name := range values {
		if _, err := c.Mutex(name, &holdfast.MutexOptions{TTL: time.Hour}).TryLock(ctx); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryLock(%q) = %v, want ErrHeld", name, err)
		}
	}
}
