// Package etcdserver runs the process of an etcd server. It links no client of etcd, so that the
// root module can use it. Package etcdtest adds users, clients and ensembles.
//
// The server program is etcd, or the one that the environment variable
// HOLDFAST_ETCD_SERVER names.
package etcdserver

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Options configures a server. The zero value is a server that starts quickly. It
// allows leases of one second, and its data survives Kill.
type Options struct {
	// Tick is the heartbeat interval, and a tenth of the election timeout. The default
	// is 10 ms, or 50 ms in an ensemble. With etcd's own default of 100 ms, the shortest
	// lease is two seconds.
	Tick    time.Duration
	Durable bool     // sync each write to disk
	TLS     bool     // require TLS and a client certificate
	Args    []string // extra arguments, such as "--max-txn-ops=16"

	// Defaults keeps etcd's own settings, in place of Tick and Durable. An ensemble then has no
	// proxies, and cannot isolate a server.
	Defaults bool
}

// A Server is one etcd process.
type Server struct {
	servertest.Certificates // set if Options.TLS is

	tb          testing.TB
	addr        string
	metricsAddr string
	process     *servertest.Process
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	o.Tick = cmp.Or(o.Tick, 10*time.Millisecond)
	peer := "http://" + servertest.Addr(tb)
	s := New(tb, o, Certificates(tb, o),
		"--name=only", "--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=only="+peer)
	s.process.Ready = s.serving
	s.Restart()
	return s
}

// For returns the same server, with its failures reported to tb.
func (s Server) For(tb testing.TB) *Server {
	s.tb = tb
	return &s
}

// New configures a server without starting it.
func New(tb testing.TB, o Options, certs servertest.Certificates, args ...string) *Server {
	tb.Helper()
	program := servertest.Program(tb, "HOLDFAST_ETCD_SERVER", "etcd")
	s := &Server{Certificates: certs, tb: tb, addr: servertest.Addr(tb), metricsAddr: servertest.Addr(tb)}
	endpoint := "http://" + s.addr
	if o.TLS {
		endpoint = "https://" + s.addr
		args = append(args, "--client-cert-auth", "--trusted-ca-file="+s.CAFile(), "--cert-file="+s.CertFile(), "--key-file="+s.KeyFile())
	}
	if !o.Defaults {
		args = append(args, fmt.Sprint("--heartbeat-interval=", o.Tick.Milliseconds()), fmt.Sprint("--election-timeout=", 10*o.Tick.Milliseconds()))
	}
	if !o.Durable && !o.Defaults {
		args = append(args, "--unsafe-no-fsync")
	}
	args = append(args, "--data-dir=data", "--logger=zap", "--log-level=warn", "--bcrypt-cost=4",
		"--listen-client-urls="+endpoint, "--advertise-client-urls="+endpoint, "--listen-metrics-urls=http://"+s.metricsAddr)
	s.process = &servertest.Process{Path: program, Args: append(args, o.Args...), Dir: servertest.Dir(tb)}
	tb.Cleanup(s.Kill)
	return s
}

// Certificates returns what the servers of one cluster share.
func Certificates(tb testing.TB, o Options) servertest.Certificates {
	if !o.TLS {
		return servertest.Certificates{}
	}
	return servertest.NewCertificates(tb, servertest.Dir(tb))
}

// Addr returns the address for clients.
func (s *Server) Addr() string { return s.addr }

// Log returns the server's output since its last start.
func (s *Server) Log() string { return s.process.Log() }

// Kill simulates a crash and waits for the process to exit.
func (s *Server) Kill() { s.process.Kill() }

// Stop shuts the server down cleanly and waits for the process to exit.
func (s *Server) Stop() { servertest.Check(s.tb, s.process.Stop()) }

// Restart kills the server if it is running, and starts it with the same address and
// data. For a member of an ensemble it does not wait for a quorum; see [Server.Wait].
func (s *Server) Restart() { servertest.Check(s.tb, s.process.Start()) }

// Wipe kills the server and deletes its data, so it is empty after Restart.
func (s *Server) Wipe() {
	s.Kill()
	servertest.Check(s.tb, os.RemoveAll(filepath.Join(s.process.Dir, "data")))
}

// Backup copies the server's data. The function that it returns kills the server and puts the copy
// back, for Restart.
func (s *Server) Backup() (restore func()) { return s.process.Backup(s.tb, "data") }

// Freeze suspends the process. The kernel still accepts connections for it.
func (s *Server) Freeze() { servertest.Check(s.tb, s.process.Freeze()) }

// Thaw resumes the process after Freeze.
func (s *Server) Thaw() { servertest.Check(s.tb, s.process.Thaw()) }

// Wait waits until the server serves clients, unless it has been killed.
func (s *Server) Wait() {
	if s.process.Running() {
		servertest.Check(s.tb, s.process.Await(s.serving))
	}
}

// poll returns a page of the metrics port. It soon gives up on a server that may be frozen.
func (s *Server) poll(path string) (string, error) {
	c := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true}}
	reply, err := c.Get("http://" + s.metricsAddr + path)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", path, reply.Status, body)
	}
	return string(body), err
}

func (s *Server) serving() error {
	_, err := s.poll("/health")
	return err
}

// Mode returns "leader" or "follower", or "" if the server does not serve clients.
func (s *Server) Mode() string {
	metrics, err := s.poll("/metrics")
	switch {
	case err != nil || s.serving() != nil:
		return ""
	case strings.Contains(metrics, "\netcd_server_is_leader 1\n"):
		return "leader"
	case strings.Contains(metrics, "\netcd_server_has_leader 1\n"):
		return "follower"
	}
	return ""
}
