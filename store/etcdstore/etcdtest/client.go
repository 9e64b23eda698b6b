package etcdtest

import (
	"context"
	"crypto/rand"
	"net/url"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// pathPrefix begins the path of each URL.
const pathPrefix = "test-"

// URL returns the store URL of a new, empty set of locks, with the password and the TLS
// files.
func (s *Server) URL(testing.TB) string { return s.url(s.Addr()) }

func (s *Server) url(hosts string) string {
	u := url.URL{Scheme: "etcd", Host: hosts, Path: "/" + pathPrefix + strings.ToLower(rand.Text())}
	if s.options.TLS {
		u.RawQuery = url.Values{"tls": {"true"}, "tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}.Encode()
	}
	if s.options.Password != "" {
		u.User = url.UserPassword(User, s.options.Password)
	}
	return u.String()
}

// Client returns a client of this server, as root if the server has a password. It is
// closed when the test ends.
func (s *Server) Client(tb testing.TB) *clientv3.Client {
	tb.Helper()
	config := clientv3.Config{Endpoints: []string{s.Addr()}, DialTimeout: testutil.Timeout, Logger: zap.NewNop()}
	if s.options.Password != "" {
		config.Username, config.Password = "root", s.options.Password
	}
	if s.options.TLS {
		var err error
		config.TLS, err = s.TLSConfig()
		servertest.Check(tb, err)
	}
	c, err := clientv3.New(config)
	servertest.Check(tb, err)
	tb.Cleanup(func() { c.Close() })
	return c
}

// enableAuth creates the users if the server has a password.
func (s *Server) enableAuth(tb testing.TB) {
	if s.options.Password == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	c := s.Client(tb)
	defer c.Close()
	check := func(_ any, err error) { servertest.Check(tb, err) }
	for _, name := range []string{"root", User} {
		check(c.UserAdd(ctx, name, s.options.Password))
		check(c.RoleAdd(ctx, name))
		check(c.UserGrantRole(ctx, name, name))
	}
	for _, prefix := range []string{pathPrefix, "/" + pathPrefix} {
		check(c.RoleGrantPermission(ctx, User, prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	}
	check(c.AuthEnable(ctx))
}
