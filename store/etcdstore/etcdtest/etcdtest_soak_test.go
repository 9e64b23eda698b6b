//go:build soak

package etcdtest

import (
	"errors"
	"net/url"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func put(t *testing.T, c *clientv3.Client, key string) {
	t.Helper()
	_, err := c.Put(t.Context(), key, "")
	servertest.Check(t, err)
}

func checkCount(t *testing.T, c *clientv3.Client, key string, want int64, options ...clientv3.OpOption) {
	t.Helper()
	if reply, err := c.Get(t.Context(), key, options...); err != nil || reply.Count != want {
		t.Fatalf("Get(%s) = %v, %v; want %d keys", key, reply, err, want)
	}
}

func TestRestartKeepsData(t *testing.T) {
	s := Start(t, Options{})
	put(t, s.Client(t), "kept")
	s.Restart()
	checkCount(t, s.Client(t), "kept", 1)
}

func TestTLSAndPassword(t *testing.T) {
	s := Start(t, Options{TLS: true, Password: "secret"})
	s.Restart()
	u, err := url.Parse(s.URL(t))
	servertest.Check(t, err)
	config, err := s.TLSConfig()
	servertest.Check(t, err)
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{u.Host}, TLS: config, Username: User, Password: "secret", Logger: zap.NewNop()})
	servertest.Check(t, err)
	defer c.Close()
	put(t, c, u.Path+"/a")
	if _, err := c.Put(t.Context(), "/other", ""); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Fatalf("Put outside the path: %v, want ErrPermissionDenied", err)
	}
}

func TestEnsemble(t *testing.T) {
	e := StartEnsemble(t, Options{})
	for key, choose := range map[string]func() *Server{"follower": e.Follower, "leader": e.Leader} {
		s := choose()
		c := s.Client(t)
		e.Isolate(s)
		put(t, e.Leader().Client(t), key)
		testutil.Eventually(t, "the isolated server stops serving", func() bool { return s.Mode() == "" })
		checkCount(t, c, key, 0, clientv3.WithSerializable())
		e.Heal()
		e.Wait()
		checkCount(t, c, key, 1)
	}
	for _, s := range e.Servers {
		s.Kill()
	}
	for _, s := range e.Servers {
		s.Restart()
	}
	checkCount(t, e.Leader().Client(t), "leader", 1)
}
