//go:build soak

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// As process 1 of a container run passes signals on, though the kernel would
// drop them, and reaps orphans that are not its own.
func TestProcessOne(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	// The inner shell leaves an orphan behind, which ends and is reaped.
	script := `sh -c 'sh -c "echo \$\$ >orphan" & echo $! >pid'; catch up log; exit 6`
	r := p.command("unshare", append(asRoot(), "--fork", "--pid", "--mount-proc",
		"holdfast", "run", "job", "--", "sh", "-c", "trap : TERM HUP; "+script)...).start()
	p.awaitFile("up")
	p.awaitFile("orphan")
	one := childOf(t, r.Process.Pid)
	testutil.Eventually(t, "the orphan is reaped", func() bool { return len(childrenOf(one)) == 1 })
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP} {
		if err := syscall.Kill(one, sig); err != nil {
			t.Fatal(err)
		}
		testutil.Eventually(t, "the command got it", func() bool { return strings.Contains(p.read("log"), sig.String()) })
	}
	r.wantEnd(6)
}

// The store that all users share is a folder of the machine.
func TestSystemStore(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	// A tmpfs over /var/lib keeps the test off the real one.
	script := `mount -t tmpfs tmpfs /var/lib && holdfast run --system job -- sh -c 'ls -d /var/lib/holdfast; holdfast run --system --no-wait job -- echo inside; exec env HOLDFAST_HELD= holdfast run --system --no-wait job -- true'`
	r := p.command("unshare", append(asRoot(), "--mount", "sh", "-c", script)...).start()
	r.wantEnd(exitHeld)
	if got, want := r.out.String(), "/var/lib/holdfast\ninside\n"; got != want {
		t.Errorf("it printed %q, want %q", got, want)
	}
}

// asRoot are the flags by which unshare works for other users, too.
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
	for _, c := range processes() {
		if parent(c) == pid {
			list = append(list, c)
		}
	}
	return list
}
