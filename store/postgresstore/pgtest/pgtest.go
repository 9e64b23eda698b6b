// Package pgtest runs real PostgreSQL servers, replicas and pgbouncer for tests.
//
// The server program is the installed postgres, or the one that the environment
// variable HOLDFAST_POSTGRES_SERVER names. If the tests run as root, the server runs
// as nobody, who must be able to reach the program and the temporary directory.
package pgtest

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Options configure a server.
type Options struct {
	// Durable turns fsync on, for benchmarks. Synchronous commits survive Kill without it.
	Durable bool
	// Defaults keeps PostgreSQL's own settings for replication, persistence and limits.
	Defaults bool
	// Password is the password in the server's URLs. If it is set, all roles but the
	// superuser postgres must log in with SCRAM.
	Password   string
	TLS        bool     // require TLS of all roles but postgres
	ClientCert bool     // like TLS, and require a client certificate
	Settings   []string // such as "default_transaction_isolation=serializable"
}

// A Server is a local PostgreSQL server. The methods that run SQL or return URLs are
// safe for concurrent use.
type Server struct {
	servertest.Node
	servertest.Certificates // requires Options.TLS

	opts Options
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, opts Options) *Server {
	tb.Helper()
	opts.TLS = opts.TLS || opts.ClientCert
	s := &Server{opts: opts}
	if opts.TLS {
		s.Certificates = servertest.NewCertificates(tb, servertest.Dir(tb))
	}
	dir := servertest.Dir(tb)
	data := filepath.Join(dir, "data")
	servertest.Check(tb, os.Mkdir(data, 0o700))
	servertest.Check(tb, os.CopyFS(data, os.DirFS(emptyData(tb))))
	s.start(tb, dir)
	return s
}

// Shared returns a default server that all tests in the process share. They must not
// kill, freeze or reconfigure it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	return shared(tb)
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// emptyData returns a data directory to copy, which is much faster than initdb.
var emptyData = servertest.Once(func(tb testing.TB) string {
	dir := servertest.Dir(tb)
	runTool(tb, dir, "initdb", "-D", "data", "-U", "postgres", "-A", "trust", "--no-sync", "--no-locale", "-E", "UTF8")
	return filepath.Join(dir, "data")
})

// start runs the server on the data in dir/data.
func (s *Server) start(tb testing.TB, dir string, extra ...string) {
	tb.Helper()
	addr := servertest.Addr(tb)
	keepWAL := "wal_keep_size=256MB"
	if version, _ := os.ReadFile(filepath.Join(dir, "data", "PG_VERSION")); string(version) == "12\n" {
		keepWAL = "wal_keep_segments=16"
	}
	// The settings are in a file so that ALTER SYSTEM can override them.
	settings := []string{
		"listen_addresses=127.0.0.1", "port=" + servertest.Port(addr), "unix_socket_directories=",
		"password_encryption=scram-sha-256", // not the default before version 14
		// A crash must leave no files in /dev/shm.
		"dynamic_shared_memory_type=mmap",
	}
	if !s.opts.Defaults {
		settings = append(settings, "max_connections=500", "shared_buffers=64MB", "fsync="+strconv.FormatBool(s.opts.Durable),
			"wal_retrieve_retry_interval=100ms", keepWAL)
	}
	if s.opts.TLS {
		c := s.Copy(tb, filepath.Join(dir, "tls"))
		settings = append(settings, "ssl=on", "ssl_ca_file="+c.CAFile(), "ssl_cert_file="+c.CertFile(), "ssl_key_file="+c.KeyFile())
	}
	var lines []string
	for _, setting := range slices.Concat(settings, s.opts.Settings, extra) {
		name, value, _ := strings.Cut(setting, "=")
		lines = append(lines, name+" = "+quote(value))
	}
	data := filepath.Join(dir, "data")
	servertest.WriteFile(tb, data, "postgresql.conf", lines...)
	servertest.WriteFile(tb, data, "pg_hba.conf", s.opts.accessRules()...)
	s.Node = servertest.StartNode(tb, addr, &servertest.Process{
		Path: program(tb, "postgres"), Args: []string{"-D", data}, Dir: dir, Unprivileged: true, Forks: true,
		StopSignal: syscall.SIGINT, // as from pg_ctl; after SIGTERM, the server waits for all clients to leave
		Ready: func() error {
			_, err := query(adminURL(addr), "SELECT 1")
			return err
		},
	})
}

func (o Options) authMethod() string {
	if o.Password != "" {
		return "scram-sha-256"
	}
	return "trust"
}

func (o Options) accessRules() []string {
	kind, method := "host", o.authMethod()
	if o.TLS {
		kind = "hostssl"
	}
	if o.ClientCert {
		method += " clientcert=verify-ca"
	}
	return []string{
		"host all,replication postgres 127.0.0.1/32 trust",
		"local all all " + o.authMethod(),
		kind + " all all 127.0.0.1/32 " + method,
	}
}

// program returns the path of a program of the server's installation.
func program(tb testing.TB, name string) string {
	tb.Helper()
	debian, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	slices.Reverse(debian)
	server, err := filepath.EvalSymlinks(servertest.Program(tb, "HOLDFAST_POSTGRES_SERVER", append([]string{"postgres"}, debian...)...))
	servertest.Check(tb, err)
	return filepath.Join(filepath.Dir(server), name)
}

func runTool(tb testing.TB, dir, name string, args ...string) {
	tb.Helper()
	p := servertest.Process{Path: program(tb, name), Args: args, Dir: dir, Unprivileged: true}
	servertest.Check(tb, p.Run())
}
