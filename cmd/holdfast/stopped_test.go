//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"
)

func TestJobThatWasToldToStop(t *testing.T) {
	for _, c := range []struct {
		flags, warning string
		signal         syscall.Signal
		repeated       bool
	}{
		{"--attempts 2", "after SIGTERM, so this attempt counts as interrupted", syscall.SIGTERM, true},
		{"--attempts 2", "after SIGINT, so", syscall.SIGINT, true},
		{"--quiet", "after SIGTERM, so this attempt counts as interrupted", syscall.SIGTERM, true},
		{"--finishes-on-stop", "", syscall.SIGTERM, false},
		{"--attempts 2 --finishes-on-stop", "", syscall.SIGTERM, false},
		{"--attempts 2", "", syscall.SIGHUP, false},
	} {
		e, spec := newTestEnv(t), dailyAt(pastTick(0))
		const script = `exec 2>/dev/null; trap "exit 0" TERM INT HUP; echo up >up; while :; do sleep 0.1; done`
		r := e.holdfast(append(strings.Fields(c.flags), "--schedule", spec, "job", "--", "sh", "-c", script)...).start()
		e.awaitFile("up")
		r.signal(c.signal)
		r.wantExit(0)
		e.holdfast("--schedule", spec, "--attempts", "2", "job", "--", "sh", "-c", "exec 2>/dev/null; stamp again").start().wantExit(0)
		if got := r.err.String(); e.exists("again") != c.repeated || !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("%+v: repeated is %v, and stderr has %q", c, e.exists("again"), got)
		}
	}
}
