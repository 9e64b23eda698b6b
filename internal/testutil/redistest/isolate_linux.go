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

// namespaceEnv is set in a test process that has its own network namespace.
const namespaceEnv = "REDISTEST_NETWORK"

// Isolated reruns the test in a child process with a new network namespace,
// whose loopback interface is initially down. It returns true in the child. In
// the parent it returns false after the child has passed, and the test should
// return.
func Isolated(t *testing.T) bool {
	if os.Getenv(namespaceEnv) != "" {
		return true
	}
	// A skip in the child process would look like a pass, so check here.
	for _, command := range []string{"unshare", "ip", program()} {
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
	cmd.Env = append(os.Environ(), namespaceEnv+"=1")
	out, err := cmd.CombinedOutput()
	t.Logf("output from the network namespace:\n%s", out)
	if err != nil {
		t.Fatal(err)
	}
	return false
}

// SetUpLoopback brings up the loopback interface and prepares the routing rules
// for Blackhole. Isolated must have returned true.
func SetUpLoopback(t *testing.T) {
	t.Helper()
	runIP(t, "link set lo up")
	runIP(t, "rule add pref 100 lookup local") // evaluated after the rules that Blackhole adds
	runIP(t, "rule del pref 0")
}

// Blackhole drops all packets to and from the server, including those of
// established connections. SetUpLoopback must have been called.
func (s *Server) Blackhole(t *testing.T) {
	t.Helper()
	_, port := s.hostPort()
	runIP(t, "rule add pref 10 ipproto tcp sport "+port+" blackhole")
	runIP(t, "rule add pref 11 ipproto tcp dport "+port+" blackhole")
	if _, err := s.TryDo("PING"); err == nil {
		t.Fatal("the server still replies although its packets should be dropped")
	}
}

func runIP(t *testing.T, args string) {
	t.Helper()
	if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
		t.Fatal(fmt.Errorf("ip %s: %w: %s", args, err, out))
	}
}
