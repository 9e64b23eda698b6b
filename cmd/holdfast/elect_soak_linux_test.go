//go:build soak

package main

import (
	"io"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The leader stops its command when the store fails, and starts it again when the store is
// back. A watch sees both terms.
func TestElectOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	r := e.elect("--store", s.URL(), "--ttl", "2s", "--value", "here", "api", "--", "hold", "up", "stop").start()
	first := e.awaitPID("up")
	watch := e.command("holdfast", "leader", "--store", s.URL(), "--watch", "api").start()
	awaitTerms := func(n int) {
		testutil.Eventually(t, "the watch prints the leader", func() bool { return strings.Count(watch.out.String(), "here\n") == n })
	}
	awaitTerms(1)

	s.Kill()
	r.awaitStderr("cannot be acquired (retrying)")
	if alive(first) {
		t.Error("the command runs without the lock")
	}
	s.Restart()
	testutil.Eventually(t, "the command starts again", func() bool { return e.awaitPID("up") != first })
	awaitTerms(2)
	e.write("stop", "")
	r.wantExit(0)
}

// The command has the terminal in each term, and Ctrl-C ends elect.
func TestElectOnATerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.elect("--ttl", "12s", "api", "--", "sh", "-c", `echo $$ >up; while read -r line; do echo "got $line"; done`)
	r.startOnTerminal()
	first := e.awaitPID("up")
	e.command("holdfast", "unlock", "--yes", "api").start().wantExit(0)
	testutil.Eventually(t, "the command starts again", func() bool {
		pid := strings.TrimSpace(e.read("up"))
		return pid != "" && pid != strconv.Itoa(first)
	})
	io.WriteString(r.in, "hello\n")
	e.awaitOutput(r, "got hello")
	io.WriteString(r.in, "\x03")
	r.wantExit(exit.SignalBase + int(syscall.SIGINT))
}

func TestSkippedRunTellsATerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.holdfast("--every", "1h", "job", "--", "true").start().wantExit(0)
	r := e.holdfast("--every", "1h", "job", "--", "false")
	r.Env = append(r.Env, "TERM=xterm")
	r.startOnTerminal()
	r.wantExit(0)
	e.awaitOutput(r, `"job" is not due for another`)
}
