package dial_test

import (
	"cmp"
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

func noEnv(string) string { return "" }

func newClient(t *testing.T, url string) *redis.Client {
	t.Helper()
	config, err := redisurl.Parse(url, noEnv)
	if err != nil {
		t.Fatal(err)
	}
	rdb := dial.NewClient(config.Redis, cmp.Or(config.Params.Timeout, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func sendAppend(ctx context.Context, rdb *redis.Client) error {
	return rdb.Append(ctx, "app:key", "x").Err()
}

// Reads and writes get the whole timeout. Dialing and waiting for the pool get half.
func TestTimeouts(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{0: dial.DefaultTimeout, time.Second: time.Second} {
		var o redis.Options
		dial.ApplyDefaults(&o, timeout)
		for name, got := range map[string]time.Duration{
			"dial": 2 * o.DialTimeout, "pool": 2 * o.PoolTimeout, "read": o.ReadTimeout - dial.DeadlineSlack, "write": o.WriteTimeout - dial.DeadlineSlack,
		} {
			if got != want {
				t.Errorf("%v: the %s timeout corresponds to %v, want %v", timeout, name, got, want)
			}
		}
	}
}

// A closed port is dialed only once.
func TestRefusedDial(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	s.Kill()
	config, err := redisurl.Parse(s.URL(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	var dials atomic.Int32
	config.Redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		dials.Add(1)
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	rdb := dial.NewClient(config.Redis, time.Minute)
	defer rdb.Close()
	if err := sendAppend(t.Context(), rdb); err == nil {
		t.Error("a request to a dead server succeeded")
	}
	if n := dials.Load(); n != 1 {
		t.Errorf("%d dials, want 1", n)
	}
}

// A request to a stopped server ends at its context's deadline, not at the read timeout.
func TestDeadlineWhileReading(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	rdb := newClient(t, s.URL()+"?timeout=1h")
	if err := sendAppend(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	s.Freeze()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- sendAppend(ctx, rdb) }()
	if testutil.Receive(t, "the end of the request", done) == nil {
		t.Error("a request to a stopped server succeeded")
	}
}

// A request whose reply is lost is not retried.
func TestSentOnce(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	link := redistest.NewLink(t, s.Addr())
	rdb := newClient(t, "redis://"+link.Addr()+"?timeout=1m")
	link.HoldReplies("append")
	result := make(chan error)
	go func() { result <- sendAppend(t.Context(), rdb) }()
	link.WaitReply(t, "append")
	link.Reset()
	if err := <-result; err == nil {
		t.Error("the request succeeded although its reply was lost")
	}
	if n := len(link.Requests("append")); n != 1 {
		t.Errorf("%d requests, want 1", n)
	}
}

// Connection setup takes one request, or two if a database is selected.
func TestConnectionSetupRequests(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	for path, want := range map[string][]string{
		"":   {"hello", "append"},
		"/1": {"hello", "select", "append"},
	} {
		link := redistest.NewLink(t, s.Addr())
		if err := sendAppend(t.Context(), newClient(t, "redis://"+link.Addr()+path)); err != nil {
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

// Connections that were closed while idle cause no errors.
func TestRestartWhileIdle(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	rdb := newClient(t, s.URL())
	for range 3 {
		if err := sendAppend(t.Context(), rdb); err != nil {
			t.Fatal(err)
		}
		s.Restart()
	}
}

// A server or proxy without HELLO works.
func TestNoHello(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "right", Args: []string{"--rename-command", "HELLO", ""}})
	if err := sendAppend(t.Context(), newClient(t, s.URL())); err != nil {
		t.Error(err)
	}
}

// A replica is asked as the master's user, even if that has no password.
func TestReplicaClientOfUserWithoutPassword(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	s.Do("ACL", "SETUSER", "app", "on", "nopass", "+@all")
	master := redis.NewClient(&redis.Options{Addr: s.Addr(), Username: "app", AuthEmptyPassword: true})
	defer master.Close()
	replica, err := dial.NewReplicaClient(master, s.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer replica.Close()
	if user, err := replica.Do(t.Context(), "acl", "whoami").Text(); user != "app" {
		t.Errorf("the user is %q, %v; want app", user, err)
	}
}
