//go:build soak

package integration

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestSubscriptionRestored checks that notifications wake a waiter again after its
// pub/sub connection was killed.
func TestSubscriptionRestored(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		a, b := e.open("peers=none"), e.open("peers=none")
		l := e.lock(a, "k", longTTL)
		channel := e.nativeChannel("k")
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(e.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		for range 3 {
			e.waitSubscribed(channel)
			before := e.subscriberIDs()
			e.Do("CLIENT", "KILL", "TYPE", "pubsub")
			testutil.Eventually(e, "the subscriber reconnects", func() bool { now := e.subscriberIDs(); return now != "" && now != before })
		}
		e.waitSubscribed(channel)
		e.waitNoPolling()
		e.unlock(l)
		select {
		case err := <-granted:
			if err != nil {
				e.Error(err)
			}
		case <-time.After(waitTimeout):
			e.Errorf("the waiter was not woken within %v", waitTimeout)
		}
	})
}

// subscriberIDs returns the concatenated IDs of the pub/sub connections.
func (e *testEnv) subscriberIDs() (ids string) {
	e.Helper()
	for line := range strings.Lines(e.Do("CLIENT", "LIST", "TYPE", "pubsub").(string)) {
		id, _, _ := strings.Cut(line, " ")
		ids += id
	}
	return ids
}

// waitNoPolling waits for a second in which a waiter only refreshes its ticket.
func (e *testEnv) waitNoPolling() {
	e.Helper()
	m := e.Monitor()
	testutil.Eventually(e, "polling stops", func() bool {
		time.Sleep(time.Second)
		return !slices.Contains(sentCommands(m), "evalsha")
	})
}

// TestRevocationChannelDenied checks that a user without permission for the revocation
// channel still receives release notifications and does not poll.
func TestRevocationChannelDenied(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{ACL: []string{
		"app on nopass ~* &redisson_lock__channel:* &*:hf:queue* +@all",
		"poller on nopass ~* resetchannels +@all",
	}}
	e := newEnv(t, redistest.Start(t, spec), redisstore.HashLayout)
	down := make(chan error, 10)
	c := mustOpen(t, e.url("app:x@"+e.Addr()), &holdfast.Options{Observer: func(_ context.Context, event holdfast.Event) {
		if event.Kind == holdfast.SubscriptionDown {
			down <- event.Err
		}
	}})
	defer c.Close(t.Context())
	l := e.lock(e.open(), "k", longTTL)
	next := async(func() error {
		return c.Do(t.Context(), "k", noop)
	})
	e.waitSubscribed(e.channel("k"))
	other := e.lock(c, "other", longTTL) // makes the client subscribe to revocations
	if err := <-down; !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("subscription error = %v, want ErrRefused", err)
	}
	e.Do("CLIENT", "KILL", "TYPE", "pubsub") // the client then subscribes to both channels at once
	e.waitSubscribed(e.channel("k"))
	poller := e.openAt("poller:x@" + e.Addr())
	ctx, cancel := context.WithCancel(t.Context())
	polled := async(func() error {
		_, err := poller.Mutex("k", longTTL).Lock(ctx)
		return err
	})
	monitor := e.Monitor()
	attempts := map[string]int{}
	testutil.Eventually(e, "the client without channel permissions has polled six times", func() bool {
		for _, command := range monitor.Commands() {
			for _, client := range []*holdfast.Client{c, poller} {
				if command.From != "lua" && !isRefresh(command) && slices.ContainsFunc(command.Args, func(arg string) bool { return strings.HasPrefix(arg, client.ID()+":") }) {
					attempts[client.ID()]++
				}
			}
		}
		return attempts[poller.ID()] >= 6
	})
	if n := attempts[c.ID()]; n > 2 { // one attempt may have been in flight
		t.Errorf("the subscribed waiter made %d attempts, want at most 2", n)
	}
	cancel()
	<-polled
	e.unlock(other)
	e.unlock(l)
	if err := <-next; err != nil {
		t.Error(err)
	}
}

// TestSubscriberReconnectBackoff changes the password of a client that holds a lock. Its
// subscriber must back off between the refused connections.
func TestSubscriberReconnectBackoff(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	for name, connect := range map[string]func(*redis.Options) *redis.Client{
		"server": redis.NewClient,
		"sentinel": func(o *redis.Options) *redis.Client {
			f := failoverOptions(g)
			f.Username, f.Password, f.Dialer, f.MaxRetries = o.Username, o.Password, o.Dialer, o.MaxRetries
			return redis.NewFailoverClient(f)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, g.Master(), redisstore.HashLayout)
			user := rand.Text()
			e.Do("ACL", "SETUSER", user, "on", ">old", "~*", "&*", "+@all")
			var dials atomic.Int32
			rdb := connect(&redis.Options{
				Addr: e.Addr(), Username: user, Password: "old", MaxRetries: -1,
				Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
					if addr == e.Addr() {
						dials.Add(1)
					}
					return new(net.Dialer).DialContext(ctx, network, addr)
				},
			})
			defer rdb.Close()
			c, err := redisstore.New(rdb, &redisstore.Options{Prefix: e.prefix})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(canceledContext())
			e.lock(c, "k", &holdfast.MutexOptions{TTL: 5 * time.Minute})
			testutil.Eventually(e, "the client has subscribed", func() bool {
				return regexp.MustCompile("cmd=subscribe user=" + user).MatchString(e.Do("CLIENT", "LIST").(string))
			})
			e.Do("ACL", "SETUSER", user, "resetpass", ">new")
			e.Do("CLIENT", "KILL", "USER", user)
			before, start := dials.Load(), time.Now()
			testutil.Eventually(e, "the client has dialed 30 times", func() bool { return dials.Load() >= before+30 })
			if took := time.Since(start); took < 1600*time.Millisecond { // a busy machine takes longer
				t.Errorf("30 dials took %v, want at least 1.6s", took)
			}
		})
	}
}

// A lock that passes from ticket to ticket sends no message to a waiter without one.
func TestWaiterQueuesAfterItsTicketWasRefused(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	e := newEnv(t, s, redisstore.HashLayout)
	l, c := e.lock(e.open(), "k", &holdfast.MutexOptions{TTL: time.Hour}), e.open()
	e.unlock(e.lock(c, "other", nil))
	s.Do("CONFIG", "SET", "min-replicas-to-write", 1)
	got := async(func() error { return c.Do(t.Context(), "k", noop) })
	time.Sleep(time.Second) // until the waiter has subscribed and tried again
	s.Do("CONFIG", "SET", "min-replicas-to-write", 0)
	start := time.Now()
	testutil.Eventually(t, "the waiter has a ticket", func() bool { return s.Do("EXISTS", e.queueKey("k")) == int64(1) })
	if waited := time.Since(start); waited > 5*time.Second {
		t.Errorf("the waiter queued only after %v", waited)
	}
	e.unlock(l)
	if err := <-got; err != nil {
		t.Error(err)
	}
}
