// Package redistest runs real Redis servers for tests and injects faults into
// them.
//
// A [Server] is one process, which a test can kill, freeze, restart and monitor,
// and whose clock it can change. A [Group] is a Sentinel deployment, and a
// [Cluster] is a Redis Cluster. A [Link] is a TCP proxy that delays, drops and
// replays traffic. A [Proxy] puts several servers behind one address.
//
// The server program is redis-server, or the one that the environment variable
// HOLDFAST_REDIS_SERVER names.
package redistest

import (
	"crypto/rand"
	"fmt"
	"os"
	"runtime"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// ProcessGoroutine is [servertest.ProcessGoroutine].
const ProcessGoroutine = servertest.ProcessGoroutine

// A Spec configures a server. The zero value is a server on a loopback port
// without persistence.
type Spec struct {
	Args     []string // extra redis-server arguments, such as "--maxmemory", "3mb"
	AOF      bool     // sync each write to disk before replying, so that it survives Kill
	Unix     bool     // also listen on a Unix socket
	TLS      bool     // require TLS and a client certificate on the TCP port
	Password string   // password of the default user
	ACL      []string // users in ACL SETUSER syntax, such as "app on >pw ~app:* +evalsha"
	Clock    bool     // enable Skew

	HostNames bool // the members of a Group call each other localhost; needs Redis 6.2

	// Defaults keeps Redis's own settings for replication, snapshots and timeouts. The others
	// make tests quick, but also shorten the faults that users meet.
	Defaults bool

	// Replicas is the number of replicas of each master. The default is 1 in a Cluster, and 2 in a Group.
	Replicas int

	// SlowClock runs the wall clock at a twentieth of its speed, so that expiries of a few
	// seconds outlast a test on a busy machine. It has no effect without Linux and gcc.
	SlowClock bool
}

// Start starts a server and waits until it is ready. The server is killed when
// the test ends and, on Linux, when the test process dies.
func Start(tb testing.TB, spec Spec) *Server {
	tb.Helper()
	testutil.NeedCommand(tb, program())
	if spec.Clock {
		if runtime.GOOS != "linux" {
			tb.Skip("not applicable: skewing a server's clock needs LD_PRELOAD on Linux")
		}
		testutil.NeedCommand(tb, "gcc")
	}
	s, err := start(spec)
	if err != nil {
		tb.Fatal(err)
	}
	s.tb = tb
	tb.Cleanup(func() {
		s.Kill()
		servertest.ReleaseAddr(s.addr)
		os.RemoveAll(s.dir)
	})
	return s
}

// StartSeveral starts n independent servers. With TLS, they have the same certificate.
func StartSeveral(tb testing.TB, spec Spec, n int) (servers []*Server) {
	tb.Helper()
	for range n {
		servers = append(servers, Start(tb, spec))
	}
	if spec.TLS {
		servertest.Check(tb, shareCertificate(servers))
		for _, s := range servers[1:] {
			s.Restart()
		}
	}
	return servers
}

// Shared returns a default server that all tests in the process share. Tests
// must use random key names and must not kill, freeze or flush it. Only Linux
// can kill the server when the process exits, so on other systems each call
// starts a new one.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return Start(tb, Spec{})
	}
	testutil.NeedCommand(tb, program())
	s, err := shared()
	if err != nil {
		tb.Fatal(err)
	}
	clone := *s
	clone.tb = tb
	return &clone
}

// shared starts the shared server. No cleanup runs when a test binary exits, so
// the directory is removed immediately. A server without persistence does not
// need it.
var shared = sync.OnceValues(func() (*Server, error) {
	s, err := start(Spec{})
	if err != nil {
		return nil, err
	}
	return s, os.RemoveAll(s.dir)
})

func start(spec Spec) (*Server, error) {
	// TB.TempDir can be too long for the path of a Unix socket.
	dir, err := os.MkdirTemp("", "redistest")
	if err != nil {
		return nil, err
	}
	s := &Server{spec: spec, dir: dir, secret: newSecret()}
	if err = s.prepare(); err == nil {
		err = s.launchOnFreeAddr(servertest.ReserveAddr)
	}
	if err != nil {
		os.RemoveAll(dir)
		return nil, fmt.Errorf("redistest: %w", err)
	}
	return s, nil
}

func newSecret() string { return rand.Text() }
