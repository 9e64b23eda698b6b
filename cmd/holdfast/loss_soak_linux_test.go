//go:build soak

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

// shortTTL is for tests that wait for expiry. The first request must complete within
// a third of it, even on a slow machine.
const shortTTL = "6s"

// lockdb simulates an outage by blocking all writes to the embedded store.
func (e *testEnv) lockdb() (unblock func()) {
	e.t.Helper()
	r := e.command("lockdb", e.storeDir()+"/locks.db", "dblocked", "dbunlock").start()
	e.awaitFile("dblocked")
	return func() {
		e.write("dbunlock", "now")
		r.wantExit(0)
	}
}

// suspend stops a run outside of a write transaction. A process that is stopped
// inside one blocks every other client of the database.
func (e *testEnv) suspend(r *process) {
	e.t.Helper()
	e.suspendOn("sqlite:"+e.storeDir(), r)
}

// suspendOn is like suspend, for runs on any store.
func (e *testEnv) suspendOn(url string, runs ...*process) {
	e.t.Helper()
	if dir, ok := strings.CutPrefix(url, "sqlite:"); ok {
		defer testutil.ImitateSQLiteWriters(e.t, dir)()
	}
	for _, r := range runs {
		r.signal(syscall.SIGSTOP)
		testutil.Eventually(e.t, "the run is stopped", func() bool { return stateOf(r.Process.Pid) == 'T' })
	}
}

// When renewals fail, the command gets SIGTERM at the deadline. If it ignores that,
// it is killed before the next holder starts.
func TestCommandKilledBeforeNextHolder(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", "10s", "--kill-grace", "4400ms", "job", "--", "beat", "first").start()
	e.awaitFile("first")
	unblock := e.lockdb()
	testutil.Eventually(t, "the command gets SIGTERM", func() bool { return strings.Contains(e.read("first"), "term") })
	unblock()
	second := e.holdfast("job", "--", "stamp", "second").start()
	first.wantExit(exit.Lost)
	second.wantExit(0)
	e.wantStoppedBefore("second", "first")
	if !strings.Contains(first.err.String(), "was lost") {
		t.Fatalf("stderr does not report the loss:\n%s", first.err.String())
	}
}

// With --on-lost warn the command overlaps the next holder. This is the control for
// the previous test.
func TestOnLostWarnAfterExpiry(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", shortTTL, "--on-lost", "warn", "job", "--", "sh", "-c", "hold up stop; exit 9").start()
	e.awaitFile("up")
	e.suspend(first)
	second := e.holdfast("job", "--", "hold", "up2", "stop2").start()
	e.awaitFile("up2")
	first.signal(syscall.SIGCONT)
	testutil.Eventually(t, "a warning", func() bool { return strings.Contains(first.err.String(), "keeps running") })
	e.write("stop", "now")
	first.wantExit(9)
	e.write("stop2", "now")
	second.wantExit(0)
}

// --max-hold still applies after a loss with --on-lost warn, and sends SIGTERM
// first.
func TestMaxHoldAppliesAfterLoss(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--max-hold", "8s", "--on-lost", "warn", "job", "--", "beat", "first").start()
	e.awaitFile("first")
	e.command("holdfast", "unlock", "--yes", "job").start().wantExit(0)
	testutil.Eventually(t, "a warning", func() bool { return strings.Contains(first.err.String(), "keeps running") })
	first.wantExit(exit.Lost)
	if !strings.Contains(e.read("first"), "term") {
		t.Error("the command was killed without SIGTERM")
	}
}

// A run that resumes after its deadline kills the command and does not release the
// new holder's lock.
func TestResumeAfterExpiryKillsCommand(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", shortTTL, "job", "--", "beat", "first").start()
	e.awaitFile("first")
	e.suspend(first)
	second := e.holdfast("job", "--", "hold", "up2", "stop2").start()
	e.awaitFile("up2")
	first.signal(syscall.SIGCONT)
	first.wantExit(exit.Lost)
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.write("stop2", "now")
	second.wantExit(0)
}

// If the command exits and the lock expires while the run is suspended, the exit
// code reports the loss. The run may notice either event first, so the test has
// several rounds.
func TestLossOverridesExitCode(t *testing.T) {
	for i := range 5 {
		t.Run(fmt.Sprint("round ", i), func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			first := e.holdfast("--ttl", shortTTL, "job", "--", "hold", "up", "stop").start()
			e.awaitFile("up")
			e.suspend(first)
			e.write("stop", "now")
			e.holdfast("job", "--", "true").start().wantExit(0)
			first.signal(syscall.SIGCONT)
			first.wantExit(exit.Lost)
		})
	}
}

// Holders detect the deletion of the store's directory as a loss.
func TestDeletedStoreLosesLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", shortTTL, "job", "--", "beat", "first").start()
	e.awaitFile("first")
	if err := os.RemoveAll(e.storeDir()); err != nil {
		t.Fatal(err)
	}
	first.wantExit(exit.Lost)
}

// A survivor that never ends keeps the lock for one TTL, not longer.
func TestSurvivorLosesTheLockAtTheTTL(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", "8s", "job", "--", "sh", "-c", "setsid hold survivor stop & wait").start()
	survivor := e.awaitPID("survivor")
	first.signal(syscall.SIGKILL)
	first.wantExit(exit.SignalBase + int(syscall.SIGKILL))
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.holdfast("job", "--", "stamp", "second").start().wantExit(0)
	if !alive(survivor) {
		t.Fatal("setup failed: the survivor exited early")
	}
	e.write("stop", "now")
}

// The lock is still renewed while the command is stopped by SIGSTOP.
func TestStoppedCommandKeepsTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--ttl", "6s", "job", "--", "hold", "up", "stop").start()
	e.stopPastTTL()
	r.wantExit(0)
}

// The same applies on a terminal, where job control must not stop the run too.
func TestStoppedCommandKeepsTheLockAtATerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.shell()
	r.sendKeys("holdfast run --ttl 6s job -- hold up stop; exit $?\n")
	e.stopPastTTL()
	r.wantExit(0)
}

// stopPastTTL stops the command whose pid is in "up", checks that the lock outlasts
// its 6s TTL, and lets the command exit.
func (e *testEnv) stopPastTTL() {
	e.t.Helper()
	pid := e.awaitPID("up")
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		e.t.Fatal(err)
	}
	testutil.Eventually(e.t, "the command is stopped", func() bool { return stateOf(pid) == 'T' })
	e.holdfast("--wait", "10s", "job", "--", "true").start().wantExit(exit.Timeout)
	if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
		e.t.Fatal(err)
	}
	e.write("stop", "now")
}

func TestMaxHoldKillsWholeTree(t *testing.T) {
	t.Parallel()
	newTestEnv(t).wantTreeKilled(func() {}, "--max-hold", "5s")
}
