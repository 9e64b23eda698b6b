//go:build linux

package main

import (
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// revocable prepares a run whose lock cannot expire during the test. After a
// revocation it kills its command almost at once.
func (e *testEnv) revocable(args ...string) *process {
	e.t.Helper()
	return e.holdfast(append(strings.Fields(revocableFlags), args...)...)
}

const revocableFlags = "--ttl 1h --kill-grace 100ms"

// revoke runs holdfast unlock.
func (e *testEnv) revoke(args ...string) {
	e.t.Helper()
	e.command("holdfast", append([]string{"unlock", "--yes"}, args...)...).start().wantExit(0)
}

// wantStoppedBefore checks that every time in the beat files precedes the time
// in the stamp file.
func (e *testEnv) wantStoppedBefore(stampFile string, beatFiles ...string) {
	e.t.Helper()
	next := e.timestamps(stampFile)[0]
	for _, f := range beatFiles {
		if last := slices.Max(e.timestamps(f)); last >= next {
			e.t.Errorf("command %q was still running %v after %q ran", f, time.Duration(last-next), stampFile)
		}
	}
}

// A blocked standard error must not delay the termination of the command.
func TestLossWithBlockedStderr(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--on-lost=kill", "--json"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r, w := fullPipe(t)
			first := e.revocable(flag, "job", "--", "beat", "first")
			first.Stderr = w
			first.start()
			e.awaitFile("first")
			e.revoke("job")
			e.holdfast("job", "--", "stamp", "second").start().wantExit(0)
			e.wantStoppedBefore("second", "first")
			r.Close()
			first.wantExit(exit.Lost)
		})
	}
}

// fullPipe returns a pipe to which nothing more can be written.
func fullPipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	var fds [2]int
	if err := unix.Pipe2(fds[:], unix.O_CLOEXEC|unix.O_NONBLOCK); err != nil {
		t.Fatal(err)
	}
	for err := error(nil); err == nil; {
		_, err = unix.Write(fds[1], make([]byte, 4096))
	}
	if err := unix.SetNonblock(fds[1], false); err != nil {
		t.Fatal(err)
	}
	r, w = os.NewFile(uintptr(fds[0]), "reader"), os.NewFile(uintptr(fds[1]), "writer")
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	return r, w
}

// Revoking a lock terminates the command before the next holder starts.
func TestRevokeTerminatesCommand(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.revocable("job", "--", "beat", "first").start()
	e.awaitFile("first")
	second := e.holdfast("job", "--", "stamp", "second").start()
	e.revoke("job")
	first.wantExit(exit.Lost)
	second.wantExit(0)
	e.wantStoppedBefore("second", "first")
	if !strings.Contains(first.err.String(), "was revoked") {
		t.Errorf("stderr does not report the revocation:\n%s", first.err.String())
	}
}

// Children that holdfast inherited through exec are not part of the command.
func TestLossSparesPreexistingChildren(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.command("sh", "-c", "hold older stop & exec holdfast run "+revocableFlags+" job -- beat beats").start()
	older := e.awaitPID("older")
	e.awaitFile("beats")
	e.revoke("job")
	r.wantExit(exit.Lost)
	if !alive(older) {
		t.Error("a process that predates the run was killed")
	}
	e.write("stop", "now")
}

// A lost lock kills all descendants, including those in another session.
func TestB169WholeTreeIsKilled(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.wantTreeKilled(func() { e.revoke("job") })
}

// wantTreeKilled runs a tree of processes under a lock and calls lose. All of them
// must have ended before the next holder starts.
func (e *testEnv) wantTreeKilled(lose func(), flags ...string) {
	e.t.Helper()
	script := "beat a & (beat b & setsid beat c & wait) & beat d"
	first := e.revocable(append(flags, "job", "--", "sh", "-c", script)...).start()
	files := []string{"a", "b", "c", "d"}
	for _, f := range files {
		e.awaitFile(f)
	}
	second := e.holdfast("job", "--", "stamp", "second").start()
	lose()
	first.wantExit(exit.Lost)
	second.wantExit(0)
	e.wantStoppedBefore("second", files...)
}

// A revoked command gets SIGTERM first, and the lock stays held during the grace
// period. SIGINT ends the grace period early.
func TestGracePeriodKeepsTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--ttl", "1h", "--kill-grace", "20m", "job", "--", "catch", "up", "log").start()
	pid := e.awaitPID("up")
	e.revoke("job")
	testutil.Eventually(t, "the command gets SIGTERM", func() bool { return e.read("log") == fmt.Sprintln(syscall.SIGTERM) })
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	if !alive(pid) {
		t.Error("the command was killed during the grace period")
	}
	r.signal(os.Interrupt)
	r.wantExit(exit.Lost)
	if alive(pid) {
		t.Error("the command outlived the run")
	}
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
}

// With --on-lost warn the command survives a revocation and keeps its exit code.
// Its exit does not release the next holder's lock.
func TestOnLostWarnAfterRevocation(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.revocable("--on-lost", "warn", "job", "--", "sh", "-c", "hold up stop; exit 9").start()
	e.awaitFile("up")
	e.revoke("--now", "job")
	testutil.Eventually(t, "the run warns", func() bool { return strings.Contains(first.err.String(), "keeps running") })
	second := e.holdfast("job", "--", "hold", "up2", "stop2").start()
	e.awaitFile("up2")
	e.write("stop", "now")
	first.wantExit(9)
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.write("stop2", "now")
	second.wantExit(0)
}

// A loss that only the release detects overrides the command's exit code.
func TestLossDetectedAtRelease(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--ttl", "1h", "job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	db, err := sql.Open("sqlite", "file:"+e.storeDir()+"/locks.db?_pragma=busy_timeout(60000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec("UPDATE holds SET expires = 0"); err != nil {
		t.Fatal(err)
	}
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
	e.write("stop", "now")
	r.wantExit(exit.Lost)
	if got, want := r.err.String(), "was lost before hold exited with code 0"; !strings.Contains(got, want) {
		t.Errorf("stderr = %q, want it to contain %q", got, want)
	}
}
