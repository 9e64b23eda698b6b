//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A signal cancels a wait with exit code 128+n and removes the waiter from the
// queue.
func TestB073SignalsCancelWait(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			holder := e.holdfast("job", "--", "hold", "up", "stop").start()
			e.awaitFile("up")
			waiter := e.holdfast("--json", "job", "--", "stamp", "waiter").start()
			testutil.Eventually(t, "the run is waiting", func() bool { return strings.Contains(waiter.err.String(), `"event":"waiting"`) })
			waiter.signal(sig)
			waiter.wantExit(exit.SignalBase + int(sig))
			e.write("stop", "now")
			holder.wantExit(0)
			e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
			if e.exists("waiter") {
				t.Error("the command of the interrupted run started")
			}
		})
	}
}

// Signals reach the command once each, in order.
func TestSignalsAreForwarded(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "catch", "up", "log").start()
	e.awaitFile("up")
	want := ""
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGQUIT, syscall.SIGUSR2, syscall.SIGTERM, syscall.SIGHUP} {
		r.signal(sig)
		want += fmt.Sprintln(sig)
		testutil.Eventually(t, fmt.Sprintf("%v in the log", sig), func() bool { return len(e.read("log")) >= len(want) })
	}
	r.wantExit(0)
	if got := e.read("log"); got != want {
		t.Errorf("the command got\n%swant\n%s", got, want)
	}
}

// Signals also reach the command's children.
func TestSignalsReachTheGroup(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "trap : HUP; catch up1 log1 & wait $!; wait $!; exit 5").start()
	e.awaitFile("up1")
	r.signal(syscall.SIGHUP)
	r.wantExit(5)
	if got, want := e.read("log1"), fmt.Sprintln(syscall.SIGHUP); got != want {
		t.Errorf("the grandchild got %q, want %q", got, want)
	}
}

// A second interrupt kills a command that ignores the first.
func TestSecondInterruptKills(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "catch", "up", "log").start()
	pid := e.awaitPID("up")
	r.signal(os.Interrupt)
	e.awaitFile("log")
	r.signal(os.Interrupt)
	r.wantExit(exit.SignalBase + int(syscall.SIGKILL))
	if alive(pid) {
		t.Error("the command is alive")
	}
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
}

// A signal that is ignored at startup, as under nohup, stays ignored in both
// processes.
func TestIgnoredSignalsStayIgnored(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.command("sh", "-c", `trap "" HUP; exec holdfast run job -- sh -c 'grep SigIgn /proc/$$/status; hold up stop'`).start()
	e.awaitFile("up")
	r.signal(syscall.SIGHUP)
	e.write("stop", "now")
	r.wantExit(0)
	var mask uint64
	if _, err := fmt.Sscanf(r.out.String(), "SigIgn: %x", &mask); err != nil || mask&1 == 0 {
		t.Errorf("the command does not ignore HUP: %q, %v", r.out.String(), err)
	}
}
