//go:build soak && unix

package promises

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// A signal ends the wait immediately. The job does not start and no waiter entry
// remains.
func TestB073SignalsWhileWaiting(t *testing.T) {
	inRealTime(t, waiting, "command", func(e *site) {
		l := e.Client().Lock("k", e.TTL(60))
		for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
			r := e.Run("k", "--", "touch", e.File("started"))
			e.WaitOneWaiter("k")
			r.Signal(sig)
			r.WantExit(e.Sec(4), 128+int(sig))
			e.WaitNoWaiters("k")
			if _, err := os.Stat(e.File("started")); err == nil {
				e.Error("the command was started")
			}
		}
		e.NoErr(l.Check())
	})
}

// Losing the lock terminates the job's whole process group, not only its shell. The
// job's exit code is passed through.
func TestB169LossKillsProcessGroup(t *testing.T) {
	for name, c := range map[string]struct {
		argv []string
		pids int
	}{
		"shell":      {[]string{"sh", "-c", `echo $$ >>"$0"; sleep 1000; true`}, 1},
		"plain":      {[]string{"sh", "-c", `echo $$ >>"$0"; exec sleep 1000`}, 1},
		"grandchild": {[]string{"sh", "-c", `echo $$ >>"$0"; (sh -c 'echo $$ >>"$0"; exec sleep 1000' "$0") & wait`}, 2},
		"traps TERM": {[]string{"sh", "-c", `trap '' TERM; echo $$ >>"$0"; while :; do sleep 0.1; done`}, 1},
	} {
		inRealTime(t, waiting, name, func(e *site) {
			argv := append([]string{"--ttl", fmt.Sprint(e.Sec(12)), "k", "--"}, c.argv...)
			r := e.Run(append(argv, e.File("pids"))...)
			pids := e.WaitPIDs("pids", c.pids)
			e.Remove("k")
			r.WantExit(e.Sec(12), 76)
			for _, pid := range pids {
				if alive(pid) {
					e.Errorf("process %d is still running after the lock was lost", pid)
				}
			}
		})
	}
	inRealTime(t, waiting, "exit codes", func(e *site) {
		e.Run("k", "--", "sh", "-c", "exit 7").WantExit(e.Sec(20), 7)
		e.Run("k", "--", "sh", "-c", "kill -USR1 $$").WantExit(e.Sec(20), 128+int(syscall.SIGUSR1))
	})
}

// Mutual exclusion does not deduplicate. With --wait, a short job runs on each host
// in turn. With --at-least and --no-wait, it runs once per round.
func TestB173OncePerRound(t *testing.T) {
	inRealTime(t, waiting, "command", func(e *site) {
		job := []string{"job", "--", "sh", "-c", `echo run >>"$0"`, e.File("runs")}
		var all []*scenario.Invocation
		for range 3 {
			all = append(all, e.Run(append([]string{"--wait", fmt.Sprint(e.Sec(20) + e.Slack)}, job...)...))
		}
		for _, r := range all {
			r.WantExit(e.Sec(40), 0)
		}
		if n := strings.Count(e.ReadFile("runs"), "run"); n != 3 {
			e.Errorf("with waiting the job ran %d times, want 3", n)
		}
		var codes []int
		for range 3 { // sequentially, within the minimum hold
			r := e.Run(append([]string{"--no-wait", "--at-least", fmt.Sprint(e.Sec(16))}, job...)...)
			codes = append(codes, r.ExitCode(e.Sec(40)))
		}
		if n := strings.Count(e.ReadFile("runs"), "run") - 3; n != 1 {
			e.Errorf("with a minimum hold the job ran %d times, want 1", n)
		}
		held := 0
		for _, code := range codes {
			if code == 75 {
				held++
			}
		}
		if held != 2 {
			e.Errorf("exit codes %v, want 0 once and 75 twice", codes)
		}
	})
}

// A wait that times out exits with a dedicated code and prints one line that names
// the holder. --held-exit overrides the code.
func TestB175WaitTimeoutExitCode(t *testing.T) {
	inRealTime(t, waiting, "command", func(e *site) {
		first := e.Run("--label", "first host", "k", "--", "sleep", "1000")
		e.Eventually(e.Sec(10), "the first host holds the lock", func() bool { return e.Held("k") })
		wait := fmt.Sprint(e.Sec(4))
		second := e.Run("--wait", wait, "k", "--", "touch", e.File("started"))
		second.WantExit(e.Sec(20), 74)
		line := second.Stderr.String()
		if strings.Count(line, "\n") != 1 || !strings.Contains(line, `"k"`) || !strings.Contains(line, fmt.Sprint(first.Cmd.Process.Pid)) {
			e.Errorf("stderr = %q, want one line that names the lock and its holder", line)
		}
		e.Run("--wait", wait, "--held-exit", "0", "k", "--", "touch", e.File("started")).WantExit(e.Sec(20), 0)
		if _, err := os.Stat(e.File("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("the command was started without the lock")
		}
	})
}

// alive reports whether the process exists and is not a zombie.
func alive(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // empty on systems without /proc
	_, state, _ := bytes.Cut(stat, []byte(") "))
	return syscall.Kill(pid, 0) == nil && !bytes.HasPrefix(state, []byte("Z"))
}
