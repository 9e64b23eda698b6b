package redistest_test

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func linked(t *testing.T) (*redistest.Server, *redistest.Link) {
	s := redistest.Start(t, redistest.Spec{})
	return s, redistest.NewLink(t, s.Addr())
}

func TestPlainLink(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	big := strings.Repeat("x", 1<<20)
	if got := say(t, c, "SET k "+big); got != "+OK" {
		t.Errorf("SET: %q", got)
	}
	if got := s.Do("GET", "k"); got != big {
		t.Errorf("of %d bytes, other %d arrived", len(big), len(got.(string)))
	}
	if got := len(l.Requests("SET")[0]); got < len(big) {
		t.Errorf("a request of %d bytes is seen as %d", len(big), got)
	}
	if got := say(t, c, "PING"); got != "+PONG" {
		t.Errorf("PING: %q", got)
	}
	if got := l.Connections(); got != 1 {
		t.Errorf("%d connections, want 1", got)
	}
	c.Close()
	testutil.Eventually(t, "the link has no connection", func() bool { return l.Connections() == 0 })
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
}

// A pipeline, cut anywhere, is seen as its requests; what is not RESP passes too.
func TestFraming(t *testing.T) {
	_, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	for _, b := range []byte("*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$2\r\n*1\r\n") {
		if _, err := c.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}
	l.WaitRequest(t, "ECHO")
	if got := l.Requests(""); len(got) != 2 || got[0] != "*1\r\n$4\r\nPING\r\n" {
		t.Errorf("seen %q", got)
	}
	inline := dial(t, "tcp", l.Addr())
	if _, err := inline.Write([]byte("ECHO inline\r\n")); err != nil {
		t.Fatal(err)
	}
	if got := hear(t, inline); got != "$6" {
		t.Errorf("got %q", got)
	}
}

func TestLinkWithTLS(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true})
	l := redistest.NewLink(t, s.Addr())
	config, err := s.TLSConfig()
	if err != nil {
		t.Fatal(err)
	}
	if got := say(t, tls.Client(dial(t, "tcp", l.Addr()), config), "PING"); got != "+PONG" {
		t.Errorf("PING: %q", got)
	}
}

func TestDelay(t *testing.T) {
	_, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	l.Delay(time.Hour)
	send(t, c, "PING")
	silence(t, c)
	l.Heal()
	if got := hear(t, c); got != "+PONG" {
		t.Errorf("after Heal: %q", got)
	}
}

func TestDropRequests(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "PING")
	l.DropRequests()
	send(t, c, "SET k v")
	silence(t, c)
	l.WaitRequest(t, "SET")
	if got := s.Clients(); got != 1 {
		t.Errorf("the server has %d clients: a dropping link must not close", got)
	}
	l.Heal()
	broken(t, c)
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
	if got := s.Do("GET", "k"); got != nil {
		t.Errorf("a dropped SET was executed: %v", got)
	}
}

// The server does not learn that a client has gone whose every byte is dropped.
func TestDropClosing(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "PING")
	l.DropRequests()
	l.DropReplies()
	c.Close()
	for began := time.Now(); time.Since(began) < soon; time.Sleep(time.Millisecond) {
		if s.Clients() != 1 {
			t.Fatal("the server saw the client close")
		}
	}
	l.Heal()
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
}

func TestDropReplies(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "PING")
	l.DropReplies()
	send(t, c, "SET k v")
	l.WaitReply(t, "SET")
	if got := s.Do("GET", "k"); got != "v" {
		t.Errorf("a SET whose reply is dropped was not executed: %v", got)
	}
	silence(t, c)
	l.Let()
	send(t, c, "PING")
	silence(t, c) // nothing may follow what is lost
	l.Heal()
	broken(t, c)
	if got := say(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("after Heal: %q", got)
	}
}

func TestDropRepliesTo(t *testing.T) {
	s, l := linked(t)
	lost, kept := dial(t, "tcp", l.Addr()), dial(t, "tcp", l.Addr())
	say(t, lost, "SET k 0")
	l.DropReplies("SET")
	if got := say(t, lost, "PING"); got != "+PONG" {
		t.Errorf("before a SET: %q", got)
	}
	send(t, lost, "SET k 1")
	l.WaitReply(t, "k\r\n$1\r\n1")
	if got := s.Do("GET", "k"); got != "1" {
		t.Errorf("k is %v", got)
	}
	silence(t, lost)
	if got := say(t, kept, "GET k"); got != "$1" {
		t.Errorf("on another connection: %q", got)
	}
	lost.Close()
	testutil.Eventually(t, "the link has one connection", func() bool { return l.Connections() == 1 })
}

func TestHoldRequests(t *testing.T) {
	s, l := linked(t)
	gone, stays := dial(t, "tcp", l.Addr()), dial(t, "tcp", l.Addr())
	say(t, gone, "PING")
	say(t, stays, "PING")
	l.HoldRequests("SET", "APPEND")
	send(t, gone, "SET k a")
	send(t, stays, "PING")
	if got := hear(t, stays); got != "+PONG" {
		t.Errorf("what is not held: %q", got)
	}
	l.WaitRequest(t, "SET")
	send(t, stays, "APPEND j 1")
	send(t, stays, "APPEND j 2")
	silence(t, stays)
	gone.Close()
	if got := s.Do("DBSIZE"); got != int64(0) {
		t.Errorf("what is held was executed: %v", got)
	}
	answered := make(chan struct{})
	go func() {
		l.WaitReply(t, "SET")
		close(answered)
	}()
	select {
	case <-answered:
		t.Error("what is held was answered")
	case <-time.After(soon):
	}
	l.Let()
	<-answered
	testutil.Eventually(t, "the SET of the client that has gone", func() bool { return s.Do("GET", "k") == "a" })
	testutil.Eventually(t, "both APPENDs, in order", func() bool { return s.Do("GET", "j") == "12" })
}

func TestHoldReplies(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	l.HoldReplies()
	send(t, c, "SET k v")
	l.WaitReply(t, "SET")
	if got := s.Do("GET", "k"); got != "v" {
		t.Errorf("a SET whose reply is held was not executed: %v", got)
	}
	silence(t, c)
	l.Let()
	if got := hear(t, c); got != "+OK" {
		t.Errorf("after Let: %q", got)
	}
}

func TestReplay(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "INCR early")
	l.Record()
	say(t, c, "INCR n")
	say(t, c, "GET n")
	say(t, c, "INCR n")
	c.Close()
	if got := l.Replay("INCR"); !slices.Equal(got, []any{int64(3), int64(4)}) {
		t.Errorf("the answers are %v", got)
	}
	if n, early := s.Do("GET", "n"), s.Do("GET", "early"); n != "4" || early != "1" {
		t.Errorf("n is %v, early %v", n, early)
	}
}

func TestReset(t *testing.T) {
	s, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "PING")
	l.Reset()
	broken(t, c)
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
	if got := say(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("a new connection: %q", got)
	}
}

func TestRefuse(t *testing.T) {
	_, l := linked(t)
	c := dial(t, "tcp", l.Addr())
	say(t, c, "PING")
	l.Refuse()
	if _, err := net.Dial("tcp", l.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialling says %v", err)
	}
	if got := say(t, c, "PING"); got != "+PONG" {
		t.Errorf("the connection from before: %q", got)
	}
	l.Accept()
	if got := say(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("after Accept: %q", got)
	}
}

func TestLinkToNothing(t *testing.T) {
	s, l := linked(t)
	s.Kill()
	c, err := net.Dial("tcp", l.Addr())
	if err == nil {
		defer c.Close()
		broken(t, c)
	} else if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("dialling says %v, want a reset", err)
	}
}

// broken fails the test unless the connection is reset.
func broken(t *testing.T, c net.Conn) {
	t.Helper()
	if err := c.SetDeadline(time.Now().Add(testutil.Timeout)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("reading says %v, want a reset", err)
	}
}
