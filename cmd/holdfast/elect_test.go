//go:build linux

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func (e *testEnv) elect(args ...string) *process {
	e.t.Helper()
	return e.command("holdfast", append([]string{"elect"}, args...)...)
}

func TestElectEndsOnASignal(t *testing.T) {
	t.Parallel()
	const code = exit.SignalBase + int(syscall.SIGTERM)
	e := newTestEnv(t)
	leader := e.elect("api", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	candidate := e.elect("--json", "api", "--", "true").start()
	candidate.awaitStderr(`"event":"waiting"`)
	candidate.signal(syscall.SIGTERM)
	candidate.wantExit(code)
	leader.signal(syscall.SIGTERM)
	leader.wantExit(code)
	e.command("holdfast", "leader", "api").start().wantExit(exit.NotHeld)
}

// The command survives the signal, and is later killed because of a loss.
func TestElectAfterASignalAndALoss(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before, during os.Signal
		again          bool
	}{
		"reload":           {before: syscall.SIGHUP, again: true},
		"stop":             {before: syscall.SIGTERM},
		"stop during loss": {during: syscall.SIGTERM},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.elect("--ttl", "12s", "--kill-grace", "1s", "api", "--", "beat", "beats").start()
			testutil.Eventually(t, "the command beats", func() bool { return len(e.timestamps("beats")) > 0 })
			if tt.before != nil {
				r.signal(tt.before)
				testutil.Eventually(t, "the command has the signal", func() bool { return strings.Contains(e.read("beats"), "term") })
			}
			unlock := e.command("holdfast", "unlock", "--yes", "api").start()
			r.awaitStderr("terminating the command")
			if tt.during != nil {
				r.signal(tt.during)
			}
			unlock.wantExit(0)
			if tt.again {
				r.awaitStderr("campaigning")
				return
			}
			// A late signal ends the next campaign instead.
			if code := r.awaitExit(); code != exit.Lost && (tt.during == nil || code != exit.SignalBase+int(syscall.SIGTERM)) {
				t.Errorf("exit code %d, want %d; stderr:\n%s", code, exit.Lost, r.err)
			}
		})
	}
}
