//go:build linux

package main

import (
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A killed run takes its command along, and the next one is in as soon as the
// last process of the job is gone, long before the TTL.
func TestB051KilledRunFreesTheLock(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("--ttl", "1h", "job", "--", "beat", "first").start()
	p.awaitFile("first")
	second := p.holdfast("--wait", "5m", "job", "--", "stamp", "second").start()
	first.signal(syscall.SIGKILL)
	second.wantEnd(0)
	p.wantStoppedBefore("second", "first")
}

// Killing run spares what its command started: that keeps the lock until it
// ends, in a session of its own or not.
func TestSurvivorKeepsTheLock(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"in the group":   "sh -c 'hold survivor stop; stamp ended' & wait",
		"in its session": "setsid sh -c 'hold survivor stop; stamp ended' & wait",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			first := p.holdfast("--ttl", "1h", "job", "--", "sh", "-c", script).start()
			survivor := p.awaitPid("survivor")
			first.signal(syscall.SIGKILL)
			first.wantEnd(exitSignal + int(syscall.SIGKILL))
			p.holdfast("--no-wait", "job", "--", "stamp", "early").start().wantEnd(exitHeld)
			second := p.holdfast("job", "--", "stamp", "second").start()
			if !alive(survivor) {
				t.Fatal("nothing survived; this test shows nothing")
			}
			p.write("stop", "now")
			second.wantEnd(0)
			if p.exists("early") {
				t.Fatal("a command ran beside the survivor")
			}
			if ended, next := p.numbers("ended"), p.numbers("second")[0]; len(ended) == 0 || next <= ended[0] {
				t.Fatalf("the second command ran at %d, beside the survivor, which ended at %v", next, ended)
			}
		})
	}
}

// A background process does not keep the lock once the command itself ended.
func TestNormalEndReleases(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.holdfast("job", "--", "sh", "-c", "hold left stop >/dev/null 2>&1 &").start().wantEnd(0)
	left := p.awaitPid("left")
	p.holdfast("--no-wait", "job", "--", "true").start().wantEnd(0)
	if !alive(left) {
		t.Fatal("what the command left running was ended")
	}
	p.write("stop", "now")
}

// Orphans of a run that is not process 1 come to it too, and are reaped.
func TestOrphansAreReaped(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.holdfast("job", "--", "sh", "-c", `sh -c 'setsid sh -c "echo \$\$ >orphan; exec hold up1 stop1" &'; hold up2 stop2`).start()
	p.awaitFile("up2")
	orphan := p.awaitPid("up1")
	testutil.Eventually(t, "the orphan falls to the run", func() bool { return parent(orphan) == r.Process.Pid })
	p.write("stop1", "now")
	testutil.Eventually(t, "the orphan is reaped", func() bool { return stateOf(orphan) == 'X' })
	p.write("stop2", "now")
	r.wantEnd(0)
}
