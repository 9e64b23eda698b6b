//go:build soak && unix

package cases_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// With default flags, a crashed host blocks the job on other hosts for at most the
// default TTL.
func TestB051DefaultsSurviveADeadHost(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		a := e.run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", e.file("pid"))
		child := e.waitPIDs("pid", 1)[0]
		if left := e.holding("job").Left; left <= 0 || left > defaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		b := e.run("--wait", "5m", "job", "--", "true")
		a.signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may have exited already
		b.wantExit(defaultTTL, 0)
	})
	inOwnRedis(t, "command redis", redistest.Spec{Clock: true}, func(e *env) {
		a := e.run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", e.file("pid"))
		child := e.waitPIDs("pid", 1)[0]
		a.signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may have exited already
		e.run("--no-wait", "job", "--", "true").wantExit(e.sec(20), 75)
		e.redis.Skew(defaultTTL) // expire the hold without waiting
		e.run("--no-wait", "job", "--", "true").wantExit(e.sec(20), 0)
	})
}

// A signal ends the wait immediately. The job does not start and no waiter entry
// remains.
func TestB073SignalsWhileWaiting(t *testing.T) {
	t.Parallel()
	eachProcess(t, "command", func(e *env) {
		l := e.client().lock("k", e.ttl(60))
		for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
			r := e.run("k", "--", "touch", e.file("started"))
			e.eventually(e.sec(10), "the command waits", func() bool { return e.waiters("k") == 1 })
			r.signal(sig)
			r.wantExit(e.sec(4), 128+int(sig))
			e.waitNoWaiters("k")
			if _, err := os.Stat(e.file("started")); err == nil {
				e.Error("the command was started")
			}
		}
		e.noErr(l.Check())
	})
}

// Losing the lock terminates the job's whole process group, not only its shell. The
// job's exit code is passed through.
func TestB169LossKillsProcessGroup(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		argv []string
		pids int
	}{
		"shell":      {[]string{"sh", "-c", `echo $$ >>"$0"; sleep 1000; true`}, 1},
		"plain":      {[]string{"sh", "-c", `echo $$ >>"$0"; exec sleep 1000`}, 1},
		"grandchild": {[]string{"sh", "-c", `echo $$ >>"$0"; (sh -c 'echo $$ >>"$0"; exec sleep 1000' "$0") & wait`}, 2},
		"traps TERM": {[]string{"sh", "-c", `trap '' TERM; echo $$ >>"$0"; while :; do sleep 0.1; done`}, 1},
	} {
		eachProcess(t, name, func(e *env) {
			argv := append([]string{"--ttl", fmt.Sprint(e.sec(12)), "k", "--"}, c.argv...)
			r := e.run(append(argv, e.file("pids"))...)
			pids := e.waitPIDs("pids", c.pids)
			e.remove("k")
			r.wantExit(e.sec(12), 76)
			for _, pid := range pids {
				if alive(pid) {
					e.Errorf("process %d is still running after the lock was lost", pid)
				}
			}
		})
	}
	eachProcess(t, "exit codes", func(e *env) {
		e.run("k", "--", "sh", "-c", "exit 7").wantExit(e.sec(20), 7)
		e.run("k", "--", "sh", "-c", "kill -USR1 $$").wantExit(e.sec(20), 128+int(syscall.SIGUSR1))
	})
}

// Mutual exclusion does not deduplicate. With --wait, a short job runs on each host
// in turn. With --at-least and --no-wait, it runs once per round.
func TestB173OncePerRound(t *testing.T) {
	t.Parallel()
	eachProcess(t, "command", func(e *env) {
		job := []string{"job", "--", "sh", "-c", `echo run >>"$0"`, e.file("runs")}
		var all []*invocation
		for range 3 {
			all = append(all, e.run(append([]string{"--wait", fmt.Sprint(e.sec(20) + e.slack)}, job...)...))
		}
		for _, r := range all {
			r.wantExit(e.sec(40), 0)
		}
		if n := strings.Count(e.readFile("runs"), "run"); n != 3 {
			e.Errorf("with waiting the job ran %d times, want 3", n)
		}
		var codes []int
		for range 3 { // sequentially, within the minimum hold
			r := e.run(append([]string{"--no-wait", "--at-least", fmt.Sprint(e.sec(16))}, job...)...)
			codes = append(codes, r.exitCode(e.sec(40)))
		}
		if n := strings.Count(e.readFile("runs"), "run") - 3; n != 1 {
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
	t.Parallel()
	eachProcess(t, "command", func(e *env) {
		first := e.run("--label", "first host", "k", "--", "sleep", "1000")
		e.eventually(e.sec(10), "the first host holds the lock", func() bool { return e.held("k") })
		wait := fmt.Sprint(e.sec(4))
		second := e.run("--wait", wait, "k", "--", "touch", e.file("started"))
		second.wantExit(e.sec(20), 74)
		line := second.stderr.String()
		if strings.Count(line, "\n") != 1 || !strings.Contains(line, `"k"`) || !strings.Contains(line, fmt.Sprint(first.cmd.Process.Pid)) {
			e.Errorf("stderr = %q, want one line that names the lock and its holder", line)
		}
		e.run("--wait", wait, "--held-exit", "0", "k", "--", "touch", e.file("started")).wantExit(e.sec(20), 0)
		if _, err := os.Stat(e.file("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("the command was started without the lock")
		}
	})
}

// An unusable store directory is an error. The command does not fall back to another
// store.
func TestB165NoFallback(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		file := filepath.Join(e.TempDir(), "file")
		e.noErr(os.WriteFile(file, nil, 0o600))
		r := e.run("--store", "sqlite:"+file, "k", "--", "touch", e.file("started"))
		r.wantExit(e.sec(20), 77)
		if _, err := os.Stat(e.file("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("the command was started without the lock")
		}
	})
}

// The command reports an invalid TTL as a usage error.
func TestB133InvalidTTLFlag(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		for _, ttl := range []string{"0", "0s", "-1s", "1ns", "30", "1000000h", "soon"} {
			e.run("--ttl="+ttl, "k", "--", "touch", e.file("started")).wantExit(e.sec(20), 64)
		}
		if _, err := os.Stat(e.file("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started despite an invalid TTL")
		}
	})
}

// waitPIDs waits until the named file lists n process IDs and returns them.
func (e *env) waitPIDs(name string, n int) []int {
	e.Helper()
	var ids []int
	e.eventually(e.sec(20), fmt.Sprintf("%d processes run", n), func() bool {
		ids = nil
		for _, line := range strings.Fields(e.readFile(name)) {
			id, err := strconv.Atoi(line)
			if err != nil {
				e.Fatal(err)
			}
			ids = append(ids, id)
		}
		return len(ids) == n
	})
	return ids
}

// alive reports whether the process exists and is not a zombie.
func alive(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // empty on systems without /proc
	_, state, _ := bytes.Cut(stat, []byte(") "))
	return syscall.Kill(pid, 0) == nil && !bytes.HasPrefix(state, []byte("Z"))
}
