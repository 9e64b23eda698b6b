//go:build soak

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// On a terminal unlock shows the holder and asks. Anything but yes leaves the
// lock alone.
func TestUnlockAsks(t *testing.T) {
	t.Parallel()
	for answer, c := range map[string]struct {
		flags []string
		asks  string
		code  int
	}{
		"y\n":    {nil, "take it away? [y/N] ", 0},
		"YES\n":  {[]string{"--now"}, "free it now? [y/N] ", 0},
		"n\n":    {nil, "take it away? [y/N] ", exitHeld},
		"\n":     {nil, "take it away? [y/N] ", exitHeld},
		"yeah\n": {[]string{"--now"}, "free it now? [y/N] ", exitHeld},
		"\x04":   {nil, "take it away? [y/N] ", exitHeld}, // end of input
	} {
		t.Run(fmt.Sprintf("%q", answer), func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			holder := p.holdfast("--label", "night shift", "job", "--", "hold", "up", "stop").start()
			p.awaitFile("up")
			r := p.command("holdfast", append([]string{"unlock", "job"}, c.flags...)...)
			r.onTerminal()
			p.awaitShown(r, c.asks)
			p.awaitShown(r, fmt.Sprintf(`lock "job" is held by pid %d on `, holder.Process.Pid))
			p.awaitShown(r, "(holdfast night shift), with token ")
			p.awaitShown(r, p.state())
			if warns := strings.Contains(r.out.String(), "another may enter while this holder still works"); warns != (c.flags != nil) {
				t.Errorf("with flags %q it shows\n%s", c.flags, r.out.String())
			}
			r.typeIn(answer)
			r.wantEnd(c.code)
			if c.code == 0 {
				holder.wantEnd(exitLost)
				return
			}
			p.awaitShown(r, `"job" was left alone`)
			show := p.command("holdfast", "show", "job").start()
			show.wantEnd(0)
			if !strings.Contains(show.out.String(), "state    held\n") {
				t.Errorf("it was not left alone:\n%s", show.out.String())
			}
			p.write("stop", "now")
			holder.wantEnd(0)
		})
	}
}

// Of what was taken away already nobody is asked again.
func TestUnlockTwice(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	holder := p.holdfast("--ttl", "1h", "--on-lost", "warn", "job", "--", "hold", "up", "stop").start()
	p.awaitFile("up")
	p.command("holdfast", "unlock", "--yes", "job").start().wantEnd(0)
	r := p.command("holdfast", "unlock", "job")
	r.onTerminal()
	r.wantEnd(0)
	p.awaitShown(r, `"job" was taken away: the holder is told to stop`)
	p.write("stop", "now")
	holder.wantEnd(0)
}

// The lock is taken from the holder that was shown, though the question stood
// while another came.
func TestUnlockTakesWhatWasShown(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("job", "--", "hold", "up1", "stop1").start()
	p.awaitFile("up1")
	r := p.command("holdfast", "unlock", "job")
	r.onTerminal()
	p.awaitShown(r, "take it away? [y/N] ")
	p.write("stop1", "now")
	first.wantEnd(0)
	second := p.holdfast("--label", "the next", "job", "--", "hold", "up2", "stop2").start()
	p.awaitFile("up2")
	r.typeIn("y\n")
	r.wantEnd(exitHeld)
	p.awaitShown(r, fmt.Sprintf(`not held by the same holder any more: now pid %d on `, second.Process.Pid))
	p.awaitShown(r, `("the next") holds it`)
	p.write("stop2", "now")
	second.wantEnd(0)

	third := p.holdfast("job", "--", "hold", "up3", "stop3").start()
	p.awaitFile("up3")
	r = p.command("holdfast", "unlock", "job")
	r.onTerminal()
	p.awaitShown(r, "take it away? [y/N] ")
	p.write("stop3", "now")
	third.wantEnd(0)
	r.typeIn("y\n")
	r.wantEnd(exitFree)
}

// A list fits a terminal of 80 columns and shows there who holds what.
func TestNarrow(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	for i, name := range []string{"backup", "a name " + strings.Repeat("that goes on ", 20), "一把名字很长的锁" + strings.Repeat("锁", 40)} {
		up := fmt.Sprint("up", i)
		p.holdfast("--label", "night shift of the week", name, "--", "hold", up, "stop").start()
		p.awaitFile(up)
	}
	piped := p.command("holdfast", "ls").start()
	piped.wantEnd(0)
	if !strings.Contains(piped.out.String(), strings.Repeat("锁", 40)) || strings.Contains(piped.out.String(), "…") {
		t.Errorf("a pipe does not get it whole:\n%s", piped.out.String())
	}
	for _, columns := range []uint16{80, 40} {
		r := p.command("holdfast", "ls")
		r.onTerminalOf(columns)
		r.wantEnd(0)
		p.awaitShown(r, "backup")
		testutil.Eventually(t, "four lines", func() bool { return strings.Count(r.out.String(), "\r\n") == 4 })
		for line := range strings.Lines(r.out.String()) {
			if line = strings.TrimRight(line, "\r\n"); cells(line) > int(columns) {
				t.Errorf("a line of %d columns on a terminal of %d: %q", cells(line), columns, line)
			}
		}
	}
	p.write("stop", "now")
}
