package redistest

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A Server is one redis-server on this machine. Do and what counts may be called
// from any goroutine, the rest from one at a time.
type Server struct {
	tb      testing.TB
	spec    Spec
	dir     string // all that this server needs; its data is in dir/data
	addr    string
	bus     string // where a node of a cluster hears the others; "" for a single server
	follows string // of a Group: the master's address as it starts, or nobody; else ""
	watches string // the configuration of a sentinel; else ""
	secret  string // of the harness's own user, so that no other server passes for this one
	env     []string
	skew    time.Duration
	running *process
}

// admin is the harness's own user. It keeps all rights whatever a test does to
// the others, and its connections are not counted.
const admin = "redistest"

// prepare fills the folder.
func (s *Server) prepare() error {
	err := os.Mkdir(s.data(), 0o700)
	if s.spec.TLS {
		err = errors.Join(err, s.certify())
	}
	if s.spec.Clock {
		err = errors.Join(err, s.preload())
	}
	return err
}

// Addr is the host and port that the server listens on.
func (s *Server) Addr() string { return s.addr }

func (s *Server) hostPort() (host, port string) {
	host, port, _ = strings.Cut(s.addr, ":")
	return host, port
}

// Socket is the path of its Unix socket, if the Spec asked for one.
func (s *Server) Socket() string { return filepath.Join(s.dir, "socket") }

// URL is how the default user reaches the server: redis, rediss or redis+unix.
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

// Pid is the server's process.
func (s *Server) Pid() int { return s.running.cmd.Process.Pid }

// Kill ends the server as a crash would, and returns when it is gone.
func (s *Server) Kill() { s.running.kill() }

// Restart starts the server again on the same port with what its data folder
// has, killing it first if it still runs.
func (s *Server) Restart() {
	s.tb.Helper()
	s.Kill()
	if err := s.launch(); err != nil {
		s.tb.Fatal(err)
	}
}

// Wipe kills the server and forgets its data, so that Restart comes up empty.
func (s *Server) Wipe() {
	s.tb.Helper()
	s.Kill()
	if err := errors.Join(os.RemoveAll(s.data()), os.Mkdir(s.data(), 0o700)); err != nil {
		s.tb.Fatal(err)
	}
}

// Stop freezes the server. The system still accepts connections for it.
func (s *Server) Stop() {
	s.tb.Helper()
	if err := s.running.freeze(); err != nil {
		s.tb.Fatal(err)
	}
}

// Cont lets a stopped server go on.
func (s *Server) Cont() {
	s.tb.Helper()
	if err := s.running.thaw(); err != nil {
		s.tb.Fatal(err)
	}
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

var errTaken = errors.New("another process listens on")

// settle tries addresses until the server has one to itself.
func (s *Server) settle(next func() (string, error)) error {
	for tries := 1; ; tries++ {
		addr, err := next()
		if err != nil {
			return err
		}
		s.addr = addr
		if err = s.launch(); !errors.Is(err, errTaken) || tries == 20 {
			return err
		}
	}
}

// launch runs the server until it answers its own user.
func (s *Server) launch() error {
	log, err := os.Create(filepath.Join(s.dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command("redis-server", s.args()...)
	cmd.Env = append(os.Environ(), s.env...)
	cmd.Stdout, cmd.Stderr = log, log
	if s.running, err = launch(cmd); err != nil {
		return err
	}
	late := time.After(testutil.Timeout)
	for {
		_, err := s.TryDo("PING")
		if err == nil && s.watches == "" {
			_, err = s.TryDo("CONFIG", "RESETSTAT")
		}
		if err == nil {
			return nil
		}
		select {
		case <-s.running.ended:
			return s.obituary()
		case <-late:
			s.Kill()
			return fmt.Errorf("%s did not answer within %v: %w\n%w", cmd, testutil.Timeout, err, s.obituary())
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// obituary says why a server ended before it answered.
func (s *Server) obituary() error {
	log, err := os.ReadFile(filepath.Join(s.dir, "log"))
	if err != nil {
		return err
	}
	if bytes.Contains(log, []byte("Address already in use")) {
		return fmt.Errorf("%w %s", errTaken, s.addr)
	}
	return fmt.Errorf("%s ended while it started; its log:\n%s", s.running.cmd, log)
}

func (s *Server) args() []string {
	_, port := s.hostPort()
	args := append(s.role(),
		"--bind", "127.0.0.1", "--daemonize", "no", "--loglevel", "warning", "--dir", s.data(), "--save", "",
		"--user", admin, "on", ">"+s.secret, "~*", "&*", "+@all",
	)
	add := func(more ...string) { args = append(args, more...) }
	if version() >= 7 {
		add("--enable-debug-command", "local")
	}
	if s.bus != "" {
		_, bus, _ := strings.Cut(s.bus, ":")
		add("--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--cluster-port", bus,
			"--cluster-node-timeout", "600000",
			"--cluster-replica-validity-factor", "0", "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "0",
			"--masteruser", admin, "--masterauth", s.secret)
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

// version is the first number of the version of redis-server, or 0.
var version = sync.OnceValue(func() int {
	out, _ := exec.Command("redis-server", "--version").Output()
	if m := regexp.MustCompile(` v=(\d+)`).FindSubmatch(out); m != nil {
		n, _ := strconv.Atoi(string(m[1]))
		return n
	}
	return 0
})
