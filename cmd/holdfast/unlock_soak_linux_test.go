//go:build soak

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// On a terminal, unlock shows the holder and revokes only if the user confirms.
func TestUnlockConfirmation(t *testing.T) {
	t.Parallel()
	for answer, c := range map[string]struct {
		flags  []string
		prompt string
		code   int
	}{
		"y\n":    {nil, "revoke it? [y/N] ", 0},
		"YES\n":  {[]string{"--now"}, "free it now? [y/N] ", 0},
		"n\n":    {nil, "revoke it? [y/N] ", exit.Held},
		"\n":     {nil, "revoke it? [y/N] ", exit.Held},
		"yeah\n": {[]string{"--now"}, "free it now? [y/N] ", exit.Held},
		"\x04":   {nil, "revoke it? [y/N] ", exit.Held}, // end of input
	} {
		t.Run(fmt.Sprintf("%q", answer), func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			holder := e.holdfast("--label", "night shift", "job", "--", "hold", "up", "stop").start()
			e.awaitFile("up")
			r := e.command("holdfast", append([]string{"unlock", "job"}, c.flags...)...)
			r.startOnTerminal()
			e.awaitOutput(r, c.prompt)
			e.awaitOutput(r, fmt.Sprintf(`lock "job" is held by pid %d on `, holder.Process.Pid))
			e.awaitOutput(r, "(hold night shift), token ")
			e.awaitOutput(r, e.storeDir())
			if warns := strings.Contains(r.out.String(), "may acquire the lock while this holder is still running"); warns != (c.flags != nil) {
				t.Errorf("flags %q: want a warning only with --now, got\n%s", c.flags, r.out.String())
			}
			r.sendKeys(answer)
			r.wantExit(c.code)
			if c.code == 0 {
				holder.wantExit(exit.Lost)
				return
			}
			e.awaitOutput(r, `"job" was not revoked`)
			show := e.command("holdfast", "show", "job").start()
			show.wantExit(0)
			if !strings.Contains(show.out.String(), "state        held\n") {
				t.Errorf("the lock is no longer held:\n%s", show.out.String())
			}
			e.write("stop", "now")
			holder.wantExit(0)
		})
	}
}

// A lock that is already revoked needs no confirmation.
func TestUnlockTwice(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	holder := e.holdfast("--ttl", "1h", "--on-lost", "warn", "job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	e.command("holdfast", "unlock", "--yes", "job").start().wantExit(0)
	r := e.command("holdfast", "unlock", "job")
	r.startOnTerminal()
	r.wantExit(0)
	e.awaitOutput(r, `"job" was revoked: the holder is asked to stop`)
	e.write("stop", "now")
	holder.wantExit(0)
}

// If the holder changes during the prompt, the new holder keeps the lock.
func TestUnlockRevokesOnlyConfirmedHold(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("job", "--", "hold", "up1", "stop1").start()
	e.awaitFile("up1")
	r := e.command("holdfast", "unlock", "job")
	r.startOnTerminal()
	e.awaitOutput(r, "revoke it? [y/N] ")
	e.write("stop1", "now")
	first.wantExit(0)
	second := e.holdfast("--label", "the next", "job", "--", "hold", "up2", "stop2").start()
	e.awaitFile("up2")
	r.sendKeys("y\n")
	r.wantExit(exit.Held)
	e.awaitOutput(r, fmt.Sprintf(`the holder has changed; it is held by pid %d on `, second.Process.Pid))
	e.awaitOutput(r, `(hold the next), fingerprint `)
	e.write("stop2", "now")
	second.wantExit(0)

	third := e.holdfast("job", "--", "hold", "up3", "stop3").start()
	e.awaitFile("up3")
	r = e.command("holdfast", "unlock", "job")
	r.startOnTerminal()
	e.awaitOutput(r, "revoke it? [y/N] ")
	e.write("stop3", "now")
	third.wantExit(0)
	r.sendKeys("y\n")
	r.wantExit(exit.NotHeld)
}

// A reader that arrives during the prompt was not shown, so it is not revoked.
func TestUnlockRevokesOnlyConfirmedReaders(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	reader := func(label string) *process {
		r := e.holdfast("--shared", "--label", label, "job", "--", "hold", label, "stop-"+label).start()
		e.awaitFile(label)
		return r
	}
	brief, first, second := reader("brief"), reader("first"), reader("second")
	prompt := func() *process {
		r := e.command("holdfast", "unlock", "job")
		r.startOnTerminal()
		e.awaitOutput(r, "revoke 3 readers? [y/N] ")
		for _, label := range []string{"brief", "first", "second"} {
			e.awaitOutput(r, "(hold "+label+"), token ")
		}
		return r
	}
	r := prompt()
	r.sendKeys("n\n")
	r.wantExit(exit.Held)

	r = prompt()
	late := reader("late")
	e.write("stop-brief", "now")
	brief.wantExit(0)
	r.sendKeys("y\n")
	r.wantExit(0)
	e.awaitOutput(r, `revoked 2 readers of lock "job", which has 1 other reader`)
	first.wantExit(exit.Lost)
	second.wantExit(exit.Lost)
	e.write("stop-late", "now")
	late.wantExit(0)
}

// The list is truncated to fit a terminal, but not in a pipe.
func TestListFitsTerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	for i, name := range []string{"backup", "a name " + strings.Repeat("that goes on ", 20), "一把名字很长的锁" + strings.Repeat("锁", 40)} {
		up := fmt.Sprint("up", i)
		e.holdfast("--label", "night shift of the week", name, "--", "hold", up, "stop").start()
		e.awaitFile(up)
	}
	piped := e.command("holdfast", "ls").start()
	piped.wantExit(0)
	if !strings.Contains(piped.out.String(), strings.Repeat("锁", 40)) || strings.Contains(piped.out.String(), "…") {
		t.Errorf("piped output is truncated:\n%s", piped.out.String())
	}
	widths := &runewidth.Condition{} // independent of the locale
	for _, columns := range []uint16{80, 40} {
		r := e.command("holdfast", "ls")
		r.startOnTerminalWidth(columns)
		r.wantExit(0)
		e.awaitOutput(r, "backup")
		testutil.Eventually(t, "four lines", func() bool { return strings.Count(r.out.String(), "\r\n") == 4 })
		for line := range strings.Lines(r.out.String()) {
			if line = strings.TrimRight(line, "\r\n"); widths.StringWidth(line) > int(columns) {
				t.Errorf("a line of %d columns on a terminal of %d: %q", widths.StringWidth(line), columns, line)
			}
		}
	}
	e.write("stop", "now")
}

// A latch opens only if the user confirms, and its count has not changed during the prompt.
func TestUnlockOpensOnlyConfirmedLatch(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.command("holdfast", "latch", "set", "shards", "3").start().wantExit(0)
	for _, c := range []struct {
		answer    string
		countDown bool
		code      int
	}{{"n\n", false, exit.Held}, {"y\n", true, exit.Held}, {"y\n", false, 0}} {
		r := e.command("holdfast", "unlock", "shards")
		r.startOnTerminal()
		e.awaitOutput(r, "its waiters proceed? [y/N] ")
		if c.countDown {
			e.command("holdfast", "latch", "down", "shards").start().wantExit(0)
		}
		r.sendKeys(c.answer)
		r.wantExit(c.code)
		e.command("holdfast", "latch", "wait", "--no-wait", "shards").start().wantExit(c.code)
	}
}
