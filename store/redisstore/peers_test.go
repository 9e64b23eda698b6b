package redisstore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// releaseOne takes and releases a lock with some parameters.
func releaseOne(t *testing.T, addr, parameters, name string) {
	t.Helper()
	c, err := Open(t.Context(), "redis://"+addr+"/?timeout=20s&layout=string&"+parameters, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(context.Background()) }()
	lease, err := c.Mutex(name, nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := lease.Unlock(); err != nil {
		t.Errorf("Unlock: %v", err)
	}
}

// TestPythonPeersAreWoken: a release leaves the element for which a waiter of
// python-redis-lock blocks, and which ends by itself.
func TestPythonPeersAreWoken(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	m := s.Monitor() // the list expires too soon to be read reliably
	for parameters, want := range map[string][]string{
		"prefix=lock:&peers=python-redis-lock": {"del lock-signal:a:b", "lpush lock-signal:a:b 1", "pexpire lock-signal:a:b 1000"},
		"prefix=lock:":                         nil,
	} {
		releaseOne(t, s.Addr(), parameters, "a:b")
		var got []string
		for _, c := range m.Seen() {
			if command := strings.Join(c.Args, " "); strings.Contains(command, "lock-signal:") {
				got = append(got, command)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: a release sent %q, want %q", parameters, got, want)
		}
	}
}

// TestSpringPeersAreWoken: a release is published where waiters of Spring's
// registry listen, with the lock's key as the message.
func TestSpringPeersAreWoken(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr()})
	defer rdb.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	sub := rdb.PSubscribe(ctx, "app:jobs-channel:*")
	defer sub.Close()
	if _, err := sub.Receive(ctx); err != nil {
		t.Fatal(err)
	}
	releaseOne(t, s.Addr(), "prefix=app:jobs:&peers=spring", "a:b")
	m, err := sub.ReceiveMessage(ctx)
	if err != nil || m.Channel != "app:jobs-channel:app:jobs:a:b" || m.Payload != "app:jobs:a:b" {
		t.Errorf("heard %+v, %v", m, err)
	}
}

// TestPeersThatCannotBeWoken: a release frees the lock though the server refuses
// to wake others.
func TestPeersThatCannotBeWoken(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "LPUSH", ""}})
	releaseOne(t, s.Addr(), "prefix=lock:&peers=python-redis-lock", "a")
	if n := s.Do("EXISTS", "lock:a"); n != int64(0) {
		t.Error("the lock is still there")
	}
}

// TestPeersNeed: an option that would share nothing is refused, with what to
// write.
func TestPeersNeed(t *testing.T) {
	for query, says := range map[string]string{
		"peers=spring":                                         "give both",
		"peers=python-redis-lock&prefix=lock:":                 "give both",
		"layout=string&peers=python-redis-lock":                "use prefix=lock:",
		"layout=string&peers=spring":                           "as in prefix=jobs:",
		"layout=string&peers=spring&prefix=jobs":               "as in prefix=jobs:",
		"layout=string&peers=java":                             "python-redis-lock or spring",
		"layout=string&peers=spring&prefix=jobs:":              "",
		"layout=string&peers=python-redis-lock&prefix=lock:a:": "",
	} {
		_, err := parse("redis://host?"+query, noEnv)
		if says == "" && err != nil || says != "" && (err == nil || !strings.Contains(err.Error(), says)) {
			t.Errorf("%s: %v, want %q", query, err, says)
		}
	}
}

// TestPollsWhilePeersTakeTurns: a waiter looks more often while those who tell
// nobody of their releases hand the lock round: with pollHidden alone they kept it
// for most of the time.
func TestPollsWhilePeersTakeTurns(t *testing.T) {
	const ours = "285475da-9152-4c83-822a-67ee2f116a79:1234567890123456789"
	var h hub
	var lock topic
	for i, x := range []struct {
		holder string
		want   time.Duration
	}{
		{"a", pollHidden},
		{"a", pollHidden},
		{"b", pollMoving},
		{"c", pollMoving},
		{"c", pollHidden},
		{ours, pollHidden}, // who tells of it
		{"c", pollMoving},
	} {
		if got := h.poll(&lock, x.holder); got != x.want {
			t.Errorf("%d: after finding %q it looks every %v, want %v", i, x.holder, got, x.want)
		}
	}
}

// TestPeersNoneOneByOne: clients that no longer expect other libraries and clients
// that still do wake each other, so that the option may be given to one after the
// other.
func TestPeersNoneOneByOne(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second) // less than a TTL
	defer cancel()
	var clients [2]*holdfast.Client
	for i, peers := range []string{"any", "none"} {
		c, err := Open(ctx, "redis://"+s.Addr()+"/?timeout=20s&layout=string&peers="+peers, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close(context.Background()) }()
		clients[i] = c
	}
	for i, name := range []string{"a", "b"} {
		held, err := clients[i].Mutex(name, nil).Lock(ctx)
		if err != nil {
			t.Fatal(err)
		}
		waited := make(chan error, 1)
		go func() {
			lease, err := clients[1-i].Mutex(name, nil).Lock(ctx)
			waited <- errors.Join(err, lease.Unlock())
		}()
		testutil.Eventually(t, "the waiter has subscribed", func() bool {
			return s.Do("PUBSUB", "NUMSUB", "{"+name+"}:hf:free").([]any)[1] != int64(0)
		})
		if err := errors.Join(held.Unlock(), <-waited); err != nil {
			t.Errorf("waiting for client %d: %v", i, err)
		}
	}
}
