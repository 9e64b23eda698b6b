//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestWaitCoversAStoreThatStartsLate(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Kill()
	r := e.holdfast("--store", s.URL(), "--wait", "10m", "job", "--", "true").start()
	canceled := e.holdfast("--store", s.URL(), "--wait", "10m", "job", "--", "true").start()
	r.awaitStderr("(retrying)")
	canceled.awaitStderr("(retrying)")
	canceled.signal(syscall.SIGTERM)
	canceled.wantExit(exit.SignalBase + int(syscall.SIGTERM))
	s.Restart()
	r.wantExit(0)
}

func TestWaitExpiresWithOneWarning(t *testing.T) {
	t.Parallel()
	r := newTestEnv(t).holdfast("--store", "redis://:secret@"+clitest.ClosedAddr(t), "--wait", "5s", "--held-exit", "0", "job", "--", "true").start()
	r.wantExit(exit.Unavailable)
	if text := "(retrying)"; strings.Count(r.err.String(), text) != 1 {
		t.Errorf("want %q once in:\n%s", text, r.err)
	}
}

// The time for the first request does not count as waiting for a holder.
func TestShortWaitGetsAFreeLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	run := "holdfast run --wait 1ns --store " + redistest.Start(t, redistest.Spec{}).URL() + " job -- "
	e.command("sh", "-c", run+"true").start().wantExit(0)
	e.command("sh", "-c", run+"env HOLDFAST_HELD= "+run+"true").start().wantExit(exit.Timeout)
}

func TestWaitCoversAFullStore(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Do("CONFIG", "SET", "maxmemory", "1")
	r := e.holdfast("--store", s.URL(), "--wait", "10m", "job", "--", "true").start()
	r.awaitStderr("(retrying)")
	e.holdfast("--store", s.URL(), "--wait", "1ms", "job", "--", "true").start().wantExit(exit.Refused)
	s.Do("CONFIG", "SET", "maxmemory", "0")
	r.wantExit(0)
}

func TestElectionWaitsForAStoreThatStartsLate(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Kill()
	flags := " --wait 10m --store " + s.URL() + " api"
	candidate := e.command("sh", "-c", "exec holdfast elect --value here"+flags+" -- sleep 600").start()
	reader := e.command("sh", "-c", "exec holdfast leader"+flags+" >value").start()
	candidate.awaitStderr("(retrying)")
	reader.awaitStderr("(retrying)")
	s.Restart()
	reader.wantExit(0)
	if got := strings.TrimSpace(e.read("value")); got != "here" {
		t.Errorf("leader printed %q, want here", got)
	}
	candidate.signal(syscall.SIGTERM)
	candidate.wantExit(exit.SignalBase + int(syscall.SIGTERM))
}
