// Package mysqltest runs real MariaDB and MySQL servers and replicas for tests.
//
// The server program is the installed mariadbd or mysqld, or the one that the
// environment variable HOLDFAST_MYSQL_SERVER names.
package mysqltest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Options configure a server.
type Options struct {
	// Durable syncs each commit to disk, as a default server does. Commits survive Kill
	// without it.
	Durable    bool
	Defaults   bool     // keep the server's own settings for replication, persistence, connections and TLS
	Password   string   // the password of the user app; root has none
	TLS        bool     // require TLS of the user app
	ClientCert bool     // like TLS, and require a client certificate
	Binlog     bool     // write a binary log, which StartReplica needs
	Settings   []string // such as "transaction-isolation=SERIALIZABLE"
}

// A Server is a local MariaDB or MySQL server. The methods that run SQL or return
// URLs are safe for concurrent use.
type Server struct {
	servertest.Node
	servertest.Certificates // requires Options.TLS

	opts    Options
	dir     string
	mariaDB bool
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, opts Options) *Server {
	tb.Helper()
	opts.TLS = opts.TLS || opts.ClientCert
	s := &Server{opts: opts}
	if opts.TLS {
		s.Certificates = servertest.NewCertificates(tb, servertest.Dir(tb))
	}
	s.start(tb)
	s.createUser(tb)
	return s
}

// Shared returns a default server that all tests in the process share. They must not
// kill, freeze or reconfigure it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	return shared(tb)
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// MariaDB reports whether the server is MariaDB rather than MySQL.
func (s *Server) MariaDB() bool { return s.mariaDB }

// Socket returns the path of the server's Unix socket.
func (s *Server) Socket() string { return filepath.Join(s.dir, "socket") }

// RestartWith shuts the server down cleanly, and starts it with further settings.
func (s *Server) RestartWith(tb testing.TB, settings ...string) {
	tb.Helper()
	s.Stop()
	s.opts.Settings = append(s.opts.Settings, settings...)
	s.run(tb, s.Addr(), installed(tb).args(s.dir))
}

func (s *Server) start(tb testing.TB) {
	tb.Helper()
	in := installed(tb)
	s.dir, s.mariaDB = servertest.Dir(tb), in.mariaDB
	servertest.Check(tb, os.CopyFS(filepath.Join(s.dir, "data"), os.DirFS(in.emptyData)))
	addr := servertest.Addr(tb)
	// MySQL starts with a root user for the Unix socket only.
	setup := servertest.WriteFile(tb, s.dir, "init.sql", "SET sql_log_bin = 0;",
		"CREATE USER IF NOT EXISTS root@'127.0.0.1';", "GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;")
	s.run(tb, addr, append(in.args(s.dir), "--init-file="+setup))
}

func (s *Server) run(tb testing.TB, addr string, args []string) {
	tb.Helper()
	for _, setting := range s.settings(servertest.Port(addr)) {
		args = append(args, "--"+strings.TrimPrefix(setting, "--"))
	}
	s.Node = servertest.StartNode(tb, addr, &servertest.Process{
		Path: installed(tb).program, Args: args, Dir: s.dir,
		Ready: func() error {
			_, err := query(adminURL(addr), "SELECT COUNT(*) FROM mysql.db") // Galera refuses this until it has joined
			return err
		},
	})
}

func (s *Server) settings(port string) []string {
	list := []string{
		"bind-address=127.0.0.1", "port=" + port, "server-id=" + port, "socket=" + s.Socket(), "skip-name-resolve",
		"pid-file=" + filepath.Join(s.dir, "pid"), "relay-log=relay",
	}
	if !s.mariaDB {
		list = append(list, "mysqlx=OFF")
	}
	if s.opts.Binlog {
		list = append(list, "log-bin=binlog", "log-slave-updates")
	} else {
		list = append(list, "skip-log-bin")
	}
	switch {
	case s.opts.Defaults:
	case s.opts.Durable:
		list = append(list, "max-connections=500", "sync-binlog=1")
	default:
		list = append(list, "max-connections=500", "sync-binlog=0", "innodb-flush-log-at-trx-commit=2", "innodb-doublewrite=0", "loose-debug-no-sync")
	}
	switch {
	case s.opts.TLS:
		list = append(list, "ssl-ca="+s.CAFile(), "ssl-cert="+s.CertFile(), "ssl-key="+s.KeyFile())
	case s.opts.Defaults:
	case s.mariaDB: // Recent servers make their own certificate, and a link cannot match encrypted requests.
		list = append(list, "skip-ssl")
	default:
		list = append(list, "tls-version=")
	}
	return append(list, s.opts.Settings...)
}
