package redistest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// inNamespace tells the test binary that it runs in a network of its own.
const inNamespace = "REDISTEST_NETWORK"

// Isolated runs the test in a network namespace of its own, whose loopback link is
// down at first, and reports whether this is there.
func Isolated(t *testing.T) bool {
	if os.Getenv(inNamespace) != "" {
		return true
	}
	// A skip in the child process would look like a pass, so check here.
	for _, command := range []string{"unshare", "ip", "redis-server"} {
		testutil.NeedCommand(t, command)
	}
	args := []string{"unshare", "--fork", "--kill-child", "--net"}
	if os.Geteuid() != 0 {
		args = append(args, "--user", "--map-root-user")
	}
	if out, err := exec.Command(args[0], append(args[1:], "true")...).CombinedOutput(); err != nil {
		testutil.Missing(t, "network namespaces: "+string(bytes.TrimSpace(out)))
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	args = append(args, self, "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=2m")
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), inNamespace+"=1")
	out, err := cmd.CombinedOutput()
	t.Logf("in a network of its own:\n%s", out)
	if err != nil {
		t.Fatal(err)
	}
	return false
}

// Network sets up the loopback link of an isolated test so that servers can be cut
// off from it. Isolated must have returned true.
func Network(t *testing.T) {
	t.Helper()
	ip(t, "link set lo up")
	ip(t, "rule add pref 100 lookup local") // behind the rules of CutOff
	ip(t, "rule del pref 0")
}

// CutOff drops all packets to and from the server, those of connections that are
// there too. Network must have been called.
func (s *Server) CutOff(t *testing.T) {
	t.Helper()
	_, port := s.hostPort()
	ip(t, "rule add pref 10 ipproto tcp sport "+port+" blackhole")
	ip(t, "rule add pref 11 ipproto tcp dport "+port+" blackhole")
	if _, err := s.TryDo("PING"); err == nil {
		t.Fatal("the server answers though it is cut off")
	}
}

func ip(t *testing.T, words string) {
	t.Helper()
	if out, err := exec.Command("ip", strings.Fields(words)...).CombinedOutput(); err != nil {
		t.Fatal(fmt.Errorf("ip %s: %w: %s", words, err, out))
	}
}
