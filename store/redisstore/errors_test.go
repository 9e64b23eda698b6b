package redisstore

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A provocation makes real servers, networks and certificates fail in one way, and
// returns what requests then came to: nothing if another process has looked at it.
type provocation func(*testing.T) []error

// says reports whether an error has all texts.
func says(err error, texts ...string) bool {
	return err != nil && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(err.Error(), text) })
}

// each is several provocations of the same error.
func each(all ...provocation) provocation {
	return func(t *testing.T) (errs []error) {
		for _, p := range all {
			errs = append(errs, p(t)...)
		}
		return errs
	}
}

// advising also wants the errors to have a remedy.
func (p provocation) advising(remedy string) provocation {
	return func(t *testing.T) []error {
		errs := p(t)
		for _, err := range errs {
			if !says(err, remedy) {
				t.Errorf("%v: want it to advise %q", err, remedy)
			}
		}
		return errs
	}
}

// at asks whoever is at a URL.
func at(url string) provocation {
	return func(t *testing.T) []error { return []error{classify(inside(t.Context(), reach(t, url)))} }
}

// insist asks at a URL until a text is in the error: what a server says before it
// closes a connection may be overtaken by the reset.
func insist(t *testing.T, text, url string) []error {
	t.Helper()
	var err error
	testutil.Eventually(t, "saying "+text, func() bool {
		err = classify(inside(t.Context(), reach(t, url)))
		return says(err, text)
	})
	return []error{err}
}

// deadAddr returns the address of a killed server.
func deadAddr(t *testing.T) string {
	t.Helper()
	s := redistest.Start(t, redistest.Spec{})
	s.Kill()
	return s.Addr()
}

func nobodyThere(t *testing.T) []error { return at("redis://" + deadAddr(t))(t) }

var deadSentinel provocation = func(t *testing.T) []error {
	return at("redis+sentinel://" + deadAddr(t) + "/master")(t)
}

var missingSocket provocation = func(t *testing.T) []error {
	return at(redistest.Start(t, redistest.Spec{Unix: true}).URL() + ".missing")(t)
}

// noRoom is a server that hangs, and for which the system accepts no more
// connections.
func noRoom(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--tcp-backlog", "1"}})
	s.Stop()
	testutil.Eventually(t, "full", func() bool {
		c, err := net.DialTimeout("tcp", s.Addr(), 200*time.Millisecond)
		if err == nil {
			t.Cleanup(func() { _ = c.Close() })
		}
		return err != nil
	})
	return at(s.URL() + "?timeout=400ms")(t)
}

// hangs is a server that hangs. The system still accepts connections for it.
func hangs(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	s.Stop()
	return at(s.URL() + "?timeout=100ms")(t)
}

// masterDead is a master without a successor.
func masterDead(t *testing.T) []error {
	g := redistest.StartGroup(t, redistest.Spec{})
	rdb := reach(t, g.URL())
	if err := inside(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	master := g.Master()
	for _, s := range g.Servers {
		if s != master {
			s.Kill()
		}
	}
	master.Kill()
	return []error{classify(inside(t.Context(), rdb))}
}

var crowdedPool provocation = func(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	set, err := parse("redis://"+link.Addr(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	set.redis.PoolSize = 1
	tame(set.redis, time.Minute)
	set.redis.PoolTimeout = 50 * time.Millisecond
	rdb := redis.NewClient(set.redis)
	link.HoldReplies("append")
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = outside(t.Context(), rdb)
	}()
	link.WaitReply(t, "append")
	err = classify(outside(t.Context(), rdb))
	_ = rdb.Close()
	<-done
	return []error{err}
}

// closedAtOnce is somebody who accepts connections and has no use for them, like a
// proxy without servers.
var closedAtOnce provocation = func(t *testing.T) []error {
	return at("redis://" + answering(t, func(c net.Conn) { _, _ = c.Read(make([]byte, 4096)) }))(t)
}

// answering returns an address at which each connection is handled, and closed.
func answering(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			handle(c)
			_ = c.Close()
		}
	}()
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return l.Addr().String()
}

var resetAtOnce provocation = func(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	link.HoldReplies()
	said := make(chan []error)
	go func() { said <- at("redis://" + link.Addr())(t) }()
	link.WaitReply(t, "hello")
	link.Reset()
	return <-said
}

// The following end while a request is on its way, or its answer.

// hungUp is a server that hangs when it was in use.
func hungUp(t *testing.T) []error {
	s, rdb := used(t)
	rdb.Options().ReadTimeout = 50 * time.Millisecond
	s.Stop()
	return []error{classify(outside(t.Context(), rdb))}
}

// used returns a server, and a client that has a connection to it.
func used(t *testing.T) (*redistest.Server, *redis.Client) {
	t.Helper()
	s := redistest.Start(t, redistest.Spec{})
	rdb := dial(t, s.URL())
	if err := outside(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	return s, rdb
}

func tooLate(t *testing.T) []error {
	_, rdb := used(t)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	err := classify(outside(ctx, rdb))
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("said %v: want context.DeadlineExceeded in it", err)
	}
	return []error{err}
}

func closedMeanwhile(t *testing.T) []error {
	s, rdb := used(t)
	said := make(chan error)
	go func() { said <- rdb.BLPop(t.Context(), 0, "nothing").Err() }()
	testutil.Eventually(t, "waiting", func() bool {
		return strings.Contains(s.Do("INFO", "clients").(string), "blocked_clients:1")
	})
	s.Do("CLIENT", "KILL", "TYPE", "normal")
	return []error{classify(<-said)}
}

func resetMeanwhile(t *testing.T) []error {
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	link.HoldReplies("append")
	rdb := reach(t, "redis://"+link.Addr())
	said := make(chan error)
	go func() { said <- outside(t.Context(), rdb) }()
	link.WaitReply(t, "append")
	link.Reset()
	return []error{classify(<-said)}
}

// closedWhileSending is a server that takes no request as long as this one.
func closedWhileSending(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Unix: true})
	s.Do("CONFIG", "SET", "client-query-buffer-limit", "1mb")
	rdb, long := reach(t, s.URL()), strings.Repeat("x", 8<<20)
	var err error
	testutil.Eventually(t, "closed before the end", func() bool { // one read may have taken it all
		err = classify(rdb.Append(t.Context(), "k", long).Err())
		return says(err, "broken pipe")
	})
	return []error{err}
}

func TestClosedClient(t *testing.T) {
	rdb := dial(t, "redis://127.0.0.1")
	if err := rdb.Close(); err != nil {
		t.Fatal(err)
	}
	if err := classify(inside(t.Context(), rdb)); !errors.Is(err, driver.ErrClosed) {
		t.Errorf("said %v: want ErrClosed", err)
	}
	if err := classify(nil); err != nil {
		t.Errorf("no error is %v", err)
	}
	if !errors.Is(classify(redis.ErrPoolExhausted), driver.ErrUnavailable) {
		t.Error("an exhausted pool is not unavailable")
	}
	if !errors.Is(classify(net.ErrClosed), driver.ErrUnknown) {
		t.Error("a connection that was closed meanwhile is not unknown")
	}
}
