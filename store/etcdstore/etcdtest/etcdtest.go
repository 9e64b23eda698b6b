// Package etcdtest runs real etcd servers for tests and injects faults into them.
package etcdtest

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/etcdserver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// User is the unprivileged user of a server with a password.
const User = "app"

// Options configures a server.
type Options struct {
	etcdserver.Options
	Password string // of root and of User, who has access only to the paths that URL returns
}

// A Server is one etcd process, with its users.
type Server struct {
	*etcdserver.Server
	options Options
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	s := &Server{etcdserver.Start(tb, o.Options), o}
	s.enableAuth(tb)
	return s
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// Shared returns a default server that all tests in the process share. Tests must not
// kill, freeze or compact it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	return &Server{Server: shared(tb).For(tb)}
}
