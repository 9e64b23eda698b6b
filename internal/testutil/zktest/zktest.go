// Package zktest runs real ZooKeeper servers for tests and injects faults into them.
//
// The server is Debian's, or the one on the Java class path in the environment variable
// HOLDFAST_ZOOKEEPER_CLASSPATH.
package zktest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// User is the digest user of a server with a password.
const User = "app"

// Options configures a server. The zero value is a server that starts quickly. It
// allows sessions of two ticks to ten minutes, and its data survives Kill.
type Options struct {
	Tick     time.Duration // tickTime; the default is 200 ms
	Durable  bool          // sync each write, and use Java's optimizing compiler, as in production
	TLS      bool          // require TLS and a client certificate
	Password string        // if set, only User has access to the paths that URL returns
	Settings []string      // lines of zoo.cfg that override the defaults, such as "syncLimit=5"
	JavaArgs []string      // such as "-Dznode.container.checkIntervalMs=100"

	// Defaults keeps ZooKeeper's own settings and those of its sample configuration, such as its tick
	// and its syncs. An ensemble then has no proxies, and cannot isolate a server.
	Defaults bool
}

// A Server is one ZooKeeper process.
type Server struct {
	servertest.Certificates // set if Options.TLS is

	tb        testing.TB
	options   Options
	addr      string
	plainAddr string // the same as addr without TLS
	process   *servertest.Process
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	s := newServer(tb, o, certificates(tb, o), nil)
	s.process.Ready = s.serving
	s.Restart()
	return s
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// Shared returns a default server that all tests in the process share. Tests must not
// kill or freeze it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	s := *shared(tb)
	s.tb = tb
	return &s
}

// newServer configures a server without starting it.
func newServer(tb testing.TB, o Options, certs servertest.Certificates, peers []string) *Server {
	tb.Helper()
	testutil.NeedCommand(tb, "java")
	dir, addr := servertest.Dir(tb), servertest.Addr(tb)
	s := &Server{Certificates: certs, tb: tb, options: o, addr: addr, plainAddr: addr}
	settings := []string{
		"dataDir=" + dir, "clientPortAddress=127.0.0.1", "clientPort=" + servertest.Port(addr),
		"admin.enableServer=false", "4lw.commands.whitelist=*",
	}
	args := []string{
		"-Xmx512m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp", classPath(tb),
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dzookeeper.jmx.log4j.disable=true",
	}
	if o.Defaults {
		settings = append(settings, "tickTime=2000", "initLimit=10", "syncLimit=5")
	} else {
		tick := cmp.Or(o.Tick, 200*time.Millisecond)
		settings = append(settings, fmt.Sprint("tickTime=", tick.Milliseconds()), "initLimit=50", "syncLimit=10", "maxSessionTimeout=600000", "maxClientCnxns=0")
		args = append(args, "-Dzookeeper.fastleader.minNotificationInterval=50", "-Dzookeeper.fastleader.maxNotificationInterval=300")
	}
	if !o.Durable {
		args = append(args, "-Xms32m", "-XX:TieredStopAtLevel=1")
	}
	if !o.Durable && !o.Defaults {
		args = append(args, "-Dzookeeper.forceSync=no", "-Dzookeeper.preAllocSize=1024")
	}
	if o.TLS {
		s.addr = servertest.Addr(tb)
		settings = append(settings, s.tlsSettings(dir)...)
	}
	config := filepath.Join(dir, "zoo.cfg")
	servertest.Check(tb, os.WriteFile(config, []byte(strings.Join(slices.Concat(settings, peers, o.Settings), "\n")), 0o600))
	args = append(append(args, o.JavaArgs...), "org.apache.zookeeper.server.quorum.QuorumPeerMain", config)
	s.process = &servertest.Process{Path: "java", Args: args, Dir: dir}
	tb.Cleanup(s.Kill)
	return s
}

func classPath(tb testing.TB) string {
	tb.Helper()
	if path := os.Getenv("HOLDFAST_ZOOKEEPER_CLASSPATH"); path != "" {
		return path
	}
	const jars = "/usr/share/java/"
	if _, err := os.Stat(jars + "zookeeper.jar"); err != nil {
		testutil.Missing(tb, "zookeeper")
	}
	// The manifest names neither a logger nor all the parts of Netty that TLS needs.
	names := []string{"zookeeper", "slf4j-simple", "netty-codec", "netty-resolver", "netty-transport-native-unix-common"}
	for i, name := range names {
		names[i] = jars + name + ".jar"
	}
	return strings.Join(names, ":")
}

func certificates(tb testing.TB, o Options) servertest.Certificates {
	if !o.TLS {
		return servertest.Certificates{}
	}
	return servertest.NewCertificates(tb, servertest.Dir(tb))
}

// tlsSettings writes a key store into dir and returns the settings that use it.
func (s *Server) tlsSettings(dir string) []string {
	key, err := os.ReadFile(s.KeyFile())
	servertest.Check(s.tb, err)
	cert, err := os.ReadFile(s.CertFile())
	servertest.Check(s.tb, err)
	keyStore := filepath.Join(dir, "keystore.pem")
	servertest.Check(s.tb, os.WriteFile(keyStore, append(key, cert...), 0o600))
	return []string{
		"secureClientPortAddress=127.0.0.1", "secureClientPort=" + servertest.Port(s.addr),
		"serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
		"ssl.keyStore.location=" + keyStore, "ssl.trustStore.location=" + s.CAFile(),
	}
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
// data. For a member of an ensemble it does not wait for a quorum; see [Ensemble.Wait].
func (s *Server) Restart() { servertest.Check(s.tb, s.process.Start()) }

// Wipe kills the server and deletes its data, so it is empty after Restart.
func (s *Server) Wipe() {
	s.Kill()
	servertest.Check(s.tb, os.RemoveAll(filepath.Join(s.process.Dir, "version-2")))
}

// Backup copies the server's data. The function that it returns kills the server and puts the copy
// back, for Restart.
func (s *Server) Backup() (restore func()) { return s.process.Backup(s.tb, "version-2") }

// Freeze suspends the process. The kernel still accepts connections for it.
func (s *Server) Freeze() { servertest.Check(s.tb, s.process.Freeze()) }

// Thaw resumes the process after Freeze.
func (s *Server) Thaw() { servertest.Check(s.tb, s.process.Thaw()) }
