//go:build linux

package main

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// ignoringRun prepares a manual run with SIGHUP and SIGINT ignored, as after "nohup ... &" in a script.
func (e *testEnv) ignoringRun(wrapper ...string) *process {
	e.write("crontab", "# holdfast: --name job\n@yearly grep SigIgn /proc/self/status; hold up stop")
	args := append(wrapper, "sh", "-c", `trap "" HUP INT; exec holdfast cron --run job g crontab`)
	return e.command(args[0], args[1:]...)
}

// wantSignalsIgnored checks a run from ignoringRun, whose first process has the given ID.
func (e *testEnv) wantSignalsIgnored(r *process, pid int) {
	e.t.Helper()
	const both = 1<<(syscall.SIGHUP-1) | 1<<(syscall.SIGINT-1)
	for who, mask := range map[string]string{"the job": r.out.String(), "holdfast": "SigIgn: " + procStatus(pid, "SigIgn")} {
		var ignored uint64
		if _, err := fmt.Sscanf(mask, "SigIgn: %x", &ignored); err != nil || ignored&both != both {
			e.t.Errorf("%s has the mask %q, want SIGHUP and SIGINT in it", who, mask)
		}
	}
	servertest.Check(e.t, syscall.Kill(pid, syscall.SIGHUP))
	servertest.Check(e.t, syscall.Kill(pid, syscall.SIGINT))
	e.write("stop", "now")
	r.wantExit(0)
	r.awaitStderr("the manual run succeeded")
}

func TestManualRunKeepsIgnoredSignalsIgnored(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.ignoringRun().start()
	e.awaitFile("up")
	e.wantSignalsIgnored(r, r.Process.Pid)
}

func TestCronUnderNohupStillReloadsOnSIGHUP(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "@yearly true\n")
	r := e.command("sh", "-c", `trap "" HUP; exec holdfast cron g crontab`).start()
	r.awaitStderr("loaded 1 job")
	e.write("crontab", "@yearly true\n@monthly true\n")
	r.signal(syscall.SIGHUP)
	r.awaitStderr("loaded 2 jobs")
}
