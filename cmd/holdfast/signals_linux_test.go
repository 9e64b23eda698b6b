package main

import (
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

func TestRealTimeSignalReachesANewCommand(t *testing.T) {
	t.Parallel()
	const last = 64 // the run begins to catch it after all others
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "echo now >up; exec sleep 600").start()
	e.awaitFile("up")
	r.signal(syscall.Signal(last))
	r.wantExit(exit.SignalBase + last)
}
