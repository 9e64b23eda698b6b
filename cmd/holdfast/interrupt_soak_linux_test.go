//go:build soak

package main

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const ctrlC = "\x03"

// Ctrl-C reaches the command exactly once.
func TestCtrlCReachesCommandOnce(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "catch", "up", "log")
	r.startOnTerminal()
	pid := e.awaitPID("up")
	r.sendKeys(ctrlC)
	e.awaitFile("log")
	r.signal(syscall.SIGUSR1) // Forwarded after any duplicate SIGINT.
	want := fmt.Sprintf("%v\n%v\n", syscall.SIGINT, syscall.SIGUSR1)
	testutil.Eventually(t, "both signals", func() bool { return len(e.read("log")) >= len(want) })
	e.hangUp(pid)
	r.wantExit(0)
	if got := strings.TrimSuffix(e.read("log"), fmt.Sprintln(syscall.SIGHUP)); got != want {
		t.Errorf("the command got\n%swant\n%s", got, want)
	}
}

// A second Ctrl-C kills a non-interactive command that ignores the first. If
// standard input is redirected, the terminal signals holdfast and no relay runs.
func TestSecondCtrlCKills(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{
		"foreground": "exec holdfast run --json job -- catch up log",
		"nested":     "exec holdfast run --json outer -- holdfast run job -- catch up log",
		"script":     "holdfast run --json job -- sh -c 'catch up log; true'; exit $?",
		"line input": "exec holdfast run --json job -- sh -c 'read x; catch up log; true'",
		"pipeline":   "{ holdfast run --json job -- sh -c 'read x; catch up log; true'; echo $? >code; } | cat; exit $(cat code)",
		"redirected": "exec holdfast run --json job -- catch up log </dev/null",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.command("sh", "-c", command)
			r.startOnTerminal()
			if strings.Contains(command, "read x") {
				r.sendKeys("word\n")
			}
			pid := e.awaitPID("up")
			if name != "redirected" {
				e.awaitRelay(runOf(t, pid))
			}
			r.sendKeys(ctrlC)
			e.awaitFile("log")
			e.awaitOutput(r, `"event":"signal"`)
			r.sendKeys(ctrlC)
			r.wantExit(exit.SignalBase + int(syscall.SIGKILL))
			e.awaitEmptySession(r) // A script's children exit slightly later.
		})
	}
}

// A SIGINT sent to holdfast counts as one Ctrl-C.
func TestInterruptsCountOnce(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "catch", "up", "log")
	r.startOnTerminal()
	e.awaitFile("up")
	first := e.awaitRelay(r.Process.Pid)
	r.signal(syscall.SIGINT)
	e.awaitFile("log")
	r.signal(syscall.SIGUSR1)
	testutil.Eventually(t, "the command gets SIGUSR1", func() bool { return strings.Contains(e.read("log"), syscall.SIGUSR1.String()) })
	testutil.Eventually(t, "the relay restarts", func() bool { return e.awaitRelay(r.Process.Pid) != first })
	r.sendKeys(ctrlC)
	r.wantExit(exit.SignalBase + int(syscall.SIGKILL))
}

// Ctrl-C is still detected after the command signals its own process group.
func TestCtrlCAfterGroupSignal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--json", "job", "--", "sh", "-c", `trap "" TERM; hold up1 stop1; kill 0; hold up2 stop2; exec catch up log`)
	r.startOnTerminal()
	e.awaitFile("up1")
	first := e.awaitRelay(r.Process.Pid)
	e.write("stop1", "now")
	testutil.Eventually(t, "the relay restarts", func() bool { return e.awaitRelay(r.Process.Pid) != first })
	e.write("stop2", "now")
	e.awaitFile("up")
	r.sendKeys(ctrlC)
	e.awaitOutput(r, `"event":"signal"`)
	r.sendKeys(ctrlC)
	r.wantExit(exit.SignalBase + int(syscall.SIGKILL))
}

// A command that uses raw mode handles Ctrl-C itself, even after it returns to line
// mode, as psql does during a query.
func TestCtrlCInRawMode(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"now":   "stty -icanon; exec catch up log",
		"later": "stty -icanon; hold up1 stop1; stty icanon; exec catch up log",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.holdfast("job", "--", "sh", "-c", script)
			r.startOnTerminal()
			if name == "later" {
				e.awaitFile("up1")
				testutil.Eventually(t, "the relay exits", func() bool { return len(childrenOf(r.Process.Pid)) == 1 })
				e.write("stop1", "now")
			}
			pid := e.awaitPID("up")
			for n := 1; n <= 3; n++ {
				r.sendKeys(ctrlC)
				testutil.Eventually(t, "the interrupt arrives", func() bool { return strings.Count(e.read("log"), "\n") >= n })
			}
			e.hangUp(pid)
			r.wantExit(0)
			if got := strings.Count(e.read("log"), syscall.SIGINT.String()); got != 3 {
				t.Errorf("the command got %d interrupts, want 3", got)
			}
		})
	}
}

// An interactive shell handles Ctrl-C itself, even in line mode.
func TestCtrlCInInteractiveShell(t *testing.T) {
	t.Parallel()
	for _, shell := range []string{"sh", "bash --norc"} {
		t.Run(shell, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.holdfast(append([]string{"job", "--"}, strings.Fields(shell+" -i")...)...)
			r.Env = append(r.Env, "PS1=ready> ")
			r.startOnTerminal()
			e.awaitOutput(r, "ready> ")
			for range 3 {
				r.sendKeys(ctrlC)
				shown := len(r.out.String())
				testutil.Eventually(t, "a prompt", func() bool {
					r.sendKeys("\n") // the key may have cleared the line
					return strings.Contains(r.out.String()[shown:], "ready> ")
				})
			}
			r.sendKeys("exit 4\n")
			r.wantExit(4)
		})
	}
}

// The command starts in the foreground. In the background, git and rsync hide their
// progress, wget logs to a file, and a read under su blocks forever.
func TestCommandStartsInTheForeground(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", `cut -d" " -f5,8 /proc/$$/stat >groups; hold up stop`)
	r.startOnTerminal()
	e.awaitFile("up")
	if got := strings.Fields(e.read("groups")); len(got) != 2 || got[0] != got[1] {
		t.Errorf("the command's group and the foreground group: %v, want two equal IDs", got)
	}
	e.write("stop", "now")
	r.wantExit(0)
	e.awaitEmptySession(r)
}

// A killed run leaves no processes behind, not even the relay.
func TestKilledRunLeavesNoRelay(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "hold", "up", "stop")
	r.startOnTerminal()
	e.awaitFile("up")
	e.awaitRelay(r.Process.Pid)
	r.signal(syscall.SIGKILL)
	r.awaitExit()
	e.awaitEmptySession(r)
}

// awaitRelay waits until a run's interrupt relay is ready and returns its pid.
func (e *testEnv) awaitRelay(run int) (pid int) {
	e.t.Helper()
	testutil.Eventually(e.t, "the relay is ready", func() bool {
		for _, pid = range childrenOf(run) {
			group, err := syscall.Getpgid(pid)
			if err == nil && group != pid && alive(pid) && ignoresSignal(pid, syscall.SIGQUIT) {
				return true
			}
		}
		return false
	})
	return pid
}

// runOf returns the pid of the run that supervises the given process.
func runOf(t *testing.T, pid int) int {
	t.Helper()
	group, err := syscall.Getpgid(pid)
	if err != nil {
		t.Fatal(err)
	}
	return parent(parent(group))
}

// awaitEmptySession waits until all processes in r's session have exited.
func (e *testEnv) awaitEmptySession(r *process) {
	e.t.Helper()
	testutil.Eventually(e.t, "everything on the terminal ends", func() bool {
		for _, pid := range allPIDs() {
			if s, err := unix.Getsid(pid); err == nil && s == r.Process.Pid && alive(pid) {
				return false
			}
		}
		return true
	})
}

func (e *testEnv) hangUp(pid int) {
	e.t.Helper()
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		e.t.Fatal(err)
	}
}

func ignoresSignal(pid int, sig syscall.Signal) bool {
	mask, err := strconv.ParseUint(procStatus(pid, "SigIgn"), 16, 64)
	return err == nil && mask&(1<<(sig-1)) != 0
}
