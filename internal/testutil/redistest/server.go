package redistest

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Server is a local redis-server process. Do, TryDo, Commands, ResetCommands
// and Clients are safe for concurrent use; the other methods are not.
type Server struct {
	tb           testing.TB
	spec         Spec
	dir          string // holds all of the server's files; Redis data is in dir/data
	addr         string
	busAddr      string // cluster bus address; empty outside a Cluster
	replicaOf    string // master's address at startup, or noMaster; empty outside a Group
	sentinelConf string // path of sentinel.conf; empty unless this is a sentinel
	secret       string // adminUser's password; random, so another server on the port is detected
	env          []string
	skew         time.Duration
	proc         *servertest.Process
}

// adminUser is the ACL user of this package. It keeps all permissions when a
// test restricts other users, and Clients does not count its connections.
const adminUser = "redistest"

// prepare creates the files that the server needs.
func (s *Server) prepare() error {
	err := os.Mkdir(s.dataDir(), 0o700)
	if s.spec.TLS {
		err = errors.Join(err, s.certificates().Write())
	}
	if s.spec.Clock || s.spec.SlowClock && canShim() {
		err = errors.Join(err, s.installClockShim())
	}
	return err
}

// Addr returns the host and port that the server listens on.
func (s *Server) Addr() string { return s.addr }

func (s *Server) hostPort() (host, port string) {
	host, port, _ = strings.Cut(s.addr, ":")
	return host, port
}

// Socket returns the path of the server's Unix socket. It requires Spec.Unix.
func (s *Server) Socket() string { return filepath.Join(s.dir, "socket") }

// URL returns a redis, rediss or redis+unix URL for the default user.
func (s *Server) URL() string {
	u := url.URL{Scheme: "redis", Host: s.Addr()}
	if s.spec.Password != "" {
		u.User = url.UserPassword("", s.spec.Password)
	}
	switch {
	case s.spec.Unix:
		u.Scheme, u.Host, u.Path = "redis+unix", "", s.Socket()
	case s.spec.TLS:
		u.Scheme = "rediss"
	}
	return u.String()
}

// NoPause is the URL parameter with which a client does not wait for a server that has just
// started. Tests of faults and of first use leave it out.
const NoPause = "restart_pause=off"

// UnpausedURL is like URL, with [NoPause] as its query.
func (s *Server) UnpausedURL() string { return s.URL() + "?" + NoPause }

// Pid returns the server's process ID.
func (s *Server) Pid() int { return s.proc.Pid() }

// Kill simulates a crash and waits for the process to exit.
func (s *Server) Kill() { s.proc.Kill() }

// Stop shuts the server down cleanly and waits for the process to exit. With Spec.Defaults, the
// server saves a snapshot first.
func (s *Server) Stop() {
	s.tb.Helper()
	servertest.Check(s.tb, s.proc.Stop())
}

// Restart kills the server if it is running, and starts it again with the same
// port and data directory.
func (s *Server) Restart() {
	s.tb.Helper()
	s.Kill()
	if err := s.launch(); err != nil {
		s.tb.Fatal(err)
	}
}

// Wipe kills the server and deletes its data, so it is empty after Restart.
func (s *Server) Wipe() {
	s.tb.Helper()
	s.Kill()
	if err := errors.Join(os.RemoveAll(s.dataDir()), os.Mkdir(s.dataDir(), 0o700)); err != nil {
		s.tb.Fatal(err)
	}
}

// Freeze suspends the server with SIGSTOP. The kernel still accepts connections
// on its port.
func (s *Server) Freeze() {
	s.tb.Helper()
	if err := s.proc.Freeze(); err != nil {
		s.tb.Fatal(err)
	}
}

// Thaw resumes a server after Freeze.
func (s *Server) Thaw() {
	s.tb.Helper()
	if err := s.proc.Thaw(); err != nil {
		s.tb.Fatal(err)
	}
}

func (s *Server) dataDir() string { return filepath.Join(s.dir, "data") }

var errAddrInUse = errors.New("another process listens on")

// launchOnFreeAddr launches the server on an address from next, and retries with
// another if that address is in use.
func (s *Server) launchOnFreeAddr(next func() (string, error)) error {
	for tries := 1; ; tries++ {
		addr, err := next()
		if err != nil {
			return err
		}
		s.addr = addr
		if err = s.launch(); !errors.Is(err, errAddrInUse) || tries == 20 {
			return err
		}
	}
}

// launch starts the process and waits until it replies to adminUser.
func (s *Server) launch() error {
	s.proc = &servertest.Process{Path: program(), Args: s.args(), Env: s.env, Dir: s.dir, Ready: s.ready}
	err := s.proc.Start()
	if err != nil && strings.Contains(s.proc.Log(), "Address already in use") {
		return fmt.Errorf("%w %s", errAddrInUse, s.addr)
	}
	return err
}

func (s *Server) ready() error {
	_, err := s.TryDo("PING")
	if err == nil && s.sentinelConf == "" {
		_, err = s.TryDo("CONFIG", "RESETSTAT")
	}
	return err
}

func (s *Server) args() []string {
	_, port := s.hostPort()
	args := append(s.roleArgs(),
		"--bind", "127.0.0.1", "--daemonize", "no", "--loglevel", "warning", "--dir", s.dataDir(),
	)
	add := func(more ...string) { args = append(args, more...) }
	add(superuserArgs(adminUser, s.secret)...)
	if AtLeast(7) {
		add("--enable-debug-command", "local")
	}
	if s.busAddr != "" {
		add("--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--masteruser", adminUser, "--masterauth", s.secret)
	}
	if !s.spec.Defaults {
		add(s.tuning()...)
	}
	if s.spec.AOF {
		add("--appendonly", "yes", "--appendfsync", "always")
	}
	if s.spec.Unix {
		add("--unixsocket", s.Socket())
	}
	if s.spec.Password != "" {
		add("--requirepass", s.spec.Password)
	}
	if s.spec.TLS {
		add("--port", "0", "--tls-port", port, "--tls-auth-clients", "yes", "--tls-replication", "yes", "--tls-cluster", "yes",
			"--tls-ca-cert-file", s.CAFile(), "--tls-cert-file", s.CertFile(), "--tls-key-file", s.KeyFile())
	} else {
		add("--port", port)
	}
	for _, user := range s.spec.ACL {
		add("--user")
		add(strings.Fields(user)...)
	}
	return append(args, s.spec.Args...)
}

// tuning returns the arguments that Spec.Defaults leaves out.
func (s *Server) tuning() []string {
	args := []string{"--save", ""}
	if s.busAddr != "" || s.replicaOf != "" {
		args = append(args, "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "0")
	}
	if s.busAddr != "" {
		args = append(args, "--cluster-node-timeout", "600000", "--cluster-replica-validity-factor", "0")
	}
	if s.replicaOf != "" {
		args = append(args, "--repl-ping-replica-period", "1")
		args = append(args, "--repl-timeout", "1000000") // a clock step on a replica must not time out its replication link
	}
	return args
}
