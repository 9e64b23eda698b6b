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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// workerScript is a shell around a worker that survives SIGTERM, SIGINT and SIGHUP.
const workerScript = "echo $PPID >watchdog; beat beats & echo $! >worker; wait"

func (e *testEnv) awaitWorker() int {
	e.t.Helper()
	e.awaitFile("beats")
	return e.awaitPID("worker")
}

func (e *testEnv) kill(pid int, sig syscall.Signal) {
	e.t.Helper()
	if err := syscall.Kill(pid, sig); err != nil {
		e.t.Fatal(err)
	}
}

func (e *testEnv) awaitDeath(pid int) {
	e.t.Helper()
	testutil.Eventually(e.t, "the process exits", func() bool { return !alive(pid) })
}

// wantHandOver checks that the worker ends before the next holder of "job" starts.
func (e *testEnv) wantHandOver(worker int, flags ...string) {
	e.t.Helper()
	e.holdfast(append(flags, "job", "--", "stamp", "next")...).start().wantExit(0)
	e.awaitDeath(worker)
	e.wantStoppedBefore("next", "beats")
}

func TestSignalToTheRunsGroup(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{
		syscall.SIGKILL, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1,
		syscall.SIGABRT, syscall.SIGSEGV, syscall.SIGALRM, syscall.SIGXCPU, 34, 40,
	} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.revocable("job", "--", "sh", "-c", "ulimit -c 0; "+workerScript)
			r.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
			r.start()
			worker := e.awaitWorker()
			e.kill(-r.Process.Pid, sig)
			e.wantHandOver(worker)
			e.awaitDeath(e.awaitPID("watchdog"))
		})
	}
}

// The command is protected from its first instruction.
func TestKillAtTheStart(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	script := `exec holdfast run --ttl 1h job -- sh -c 'sleep 100 & echo $! >worker; kill -9 $0; wait' $$`
	e.command("sh", "-c", script).start().wantExit(exit.SignalBase + int(syscall.SIGKILL))
	e.awaitDeath(e.awaitPID("worker"))
}

// The program timeout moves the worker to another process group.
func TestKillOnRedis(t *testing.T) {
	t.Parallel()
	e, store := newTestEnv(t), "--store="+redistest.Start(t, redistest.Spec{}).UnpausedURL()
	r := e.revocable(store, "job", "--", "sh", "-c", "timeout 1h sh -c '"+workerScript+"'; true").start()
	worker := e.awaitWorker()
	r.signal(syscall.SIGKILL)
	e.awaitDeath(worker)
	e.holdfast(store, "--no-wait", "job", "--", "true").start().wantExit(exit.Held)
}

func TestKillOfAnotherProcess(t *testing.T) {
	t.Parallel()
	for _, victim := range []string{"shell", "watchdog", "watchdog of a stopped run"} {
		t.Run(victim, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.revocable("--json", "job", "--", "sh", "-c", workerScript).start()
			worker := e.awaitWorker()
			r.awaitStderr(`"started"`)
			switch victim {
			case "shell":
				e.kill(parent(worker), syscall.SIGKILL)
			case "watchdog":
				e.kill(e.awaitPID("watchdog"), syscall.SIGKILL)
			default: // Neither can act, as when both are killed at once.
				r.signal(syscall.SIGSTOP)
				testutil.Eventually(t, "the run is stopped", func() bool { return stateOf(r.Process.Pid) == 'T' })
				e.kill(e.awaitPID("watchdog"), syscall.SIGKILL)
				r.signal(syscall.SIGKILL)
			}
			e.wantHandOver(worker)
			r.wantExit(exit.SignalBase + int(syscall.SIGKILL))
		})
	}
}

// The shell's exit code does not show the signal, and its worker is in another group.
func TestSignalToTheWatchdog(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.revocable("job", "--", "sh", "-c", "trap 'exit 0' TERM; echo $PPID >parent; timeout 1h sh -c '"+workerScript+"' & wait").start()
	worker := e.awaitWorker()
	e.kill(e.awaitPID("parent"), syscall.SIGTERM)
	r.wantExit(0)
	if alive(worker) {
		e.kill(worker, syscall.SIGKILL)
		t.Fatal("the worker has outlived the lock")
	}
	r.awaitStderr("the processes that outlived the command")
}

// A pkill for holdfast or for the command must not match the watchdog.
func TestWatchdogHasItsOwnName(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "cat /proc/$PPID/comm /proc/$PPID/cmdline").start()
	r.wantExit(0)
	if got := strings.TrimRight(r.out.String(), "0123456789\x00"); got != "lock-watchdog\nlock-watchdog" {
		t.Errorf("name and arguments: %q", got)
	}
}

func TestNestedRun(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		for _, victim := range []string{"inner", "outer"} {
			t.Run(fmt.Sprint(victim, " ", sig), func(t *testing.T) {
				t.Parallel()
				e := newTestEnv(t)
				script := "holdfast run " + revocableFlags + " job -- sh -c '" + workerScript + "'; hold up stop"
				outer := e.revocable("outer", "--", "sh", "-c", script).start()
				worker := e.awaitWorker()
				if victim == "outer" {
					outer.signal(sig)
					e.wantHandOver(worker)
					return
				}
				e.kill(parent(e.awaitPID("watchdog")), sig)
				e.wantHandOver(worker)
				e.write("stop", "now")
				outer.wantExit(0)
			})
		}
	}
}

// A worker that outlives its shell keeps the lock while it cleans up.
func TestWorkerGetsTheGracePeriod(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--ttl", "1h", "job", "--", "sh", "-c", "trap 'exit 3' TERM; catch up log & wait").start()
	worker := e.awaitPID("up")
	shell := parent(worker)
	r.signal(syscall.SIGTERM)
	e.awaitDeath(shell)
	e.awaitFile("log")
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.kill(worker, syscall.SIGHUP)
	r.wantExit(3)
	if got, want := e.read("log"), "terminated\nhangup\n"; got != want {
		t.Errorf("the worker got %q, want %q", got, want)
	}
}

func TestNoGroupSignals(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*testEnv, *process){
		"loss": func(e *testEnv, _ *process) { e.revoke("job") },
		"kill": func(_ *testEnv, r *process) { r.signal(os.Kill) },
		"term": func(_ *testEnv, r *process) { r.signal(syscall.SIGTERM) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			script := "trap 'echo yes >reloaded' HUP; beat beats & echo $! >worker; " +
				"(sh -c 'echo $$ >sleeper; exec sleep 100'; echo $? >code) & wait; wait"
			r := e.revocable("--no-group-signals", "job", "--", "sh", "-c", script).start()
			worker := e.awaitWorker()
			sleeper := e.awaitPID("sleeper")
			r.signal(syscall.SIGHUP)
			e.awaitFile("reloaded")
			e.kill(sleeper, syscall.SIGTERM)
			if e.awaitFile("code"); e.read("code") != "143\n" {
				t.Errorf("the child exited with %q, want the code of the later SIGTERM", e.read("code"))
			}
			end(e, r)
			e.wantHandOver(worker)
		})
	}
}
