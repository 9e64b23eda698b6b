package zktest

import (
	"crypto/rand"
	"errors"
	"io"
	"log"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// URL returns the store URL of a new, empty set of locks, with the password and the TLS
// files. Its path exists only if the server has a password.
func (s *Server) URL(tb testing.TB) string {
	tb.Helper()
	return s.url(tb, s.addr)
}

func (s *Server) url(tb testing.TB, hosts string) string {
	tb.Helper()
	u := url.URL{Scheme: "zookeeper", Host: hosts, Path: "/" + strings.ToLower(rand.Text())}
	if s.options.TLS {
		u.RawQuery = url.Values{"tls": {"true"}, "tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}.Encode()
	}
	if password := s.options.Password; password != "" {
		u.User = url.UserPassword(User, password)
		c := s.Client(tb)
		defer c.Close()
		_, err := c.Create(u.Path, nil, 0, zk.DigestACL(zk.PermAll, User, password))
		servertest.Check(tb, err)
	}
	return u.String()
}

// Client returns a session on this server, as User if the server has a password. It is
// closed when the test ends.
func (s *Server) Client(tb testing.TB) *zk.Conn {
	tb.Helper()
	c, _, err := zk.Connect([]string{s.plainAddr}, testutil.Timeout, zk.WithLogger(log.New(io.Discard, "", 0)))
	servertest.Check(tb, err)
	tb.Cleanup(c.Close)
	testutil.Eventually(tb, "the client has a session", func() bool { return c.State() == zk.StateHasSession })
	if s.options.Password != "" {
		servertest.Check(tb, c.AddAuth("digest", []byte(User+":"+s.options.Password)))
	}
	return c
}

// Command returns the reply to a four-letter command, such as "mntr" or "wchp".
func (s *Server) Command(tb testing.TB, command string) string {
	tb.Helper()
	reply, err := s.command(command, testutil.Timeout)
	servertest.Check(tb, err)
	return reply
}

func (s *Server) command(command string, timeout time.Duration) (string, error) {
	c, err := net.DialTimeout("tcp", s.plainAddr, timeout)
	if err != nil {
		return "", err
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(timeout))
	if _, err := io.WriteString(c, command); err != nil {
		return "", err
	}
	reply, err := io.ReadAll(c)
	return string(reply), err
}

// mode returns "standalone", "leader" or "follower", or "" if the server does not serve
// clients. It is for polling, and soon gives up on a server that may be frozen.
func (s *Server) mode() string {
	reply, _ := s.command("srvr", 500*time.Millisecond)
	_, rest, _ := strings.Cut(reply, "Mode: ")
	mode, _, _ := strings.Cut(rest, "\n")
	return mode
}

func (s *Server) serving() error {
	if s.mode() == "" {
		return errors.New("not serving clients")
	}
	if s.options.TLS { // this port opens last
		return servertest.Listening(s.addr)
	}
	return nil
}
