//go:build soak

package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// expiring is a TTL for tests that wait for its end. A third of it is what the
// first request has, on a machine that may stall.
const expiring = "6s"

// jam keeps every writer out of the embedded store, as if it could not be
// reached, and returns what lets them in again.
func (p *place) jam() (free func()) {
	p.t.Helper()
	r := p.command("jam", p.state()+"/locks.db", "jammed", "unjam").start()
	p.awaitFile("jammed")
	return func() {
		p.write("unjam", "now")
		r.wantEnd(0)
	}
}

// suspend stops a run outside of a write transaction. A process that is stopped
// inside one blocks every other client of the database.
func (p *place) suspend(r *proc) {
	p.t.Helper()
	free := p.jam()
	r.signal(syscall.SIGSTOP)
	testutil.Eventually(p.t, "the run is stopped", func() bool { return stateOf(r.Process.Pid) == 'T' })
	free()
}

// When renewals fail, the command gets TERM at the deadline; one that ignores it
// is dead before anyone else may enter.
func TestDeadBeforeTheNextEnters(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", "10s", "--kill-grace", "4400ms", "job", "--", "beat", "first").start()
	p.awaitFile("first")
	free := p.jam()
	testutil.Eventually(t, "the command was asked to end", func() bool { return strings.Contains(p.read("first"), "term") })
	free()
	second := p.holdfast("job", "--", "stamp", "second").start()
	first.wantEnd(exitLost)
	second.wantEnd(0)
	p.wantStoppedBefore("second", "first")
	if !strings.Contains(first.err.String(), "was lost") {
		t.Fatalf("the loss was not told:\n%s", first.err.String())
	}
}

// Without the kill the command goes on beside the next one: what the test above
// sees is the kill's doing.
func TestOnLostWarnGoesOn(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", expiring, "--on-lost", "warn", "job", "--", "sh", "-c", "hold up stop; exit 9").start()
	p.awaitFile("up")
	p.suspend(first)
	second := p.holdfast("job", "--", "hold", "up2", "stop2").start()
	p.awaitFile("up2")
	first.signal(syscall.SIGCONT)
	testutil.Eventually(t, "a warning", func() bool { return strings.Contains(first.err.String(), "goes on without it") })
	p.write("stop", "now")
	first.wantEnd(9)
	p.write("stop2", "now")
	second.wantEnd(0)
}

// --max-hold ends the command in any case, also one that goes on without its lock, and
// asks it first.
func TestMaxHoldEndsWhatGoesOn(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--max-hold", "8s", "--on-lost", "warn", "job", "--", "beat", "first").start()
	p.awaitFile("first")
	p.command("holdfast", "unlock", "--yes", "job").start().wantEnd(0)
	testutil.Eventually(t, "a warning", func() bool { return strings.Contains(first.err.String(), "goes on without it") })
	first.wantEnd(exitLost)
	if !strings.Contains(p.read("first"), "term") {
		t.Error("the command was killed without being asked to end")
	}
}

// A run that was stopped past the deadline kills the command at its next step
// and leaves the lock to whoever has it now.
func TestStoppedRunKillsWhenItGoesOn(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", expiring, "job", "--", "beat", "first").start()
	p.awaitFile("first")
	p.suspend(first)
	second := p.holdfast("job", "--", "hold", "up2", "stop2").start()
	p.awaitFile("up2")
	first.signal(syscall.SIGCONT)
	first.wantEnd(exitLost)
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(exitHeld)
	p.write("stop2", "now")
	second.wantEnd(0)
}

// A command that ended while its run was stopped and the lock lost did not run
// under the lock to its end: its own code would hide that. The run may notice
// either first, so the scenario runs several times and must pass each time.
func TestLossBeforeTheEndShows(t *testing.T) {
	for i := range 5 {
		t.Run(fmt.Sprint("round ", i), func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			first := p.holdfast("--ttl", expiring, "job", "--", "hold", "up", "stop").start()
			p.awaitFile("up")
			p.suspend(first)
			p.write("stop", "now")
			p.holdfast("job", "--", "true").start().wantEnd(0)
			first.signal(syscall.SIGCONT)
			first.wantEnd(exitLost)
		})
	}
}

// Whoever deletes the state folder takes every lock away, and holders learn.
func TestDeletedStateIsLoss(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", expiring, "job", "--", "beat", "first").start()
	p.awaitFile("first")
	if err := os.RemoveAll(p.state()); err != nil {
		t.Fatal(err)
	}
	first.wantEnd(exitLost)
}

// A survivor that never ends keeps the lock for one TTL, not longer.
func TestSurvivorLosesTheLockAtTheTTL(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", "8s", "job", "--", "sh", "-c", "hold survivor stop & wait").start()
	survivor := p.awaitPid("survivor")
	first.signal(syscall.SIGKILL)
	first.wantEnd(exitSignal + int(syscall.SIGKILL))
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(exitHeld)
	p.holdfast("job", "--", "stamp", "second").start().wantEnd(0)
	if !alive(survivor) {
		t.Fatal("the survivor ended by itself; this test shows nothing")
	}
	p.write("stop", "now")
}

// A command that is stopped by hand keeps its lock, past the TTL.
func TestStoppedCommandKeepsTheLock(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.holdfast("--ttl", "6s", "job", "--", "hold", "up", "stop").start()
	p.stopPastTheTTL()
	r.wantEnd(0)
}

// So it does at a terminal, where a shell could stop the run with it.
func TestStoppedCommandKeepsTheLockAtATerminal(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.shell()
	r.typeIn("holdfast run --ttl 6s job -- hold up stop; exit $?\n")
	p.stopPastTheTTL()
	r.wantEnd(0)
}

// stopPastTheTTL stops the command that made "up", waits longer than a TTL of
// six seconds in vain, and lets the command end.
func (p *place) stopPastTheTTL() {
	p.t.Helper()
	pid := p.awaitPid("up")
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		p.t.Fatal(err)
	}
	testutil.Eventually(p.t, "it is stopped", func() bool { return stateOf(pid) == 'T' })
	p.holdfast("--wait", "10s", "job", "--", "true").start().wantEnd(exitTimeout)
	if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
		p.t.Fatal(err)
	}
	p.write("stop", "now")
}

func TestMaxHoldKillsWholeTree(t *testing.T) {
	t.Parallel()
	newPlace(t).wantTreeKilled(func() {}, "--max-hold", "5s")
}
