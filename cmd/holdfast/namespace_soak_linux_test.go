//go:build soak

package main

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// As PID 1 of a container, holdfast reaps orphans and forwards signals, which the
// kernel would drop without a handler.
func TestRunAsPID1(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	// The inner shell leaves an orphan behind, which ends and is reaped.
	script := `sh -c 'sh -c "echo \$\$ >orphan" & echo $! >pid'; catch up log; exit 6`
	r := e.command("unshare", append(asRoot(), "--fork", "--pid", "--mount-proc",
		"holdfast", "run", "job", "--", "sh", "-c", "trap : TERM HUP; "+script)...).start()
	e.awaitFile("up")
	e.awaitFile("orphan")
	pid1 := childOf(t, r.Process.Pid)
	testutil.Eventually(t, "the orphan is reaped", func() bool { return len(childrenOf(childOf(t, pid1))) == 1 })
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP} {
		if err := syscall.Kill(pid1, sig); err != nil {
			t.Fatal(err)
		}
		testutil.Eventually(t, "the command gets the signal", func() bool { return strings.Contains(e.read("log"), sig.String()) })
	}
	r.wantExit(6)
}

// --system uses /var/lib/holdfast.
func TestSystemStore(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	// A tmpfs over /var/lib keeps the test off the real one.
	script := `mount -t tmpfs tmpfs /var/lib && holdfast run --system job -- sh -c 'ls -d /var/lib/holdfast; holdfast run --system --no-wait job -- echo inside; exec env HOLDFAST_HELD= holdfast run --system --no-wait job -- true'`
	r := e.command("unshare", append(asRoot(), "--mount", "sh", "-c", script)...).start()
	r.wantExit(exit.Held)
	if got, want := r.out.String(), "/var/lib/holdfast\ninside\n"; got != want {
		t.Errorf("stdout = %q, want %q", got, want)
	}
}

// asRoot returns the flags that unshare needs for a user other than root.
func asRoot() []string {
	if os.Geteuid() == 0 {
		return nil
	}
	return []string{"--user", "--map-root-user"}
}

// childOf waits for the one child of a process.
func childOf(t *testing.T, pid int) int {
	t.Helper()
	testutil.Eventually(t, "a child", func() bool { return len(childrenOf(pid)) == 1 })
	return childrenOf(pid)[0]
}

func childrenOf(pid int) (list []int) {
	for _, c := range allPIDs() {
		if parent(c) == pid {
			list = append(list, c)
		}
	}
	return list
}

func allPIDs() (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}
