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
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// releaseOne acquires and releases a lock with the given URL parameters.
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
	if err := storetest.Unlock(lease); err != nil {
		t.Errorf("Unlock: %v", err)
	}
}

// A release pushes the expiring list element on which python-redis-lock waiters block.
func TestPythonPeersAreWoken(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	m := s.Monitor() // the list expires too soon to be read reliably
	for parameters, want := range map[string][]string{
		"prefix=lock:&peers=python-redis-lock": {"del lock-signal:a:b", "lpush lock-signal:a:b 1", "pexpire lock-signal:a:b 1000"},
		"prefix=lock:":                         nil,
	} {
		releaseOne(t, s.Addr(), parameters, "a:b")
		var got []string
		for _, c := range m.Commands() {
			if command := strings.Join(c.Args, " "); strings.Contains(command, "lock-signal:") {
				got = append(got, command)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: a release sent %q, want %q", parameters, got, want)
		}
	}
}

// A release publishes the lock's key on the channel of Spring's registry.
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
		t.Errorf("ReceiveMessage = %+v, %v", m, err)
	}
}

// A release succeeds even if the server refuses the commands that wake peers.
func TestPeersThatCannotBeWoken(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "LPUSH", ""}})
	releaseOne(t, s.Addr(), "prefix=lock:&peers=python-redis-lock", "a")
	if n := s.Do("EXISTS", "lock:a"); n != int64(0) {
		t.Error("the lock was not released")
	}
}

// Options that cannot share locks with the peer library are rejected with a remedy.
func TestPeersValidation(t *testing.T) {
	clearEnv(t)
	for query, want := range map[string]string{
		"peers=spring":                                         "requires layout=string",
		"peers=python-redis-lock&prefix=lock:":                 "requires layout=string",
		"layout=string&peers=python-redis-lock":                "use prefix=lock:",
		"layout=string&peers=spring":                           "as in prefix=jobs:",
		"layout=string&peers=spring&prefix=jobs":               "as in prefix=jobs:",
		"layout=string&peers=java":                             "python-redis-lock or spring",
		"layout=string&peers=spring&prefix=jobs:":              "",
		"layout=string&peers=python-redis-lock&prefix=lock:a:": "",
	} {
		_, _, err := parseURL("redis://host?" + query)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", query, err, want)
		}
	}
}

// Clients with peers=none and peers=any wake each other, so the setting can be rolled
// out gradually.
func TestMixedPeersSettings(t *testing.T) {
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
			waited <- errors.Join(err, storetest.Unlock(lease))
		}()
		testutil.Eventually(t, "the waiter has subscribed", func() bool {
			return s.Do("PUBSUB", "NUMSUB", "{"+name+"}:hf:free").([]any)[1] != int64(0)
		})
		if err := errors.Join(storetest.Unlock(held), <-waited); err != nil {
			t.Errorf("waiting for client %d: %v", i, err)
		}
	}
}
