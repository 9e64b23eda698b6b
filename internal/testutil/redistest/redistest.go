// Package redistest runs real Redis servers for tests: it starts, kills, stops and
// skews them, counts what they are asked, and breaks the network before them.
package redistest

import (
	"crypto/rand"
	"fmt"
	"os"
	"runtime"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Spec says how a server differs from a plain one on a loopback port that keeps
// nothing on disk.
type Spec struct {
	Args     []string // further arguments of redis-server: "--maxmemory", "3mb"
	AOF      bool     // writes are on disk before they are answered, and survive Kill
	Unix     bool     // also listens on a Unix socket
	TLS      bool     // speaks only TLS on its port, and wants a client certificate
	Password string   // of the default user
	ACL      []string // users, as ACL SETUSER takes them: "app on >pw ~app:* +evalsha"
	Clock    bool     // Skew works
}

// Start runs a server for one test. It answers when Start returns, and ends with
// the test; on Linux also with this process, however that ends.
func Start(tb testing.TB, spec Spec) *Server {
	tb.Helper()
	testutil.NeedCommand(tb, "redis-server")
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
		leaveAddr(s.addr)
		os.RemoveAll(s.dir)
	})
	return s
}

// Shared returns the one plain server of the test binary, which ends with it.
// Tests keep apart by random names, and must not kill, stop or empty it. Where
// nothing would end it, each test gets its own.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return Start(tb, Spec{})
	}
	testutil.NeedCommand(tb, "redis-server")
	s, err := shared()
	if err != nil {
		tb.Fatal(err)
	}
	mine := *s
	mine.tb = tb
	return &mine
}

// Nothing runs when a test binary ends, so the folder goes at once: a server
// that keeps nothing only stands in it.
var shared = sync.OnceValues(func() (*Server, error) {
	s, err := start(Spec{})
	if err != nil {
		return nil, err
	}
	return s, os.RemoveAll(s.dir)
})

func start(spec Spec) (*Server, error) {
	// Not TB.TempDir: the path of a Unix socket must be short.
	dir, err := os.MkdirTemp("", "redistest")
	if err != nil {
		return nil, err
	}
	s := &Server{spec: spec, dir: dir, secret: newSecret()}
	if err = s.prepare(); err == nil {
		err = s.settle(freeAddr)
	}
	if err != nil {
		os.RemoveAll(dir)
		return nil, fmt.Errorf("redistest: %w", err)
	}
	return s, nil
}

func newSecret() string { return rand.Text() }
