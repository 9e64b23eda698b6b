package quorum_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestThreeServers checks on real Redis that a quorum excludes and hands over with
// all servers and with two, and grants nothing once a majority has lost its data.
func TestThreeServers(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	a, b := f.client(machine{}), f.client(machine{})
	opts := &holdfast.MutexOptions{TTL: 10 * time.Minute}

	first := f.everywhere(a, "handover", opts)
	granted := make(chan *holdfast.Lease, 1)
	go func() {
		l, err := b.Mutex("handover", opts).Lock(t.Context())
		if err != nil {
			t.Errorf("Lock: %v", err)
		}
		granted <- l
	}()
	testutil.Eventually(t, "the waiter has subscribed", func() bool {
		return slices.ContainsFunc(f.servers, func(s *redistest.Server) bool {
			return len(s.Do("PUBSUB", "CHANNELS", "*handover*").([]any)) > 0
		})
	})
	if len(granted) > 0 {
		t.Fatal("Lock returned while another client held the lock")
	}
	f.unlock(first)
	second := testutil.Receive(t, "the waiter's lease", granted)
	if second.Token() <= first.Token() {
		t.Errorf("token %d came after %d", second.Token(), first.Token())
	}
	f.unlock(second)
	f.nowhere("handover")

	f.servers[0].Kill()
	f.works(a, b, 4, opts)

	f.servers[1].Kill()
	if _, err := a.Mutex("down", opts).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
		t.Fatalf("TryLock with two servers down: %v, want %v", err, holdfast.ErrNoQuorum)
	}

	f.servers[0].Restart()
	f.servers[1].Restart()
	_, err := f.client(machine{}).Mutex("restarted", opts).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "in quarantine") {
		t.Fatalf("TryLock after two servers restarted empty: %v, want a quarantine error", err)
	}
}

// TestServersForgetCounters: the servers drop the token counter of a name that was
// idle for longer than token_ttl. The next token is greater all the same, though the
// next client's clock is ten minutes behind.
func TestServersForgetCounters(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{Clock: true})
	f.options.TokenTTL = time.Minute
	ahead, behind := f.client(machine{clock: 5 * time.Minute}), f.client(machine{clock: -5 * time.Minute})
	for _, name := range []string{"first", "second"} {
		l := f.everywhere(ahead, name, nil)
		f.unlock(l)
		f.nowhere(name)
		f.unlock(f.lock(behind, "another", nil))
		for i, s := range f.servers {
			counter := "{" + name + "}:hf:token"
			before := s.Do("EXISTS", counter)
			s.Skew(f.options.TokenTTL)
			if after := s.Do("EXISTS", counter); before != int64(1) || after != int64(0) {
				t.Fatalf("server %d had %v counters of %q, and %v after their TTL", i, before, name, after)
			}
		}
		next := f.lock(behind, name, nil)
		if next.Token() <= l.Token() {
			t.Errorf("%q: token %d came after %d", name, next.Token(), l.Token())
		}
		f.unlock(next)
	}
}
