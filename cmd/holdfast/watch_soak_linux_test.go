//go:build soak

package main

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestWatchRedrawsTheTerminalThroughAnOutage(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	r := e.command("env", "TERM=xterm", "holdfast", "ls", "--watch", "--store", s.URL())
	r.startOnTerminalWidth(80)
	awaitScreen := func(with, without string) {
		t.Helper()
		testutil.Eventually(t, "the screen shows "+with, func() bool {
			screens := strings.Split(r.out.String(), "\x1b[H")
			last := screens[len(screens)-1]
			return strings.HasSuffix(last, "\x1b[J") && strings.Contains(last, with) && !strings.Contains(last, without)
		})
	}
	acquire := func(name string) {
		e.command("holdfast", "acquire", "--ttl", "1h", "--store", s.URL(), name).start().wantExit(0)
	}
	awaitScreen("no lock is listed", "NAME  ")
	acquire("backup")
	awaitScreen("backup", "no lock")
	s.Kill()
	awaitScreen("the locks are unknown", "backup")
	e.command("holdfast", "ls", "--watch", "--store", s.URL()).start().wantExit(exit.Unavailable)
	s.Restart()
	acquire("deploy")
	awaitScreen("deploy", "retrying")
	r.sendKeys("\x03")
	r.awaitExit()
}
