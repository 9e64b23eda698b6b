package pgtest

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Bouncer is a pgbouncer in front of a server.
type Bouncer struct {
	servertest.Node
	server *Server
}

// StartBouncer starts pgbouncer in transaction mode, with extra settings such as
// "pool_mode=session". The server must not require TLS.
func (s *Server) StartBouncer(tb testing.TB, settings ...string) *Bouncer {
	tb.Helper()
	if s.opts.TLS {
		tb.Fatal("pgtest: StartBouncer does not support Options.TLS")
	}
	path := servertest.Program(tb, "HOLDFAST_PGBOUNCER", "pgbouncer", "/usr/sbin/pgbouncer")
	dir, addr := servertest.Dir(tb), servertest.Addr(tb)
	config := servertest.WriteFile(tb, dir, "pgbouncer.ini", append([]string{
		"[databases]",
		"* = host=127.0.0.1 auth_user=postgres port=" + servertest.Port(s.Addr()),
		"[pgbouncer]",
		"listen_addr=127.0.0.1", "listen_port=" + servertest.Port(addr), "unix_socket_dir=",
		"auth_type=" + s.opts.authMethod(), "auth_file=" + servertest.WriteFile(tb, dir, "users", `"postgres" ""`),
		"pool_mode=transaction", "max_client_conn=500", "server_login_retry=1",
		// Changing connections often exposes clients that rely on session state.
		"server_round_robin=1",
		// Each URL has its own role, and so its own pool.
		"server_idle_timeout=5",
	}, settings...)...)
	return &Bouncer{servertest.StartNode(tb, addr, &servertest.Process{
		Path: path, Args: []string{config}, Dir: dir, Unprivileged: true,
		Ready: func() error { return servertest.Listening(addr) },
	}), s}
}

// URL is like [Server.URL] but connects through pgbouncer.
func (b *Bouncer) URL(tb testing.TB) string {
	tb.Helper()
	return servertest.WithAddr(tb, b.server.URL(tb), b.Addr())
}
