//go:build linux

package main

import (
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Killing a run kills its command. The lock is free as soon as the job's last
// process is gone, long before the TTL.
func TestB051KilledRunFreesTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("--ttl", "1h", "job", "--", "beat", "first").start()
	e.awaitFile("first")
	second := e.holdfast("--wait", "5m", "job", "--", "stamp", "second").start()
	first.signal(syscall.SIGKILL)
	second.wantExit(0)
	e.wantStoppedBefore("second", "first")
}

// A daemon survives a killed run and keeps the lock until it exits.
func TestSurvivorKeepsTheLock(t *testing.T) {
	t.Parallel()
	script := "setsid sh -c 'hold survivor stop; stamp ended' & wait"
	e := newTestEnv(t)
	first := e.holdfast("--ttl", "1h", "job", "--", "sh", "-c", script).start()
	survivor := e.awaitPID("survivor")
	first.signal(syscall.SIGKILL)
	first.wantExit(exit.SignalBase + int(syscall.SIGKILL))
	e.holdfast("--no-wait", "job", "--", "stamp", "early").start().wantExit(exit.Held)
	second := e.holdfast("job", "--", "stamp", "second").start()
	if !alive(survivor) {
		t.Fatal("setup failed: the descendant did not survive")
	}
	e.write("stop", "now")
	second.wantExit(0)
	if e.exists("early") {
		t.Fatal("a command ran while the survivor held the lock")
	}
	if ended, next := e.timestamps("ended"), e.timestamps("second")[0]; len(ended) == 0 || next <= ended[0] {
		t.Fatalf("the second command ran at %d, before the survivor exited at %v", next, ended)
	}
}

// A run adopts and reaps orphans even if it is not PID 1.
func TestOrphansAreReaped(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", `sh -c 'setsid sh -c "echo \$\$ >orphan; exec hold up1 stop1" &'; hold up2 stop2`).start()
	e.awaitFile("up2")
	orphan := e.awaitPID("up1")
	testutil.Eventually(t, "the watchdog adopts the orphan", func() bool { return parent(parent(orphan)) == r.Process.Pid })
	e.write("stop1", "now")
	testutil.Eventually(t, "the orphan is reaped", func() bool { return stateOf(orphan) == 'X' })
	e.write("stop2", "now")
	r.wantExit(0)
}
