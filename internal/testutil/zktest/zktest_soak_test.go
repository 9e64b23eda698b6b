//go:build soak

package zktest

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func create(t *testing.T, s *Server, path string) {
	t.Helper()
	c := s.Client(t)
	defer c.Close()
	_, err := c.Create(path, nil, 0, zk.WorldACL(zk.PermAll))
	servertest.Check(t, err)
}

func checkExists(t *testing.T, c *zk.Conn, path string, want bool) {
	t.Helper()
	if got, _, err := c.Exists(path); err != nil || got != want {
		t.Fatalf("Exists(%s) = %v, %v; want %v", path, got, err, want)
	}
}

func TestRestartKeepsData(t *testing.T) {
	s := Start(t, Options{})
	create(t, s, "/kept")
	s.Restart()
	checkExists(t, s.Client(t), "/kept", true)
}

func TestTLSAndPassword(t *testing.T) {
	s := Start(t, Options{TLS: true, Password: "secret"})
	u, err := url.Parse(s.URL(t))
	servertest.Check(t, err)
	config, err := s.TLSConfig()
	servertest.Check(t, err)
	c, _, err := zk.Connect([]string{u.Host}, testutil.Timeout, zk.WithLogger(log.New(io.Discard, "", 0)),
		zk.WithDialer(func(network, addr string, _ time.Duration) (net.Conn, error) { return tls.Dial(network, addr, config) }))
	servertest.Check(t, err)
	defer c.Close()
	if _, _, err := c.Get(u.Path); !errors.Is(err, zk.ErrNoAuth) {
		t.Fatalf("Get without the password: %v, want ErrNoAuth; log:\n%s", err, s.Log())
	}
	servertest.Check(t, c.AddAuth("digest", []byte(u.User.String())))
	_, _, err = c.Get(u.Path)
	servertest.Check(t, err)
}

func TestEnsemble(t *testing.T) {
	e := StartEnsemble(t, Options{})
	for path, choose := range map[string]func() *Server{"/follower": e.Follower, "/leader": e.Leader} {
		s := choose()
		c := s.Client(t)
		e.Isolate(s)
		create(t, e.Leader(), path)
		if path == "/follower" {
			checkExists(t, c, path, false)
		}
		testutil.Eventually(t, "the isolated server stops serving", func() bool { return s.mode() == "" })
		e.Heal()
		e.Wait()
		checkExists(t, s.Client(t), path, true)
	}
	for _, s := range e.Servers {
		s.Kill()
	}
	for _, s := range e.Servers {
		s.Restart()
	}
	e.Wait()
	e.Servers[0].Restart() // the lowest ID depends on being called back
	checkExists(t, e.Servers[0].Client(t), "/leader", true)
}

// A leader whose follower has given up on it waits for initLimit, here longer than the
// test does.
func TestElectionDoesNotStall(t *testing.T) {
	e := StartEnsemble(t, Options{Settings: []string{"initLimit=1000"}})
	for range 3 {
		old := e.Leader()
		old.Kill()
		e.Leader()
		old.Restart()
		e.Wait()
	}
}
