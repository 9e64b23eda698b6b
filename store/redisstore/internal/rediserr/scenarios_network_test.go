package rediserr_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

func deadServer(t *testing.T) []error { return requestTo("redis://" + deadAddr(t))(t) }

var deadSentinel scenario = func(t *testing.T) []error {
	return requestTo("redis+sentinel://" + deadAddr(t) + "/master")(t)
}

var missingSocket scenario = func(t *testing.T) []error {
	return requestTo(redistest.Start(t, redistest.Spec{Unix: true}).URL() + ".missing")(t)
}

// backlogFull connects to a stopped server whose listen backlog is full.
func backlogFull(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--tcp-backlog", "1"}})
	s.Freeze()
	testutil.Eventually(t, "the backlog is full", func() bool {
		c, err := net.DialTimeout("tcp", s.Addr(), 200*time.Millisecond)
		if err == nil {
			t.Cleanup(func() { _ = c.Close() })
		}
		return err != nil
	})
	return requestTo(s.URL() + "?timeout=400ms")(t)
}

// stoppedServer connects to a stopped server. The kernel still accepts the connection.
func stoppedServer(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	s.Freeze()
	rdb := newPlainClient(t, s.URL())
	rdb.Options().ReadTimeout = 100 * time.Millisecond
	return []error{classify(appendInScript(t.Context(), rdb))}
}

// masterDead kills a master that has no replica left to promote.
func masterDead(t *testing.T) []error {
	g := redistest.StartGroup(t, redistest.Spec{})
	rdb := newClient(t, g.URL())
	if err := appendInScript(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	master := g.Master()
	for _, s := range g.Servers {
		if s != master {
			s.Kill()
		}
	}
	master.Kill()
	return []error{classify(appendInScript(t.Context(), rdb))}
}

var exhaustedPool scenario = func(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	config, err := redisurl.Parse("redis://"+link.Addr(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	config.Redis.PoolSize = 1
	dial.ApplyDefaults(config.Redis, time.Minute)
	config.Redis.PoolTimeout = 50 * time.Millisecond
	rdb := redis.NewClient(config.Redis)
	link.HoldReplies("append")
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = appendDirectly(t.Context(), rdb)
	}()
	link.WaitReply(t, "append")
	err = rediserr.Classify(appendDirectly(t.Context(), rdb), rediserr.FromClient)
	_ = rdb.Close()
	<-done
	return []error{err}
}

// closedDuringHello connects to a listener that closes every connection, like a proxy
// without backends.
var closedDuringHello scenario = func(t *testing.T) []error {
	return requestTo("redis://" + serve(t, func(c net.Conn) { _, _ = c.Read(make([]byte, 4096)) }))(t)
}

var resetDuringHello scenario = func(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	link.HoldReplies()
	result := make(chan []error)
	go func() { result <- requestTo("redis://" + link.Addr())(t) }()
	link.WaitReply(t, "hello")
	link.Reset()
	return <-result
}

// The remaining scenarios fail while a request is in flight.

func stoppedAfterConnect(t *testing.T) []error {
	s, rdb := connected(t)
	rdb.Options().ReadTimeout = 50 * time.Millisecond
	s.Freeze()
	return []error{classify(appendDirectly(t.Context(), rdb))}
}

// connected returns a server and a client with an open connection to it.
func connected(t *testing.T) (*redistest.Server, *redis.Client) {
	t.Helper()
	s := redistest.Start(t, redistest.Spec{})
	rdb := newPlainClient(t, s.URL())
	if err := appendDirectly(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	return s, rdb
}

func expiredContext(t *testing.T) []error {
	_, rdb := connected(t)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	err := classify(appendDirectly(ctx, rdb))
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want context.DeadlineExceeded", err)
	}
	return []error{err}
}

func closedDuringRequest(t *testing.T) []error {
	s, rdb := connected(t)
	result := make(chan error)
	go func() { result <- rdb.BLPop(t.Context(), 0, "nothing").Err() }()
	testutil.Eventually(t, "the client is blocked", func() bool {
		return strings.Contains(s.Do("INFO", "clients").(string), "blocked_clients:1")
	})
	s.Do("CLIENT", "KILL", "TYPE", "normal")
	return []error{classify(<-result)}
}

func resetDuringRequest(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	link.HoldReplies("append")
	rdb := newClient(t, "redis://"+link.Addr())
	result := make(chan error)
	go func() { result <- appendDirectly(t.Context(), rdb) }()
	link.WaitReply(t, "append")
	link.Reset()
	return []error{classify(<-result)}
}

// closedWhileSending sends a request that exceeds the server's query buffer.
func closedWhileSending(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Unix: true})
	s.Do("CONFIG", "SET", "client-query-buffer-limit", "1mb")
	rdb, long := newClient(t, s.URL()), strings.Repeat("x", 8<<20)
	var err error
	testutil.Eventually(t, "the write fails", func() bool { // the server sometimes reads the whole request
		err = classify(rdb.Append(t.Context(), "k", long).Err())
		return contains(err, "broken pipe")
	})
	return []error{err}
}

func TestClosedClient(t *testing.T) {
	rdb := newPlainClient(t, "redis://127.0.0.1")
	if err := rdb.Close(); err != nil {
		t.Fatal(err)
	}
	if err := classify(appendInScript(t.Context(), rdb)); !errors.Is(err, driver.ErrClosed) {
		t.Errorf("got %v, want ErrClosed", err)
	}
	if err := classify(nil); err != nil {
		t.Errorf("Classify(nil) = %v", err)
	}
	if !errors.Is(classify(redis.ErrPoolExhausted), driver.ErrUnavailable) {
		t.Error("ErrPoolExhausted is not classified as ErrUnavailable")
	}
	if !errors.Is(classify(net.ErrClosed), driver.ErrUnknown) {
		t.Error("net.ErrClosed is not classified as ErrUnknown")
	}
}
