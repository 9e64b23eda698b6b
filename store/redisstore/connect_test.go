package redisstore

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestTimeouts: nothing in go-redis waits longer than one request may take, and
// what comes before the sending half as long.
func TestTimeouts(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{0: defaultTimeout, time.Second: time.Second} {
		var o redis.Options
		bound(&o, timeout)
		for name, got := range map[string]time.Duration{
			"dial": 2 * o.DialTimeout, "pool": 2 * o.PoolTimeout, "read": o.ReadTimeout, "write": o.WriteTimeout,
		} {
			if got != want {
				t.Errorf("%v: %s is bound to %v, want %v", timeout, name, got, want)
			}
		}
	}
}

// TestRefusedDial: a port that refuses is dialled once, and not again for as
// long as the request may take.
func TestRefusedDial(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	s.Kill()
	set, err := parse(s.URL(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	var dials atomic.Int32
	set.redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		dials.Add(1)
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	rdb := newClient(set.redis, 0)
	defer rdb.Close()
	if err := outside(t.Context(), rdb); err == nil {
		t.Error("a dead server has answered")
	}
	if n := dials.Load(); n != 1 {
		t.Errorf("%d dials, want 1", n)
	}
}

// TestDeadlineWhileReading: a request ends with its context, though the server
// hangs and the connection's own timeout is far.
func TestDeadlineWhileReading(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	rdb := dial(t, s.URL()+"?timeout=1h")
	if err := outside(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	s.Stop()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- outside(ctx, rdb) }()
	if testutil.Receive(t, "the end of the request", done) == nil {
		t.Error("a stopped server has answered")
	}
}

// TestSentOnce: a request without an answer is not sent again.
func TestSentOnce(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	link := redistest.NewLink(t, s.Addr())
	rdb := dial(t, "redis://"+link.Addr()+"?timeout=1m")
	link.HoldReplies("append")
	said := make(chan error)
	go func() { said <- outside(t.Context(), rdb) }()
	link.WaitReply(t, "append")
	link.Reset()
	if err := <-said; err == nil {
		t.Error("a lost reply has arrived")
	}
	if n := len(link.Requests("append")); n != 1 {
		t.Errorf("%d requests, want 1", n)
	}
}

// TestNoChatter: a connection costs one request before the first of ours, two
// with a database.
func TestNoChatter(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	for path, want := range map[string][]string{
		"":   {"hello", "append"},
		"/1": {"hello", "select", "append"},
	} {
		link := redistest.NewLink(t, s.Addr())
		if err := outside(t.Context(), dial(t, "redis://"+link.Addr()+path)); err != nil {
			t.Fatal(err)
		}
		got := link.Requests("")
		if len(got) != len(want) {
			t.Errorf("%q: %d requests, want %d: %q", path, len(got), len(want), got)
			continue
		}
		for i, command := range want {
			if !strings.Contains(got[i], command) {
				t.Errorf("%q: request %d is %q, want %s", path, i+1, got[i], command)
			}
		}
	}
}

// TestRestartUnnoticed: connections that died while they were idle cost nothing.
func TestRestartUnnoticed(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	rdb := dial(t, s.URL())
	for range 3 {
		if err := outside(t.Context(), rdb); err != nil {
			t.Fatal(err)
		}
		s.Restart()
	}
}

// TestNoHello: a server or proxy that does not know HELLO is as good.
func TestNoHello(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "right", Args: []string{"--rename-command", "HELLO", ""}})
	if err := outside(t.Context(), dial(t, s.URL())); err != nil {
		t.Error(err)
	}
}

// TestUnfitClient: a client that no lock could be kept with is refused by New, also a
// variable that nobody has set yet.
func TestUnfitClient(t *testing.T) {
	ring := redis.NewRing(&redis.RingOptions{Addrs: map[string]string{"a": answering(t, func(net.Conn) {})}})
	defer ring.Close()
	for _, rdb := range []redis.UniversalClient{nil, (*redis.Client)(nil), (*redis.ClusterClient)(nil), ring} {
		if _, err := New(rdb, nil); !errors.Is(err, holdfast.ErrInvalid) {
			t.Errorf("New(%T): %v, want %v", rdb, err, holdfast.ErrInvalid)
		}
	}
}

// TestOnConnect: a client that logs in by itself on each connection can keep locks.
func TestOnConnect(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "right"})
	rdb := redis.NewClient(&redis.Options{
		Addr:      s.Addr(),
		OnConnect: func(ctx context.Context, conn *redis.Conn) error { return conn.Auth(ctx, "right").Err() },
	})
	defer rdb.Close()
	c, err := New(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if err := c.Ping(t.Context()); err != nil {
		t.Error(err)
	}
}
