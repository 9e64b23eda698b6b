//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const logFailures = `echo "$HOLDFAST_JOB $HOLDFAST_OUTCOME $HOLDFAST_ATTEMPT $HOLDFAST_OUTPUT" >>alerts`

func TestRebootLineRunsOnceOnEachReplicaAndNotAtAReload(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	const line = "A=b\n@reboot echo $A >>runs\n"
	e.write("crontab", line)
	url := "redis://" + clitest.ClosedAddr(t)
	replicas := []*process{e.cron("--store", url).start(), e.cron("--store", url).start()}
	for _, r := range replicas {
		r.awaitStderr("the run for @reboot succeeded")
	}
	e.write("crontab", line+"@reboot echo new >>runs\n")
	for _, r := range replicas {
		r.signal(syscall.SIGHUP)
		r.awaitStderr("runs only once the daemon is restarted")
		r.signal(syscall.SIGTERM)
		r.wantExit(0)
	}
	if got := e.read("runs"); got != "b\nb\n" {
		t.Errorf("the runs are %q", got)
	}
}

func TestFailureOfARebootLineReachesTheLogAndTheHook(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --name a --keep-output\n@reboot printf full; exit 3\n# holdfast: --name b\n@reboot ./missing\n")
	r := e.cron("--quiet", "--on-failure", logFailures).start()
	r.awaitStderr("the run for @reboot failed")
	r.awaitStderr("the job did not start")
	testutil.Eventually(t, "the hook has both failures", func() bool {
		alerts := e.read("alerts")
		return strings.Contains(alerts, "g/a failed 1 full\n") && strings.Contains(alerts, "g/b failed 0 \n")
	})
}

func TestRebootLineDelaysNoTickAndEndsAtTheFirstSignal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --name boot\n@reboot echo up >booted; sleep 1000\n"+everySecond+"hold up stop")
	r := e.cron("--max-jobs", "1", "--on-failure", logFailures).start()
	e.awaitFile("booted")
	e.awaitFile("up")
	r.signal(syscall.SIGTERM)
	r.awaitStderr("the run for @reboot succeeded")
	e.write("stop", "now") // The scheduled job has got no signal.
	r.wantExit(0)
	r.awaitStderr("attempt 1 succeeded")
	if strings.Contains(e.read("alerts"), "g/boot") {
		t.Errorf("the hook has reported %q", e.read("alerts"))
	}
}
