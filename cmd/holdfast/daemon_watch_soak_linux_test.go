//go:build soak

package main

import (
	"strings"
	"syscall"
	"testing"
)

func TestWatchKeepsTheJobsOfAFileThatWasCutOrEmptied(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "@yearly true\n")
	r := e.cron("--watch").start()
	r.awaitStderr("loaded 1 job")
	e.write("crontab", "")
	r.awaitStderr("is empty")
	e.write("crontab", "@yearly true\n"+everySecond+"echo ran >>da")
	r.awaitStderr("may have been cut off")
	if strings.Count(r.err.String(), "loaded ") != 1 || e.exists("da") {
		t.Fatalf("the log is:\n%s", r.err)
	}
	r.signal(syscall.SIGHUP)
	e.awaitFile("da")
	e.write("crontab", "# no jobs")
	r.awaitStderr("loaded 0 jobs")
}
