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

func startWithLink(t *testing.T) (*redistest.Server, *redistest.Link) {
	s := redistest.Start(t, redistest.Spec{})
	return s, redistest.NewLink(t, s.Addr())
}

func TestLinkForwards(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	big := strings.Repeat("x", 1<<20)
	if got := roundTrip(t, c, "SET k "+big); got != "+OK" {
		t.Errorf("SET: %q", got)
	}
	if got := s.Do("GET", "k"); got != big {
		t.Errorf("the value was corrupted: sent %d bytes, stored %d", len(big), len(got.(string)))
	}
	if got := len(l.Requests("SET")[0]); got < len(big) {
		t.Errorf("a request with a %d-byte value was recorded as %d bytes", len(big), got)
	}
	if got := roundTrip(t, c, "PING"); got != "+PONG" {
		t.Errorf("PING: %q", got)
	}
	if got := l.Connections(); got != 1 {
		t.Errorf("%d connections, want 1", got)
	}
	c.Close()
	testutil.Eventually(t, "the link has no connection", func() bool { return l.Connections() == 0 })
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
}

// A pipeline is recorded as whole requests, however it is split into packets.
// Data that is not RESP is forwarded too.
func TestFraming(t *testing.T) {
	_, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	for _, b := range []byte("*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$2\r\n*1\r\n") {
		if _, err := c.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}
	l.WaitRequest(t, "ECHO")
	if got := l.Requests(""); len(got) != 2 || got[0] != "*1\r\n$4\r\nPING\r\n" {
		t.Errorf("Requests = %q, want PING and ECHO", got)
	}
	inline := dial(t, "tcp", l.Addr())
	if _, err := inline.Write([]byte("ECHO inline\r\n")); err != nil {
		t.Fatal(err)
	}
	if got := mustReadLine(t, inline); got != "$6" {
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
	if got := roundTrip(t, tls.Client(dial(t, "tcp", l.Addr()), config), "PING"); got != "+PONG" {
		t.Errorf("PING: %q", got)
	}
}

func TestDelay(t *testing.T) {
	_, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	l.Delay(time.Hour)
	send(t, c, "PING")
	expectNoReply(t, c)
	l.Heal()
	if got := mustReadLine(t, c); got != "+PONG" {
		t.Errorf("after Heal: %q", got)
	}
}

func TestDropRequests(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "PING")
	l.DropRequests()
	send(t, c, "SET k v")
	expectNoReply(t, c)
	l.WaitRequest(t, "SET")
	if got := s.Clients(); got != 1 {
		t.Errorf("the server has %d clients, want 1 while requests are dropped", got)
	}
	l.Heal()
	expectReset(t, c)
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
	if got := s.Do("GET", "k"); got != nil {
		t.Errorf("a dropped SET was executed: %v", got)
	}
}

// A link that drops all traffic hides a client's disconnect from the server.
func TestDropHidesDisconnect(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "PING")
	l.DropRequests()
	l.DropReplies()
	c.Close()
	for began := time.Now(); time.Since(began) < quietPeriod; time.Sleep(time.Millisecond) {
		if s.Clients() != 1 {
			t.Fatal("the server saw the client close")
		}
	}
	l.Heal()
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
}

func TestDropReplies(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "PING")
	l.DropReplies()
	send(t, c, "SET k v")
	l.WaitReply(t, "SET")
	if got := s.Do("GET", "k"); got != "v" {
		t.Errorf("a SET whose reply is dropped was not executed: %v", got)
	}
	expectNoReply(t, c)
	l.Resume()
	send(t, c, "PING")
	expectNoReply(t, c) // a stream stays blocked once it has lost data
	l.Heal()
	expectReset(t, c)
	if got := roundTrip(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("after Heal: %q", got)
	}
}

func TestDropMatchingReplies(t *testing.T) {
	s, l := startWithLink(t)
	lost, kept := dial(t, "tcp", l.Addr()), dial(t, "tcp", l.Addr())
	roundTrip(t, lost, "SET k 0")
	l.DropReplies("SET")
	if got := roundTrip(t, lost, "PING"); got != "+PONG" {
		t.Errorf("before a SET: %q", got)
	}
	send(t, lost, "SET k 1")
	l.WaitReply(t, "k\r\n$1\r\n1")
	if got := s.Do("GET", "k"); got != "1" {
		t.Errorf("k is %v", got)
	}
	expectNoReply(t, lost)
	if got := roundTrip(t, kept, "GET k"); got != "$1" {
		t.Errorf("on another connection: %q", got)
	}
	lost.Close()
	testutil.Eventually(t, "the link has one connection", func() bool { return l.Connections() == 1 })
}

func TestHoldRequests(t *testing.T) {
	s, l := startWithLink(t)
	closing, open := dial(t, "tcp", l.Addr()), dial(t, "tcp", l.Addr())
	roundTrip(t, closing, "PING")
	roundTrip(t, open, "PING")
	l.HoldRequests("SET", "APPEND")
	send(t, closing, "SET k a")
	send(t, open, "PING")
	if got := mustReadLine(t, open); got != "+PONG" {
		t.Errorf("PING on an unaffected connection = %q, want +PONG", got)
	}
	l.WaitRequest(t, "SET")
	send(t, open, "APPEND j 1")
	send(t, open, "APPEND j 2")
	expectNoReply(t, open)
	closing.Close()
	if got := s.Do("DBSIZE"); got != int64(0) {
		t.Errorf("DBSIZE = %v while the writes are held, want 0", got)
	}
	replied := make(chan struct{})
	go func() {
		l.WaitReply(t, "SET")
		close(replied)
	}()
	select {
	case <-replied:
		t.Error("a held request got a reply")
	case <-time.After(quietPeriod):
	}
	l.Resume()
	<-replied
	testutil.Eventually(t, "the disconnected client's SET has run", func() bool { return s.Do("GET", "k") == "a" })
	testutil.Eventually(t, "both APPENDs have run in order", func() bool { return s.Do("GET", "j") == "12" })
}

func TestHoldReplies(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	l.HoldReplies()
	send(t, c, "SET k v")
	l.WaitReply(t, "SET")
	if got := s.Do("GET", "k"); got != "v" {
		t.Errorf("a SET whose reply is held was not executed: %v", got)
	}
	expectNoReply(t, c)
	l.Resume()
	if got := mustReadLine(t, c); got != "+OK" {
		t.Errorf("after Resume: %q", got)
	}
}

func TestReplay(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "INCR early")
	l.ClearHistory()
	roundTrip(t, c, "INCR n")
	roundTrip(t, c, "GET n")
	roundTrip(t, c, "INCR n")
	c.Close()
	if got := l.Replay("INCR"); !slices.Equal(got, []any{int64(3), int64(4)}) {
		t.Errorf("Replay = %v, want [3 4]", got)
	}
	if n, early := s.Do("GET", "n"), s.Do("GET", "early"); n != "4" || early != "1" {
		t.Errorf("n = %v and early = %v, want 4 and 1", n, early)
	}
}

func TestReset(t *testing.T) {
	s, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "PING")
	l.Reset()
	expectReset(t, c)
	testutil.Eventually(t, "the server has no client", func() bool { return s.Clients() == 0 })
	if got := roundTrip(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("a new connection: %q", got)
	}
}

func TestRefuse(t *testing.T) {
	_, l := startWithLink(t)
	c := dial(t, "tcp", l.Addr())
	roundTrip(t, c, "PING")
	l.Refuse()
	if _, err := net.Dial("tcp", l.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("Dial = %v, want ECONNREFUSED", err)
	}
	if got := roundTrip(t, c, "PING"); got != "+PONG" {
		t.Errorf("PING on an existing connection = %q, want +PONG", got)
	}
	l.Accept()
	if got := roundTrip(t, dial(t, "tcp", l.Addr()), "PING"); got != "+PONG" {
		t.Errorf("after Accept: %q", got)
	}
}

func TestLinkTargetDown(t *testing.T) {
	s, l := startWithLink(t)
	s.Kill()
	c, err := net.Dial("tcp", l.Addr())
	if err == nil {
		defer c.Close()
		expectReset(t, c)
	} else if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("Dial = %v, want ECONNRESET", err)
	}
}

// expectReset fails the test unless the connection is reset.
func expectReset(t *testing.T, c net.Conn) {
	t.Helper()
	if err := c.SetDeadline(time.Now().Add(testutil.Timeout)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("Read = %v, want ECONNRESET", err)
	}
}
