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

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// revocable prepares a run whose lock cannot expire during the test. After a
// revocation it kills its command almost at once.
func (p *place) revocable(args ...string) *proc {
	p.t.Helper()
	return p.holdfast(append(strings.Fields(revocableFlags), args...)...)
}

const revocableFlags = "--ttl 1h --kill-grace 100ms"

// revoke runs holdfast unlock.
func (p *place) revoke(args ...string) {
	p.t.Helper()
	p.command("holdfast", append([]string{"unlock", "--yes"}, args...)...).start().wantEnd(0)
}

// wantStoppedBefore checks that every time in the beat files precedes the time
// in the stamp file.
func (p *place) wantStoppedBefore(stampFile string, beatFiles ...string) {
	p.t.Helper()
	next := p.numbers(stampFile)[0]
	for _, f := range beatFiles {
		if last := slices.Max(p.numbers(f)); last >= next {
			p.t.Errorf("command %q was still running %v after %q ran", f, time.Duration(last-next), stampFile)
		}
	}
}

// Who does not read our messages, such as a pager that shows its first page, does not
// keep the command alive.
func TestLossWithoutReader(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--on-lost=kill", "--json"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			r, w := fullPipe(t)
			first := p.revocable(flag, "job", "--", "beat", "first")
			first.Stderr = w
			first.start()
			p.awaitFile("first")
			p.revoke("job")
			p.holdfast("job", "--", "stamp", "second").start().wantEnd(0)
			p.wantStoppedBefore("second", "first")
			r.Close()
			first.wantEnd(exitLost)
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

// An operator who takes the lock away ends the command, and nobody enters before
// that is done.
func TestRevokedEndsTheCommand(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.revocable("job", "--", "beat", "first").start()
	p.awaitFile("first")
	second := p.holdfast("job", "--", "stamp", "second").start()
	p.revoke("job")
	first.wantEnd(exitLost)
	second.wantEnd(0)
	p.wantStoppedBefore("second", "first")
	if !strings.Contains(first.err.String(), "taken away by an operator") {
		t.Errorf("it was told as\n%s", first.err.String())
	}
}

// Processes that were there before the run are not the command's, though they
// are its parent's children.
func TestLossSparesOlderChildren(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.command("sh", "-c", "hold older stop & exec holdfast run "+revocableFlags+" job -- beat beats").start()
	older := p.awaitPid("older")
	p.awaitFile("beats")
	p.revoke("job")
	r.wantEnd(exitLost)
	if !alive(older) {
		t.Error("a process that was there before was killed")
	}
	p.write("stop", "now")
}

// On loss everything that the command started is killed: the group, and what
// left it for a session of its own.
func TestB169WholeTreeIsKilled(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.wantTreeKilled(func() { p.revoke("job") })
}

// wantTreeKilled runs a tree of processes under a lock and calls lose. All of them
// must have ended before the next holder starts.
func (p *place) wantTreeKilled(lose func(), flags ...string) {
	p.t.Helper()
	script := "beat a & (beat b & setsid beat c & wait) & beat d"
	first := p.revocable(append(flags, "job", "--", "sh", "-c", script)...).start()
	files := []string{"a", "b", "c", "d"}
	for _, f := range files {
		p.awaitFile(f)
	}
	second := p.holdfast("job", "--", "stamp", "second").start()
	lose()
	first.wantEnd(exitLost)
	second.wantEnd(0)
	p.wantStoppedBefore("second", files...)
}

// A revoked command gets SIGTERM first, and the lock stays taken during the grace
// period. SIGINT ends the grace period early.
func TestGracePeriodKeepsTheLock(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.holdfast("--ttl", "1h", "--kill-grace", "20m", "job", "--", "catch", "up", "log").start()
	pid := p.awaitPid("up")
	p.revoke("job")
	testutil.Eventually(t, "the command gets SIGTERM", func() bool { return p.read("log") == fmt.Sprintln(syscall.SIGTERM) })
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(exitHeld)
	if !alive(pid) {
		t.Error("the command was killed during the grace period")
	}
	r.signal(os.Interrupt)
	r.wantEnd(exitLost)
	if alive(pid) {
		t.Error("the command outlived the run")
	}
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(0)
}

// With --on-lost warn the command survives a revocation and keeps its exit code.
// Its end does not release the next holder's lock.
func TestOnLostWarnAfterRevocation(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.revocable("--on-lost", "warn", "job", "--", "sh", "-c", "hold up stop; exit 9").start()
	p.awaitFile("up")
	p.revoke("--now", "job")
	testutil.Eventually(t, "the run warns", func() bool { return strings.Contains(first.err.String(), "goes on without it") })
	second := p.holdfast("job", "--", "hold", "up2", "stop2").start()
	p.awaitFile("up2")
	p.write("stop", "now")
	first.wantEnd(9)
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(exitHeld)
	p.write("stop2", "now")
	second.wantEnd(0)
}

// A loss that only the release detects overrides the command's exit code.
func TestLossDetectedAtRelease(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.holdfast("--ttl", "1h", "job", "--", "hold", "up", "stop").start()
	p.awaitFile("up")
	db, err := sql.Open("sqlite", "file:"+p.state()+"/locks.db?_pragma=busy_timeout(60000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec("UPDATE holds SET expires = 0"); err != nil {
		t.Fatal(err)
	}
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(0)
	p.write("stop", "now")
	r.wantEnd(exitLost)
	if got, want := r.err.String(), "was lost before hold ended, with code 0"; !strings.Contains(got, want) {
		t.Errorf("stderr = %q, want it to contain %q", got, want)
	}
}
