//go:build soak

package main

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestMaxHoldEndsBackgroundWork(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--max-hold", "5s", "job", "--", "sh", "-c", "beat beats & echo $! >worker").start()
	worker := e.awaitWorker()
	r.wantExit(exit.Lost)
	e.wantHandOver(worker)
}

// A shell makes its background processes ignore SIGINT, and timeout leaves the terminal's group.
func TestCtrlCEndsBackgroundWork(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"env", "timeout 1h"} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.holdfast("job", "--", "sh", "-c", prefix+" hold up never &")
			r.startOnTerminal()
			worker := e.awaitPID("up")
			e.awaitOutput(r, waitNotice)
			r.sendKeys(ctrlC)
			if r.wantExit(130); alive(worker) {
				t.Error("the worker has outlived the run")
			}
		})
	}
}

func TestQuietNestedRunSaysWhyItWaits(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"filter": "{ hold ready up; holdfast run --quiet job -- true; } | cat | holdfast run job -- sh -c 'touch up; cat'",
		"server": "holdfast run job -- hold up never & hold ready up; holdfast run --quiet job -- true",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newTestEnv(t).holdfast("job", "--", "sh", "-c", script).start()
			awaitPastTheLimit(t, "the run warns", func() bool { return strings.Contains(r.err.String(), "remove the inner runs") })
		})
	}
}

// backgroundLimit is how long a job's background work may last without --max-hold.
const backgroundLimit = time.Minute

func awaitPastTheLimit(t *testing.T, what string, done func() bool) {
	t.Helper()
	if !testutil.Poll(done) { // That alone waits for no longer than the limit.
		testutil.Eventually(t, what, done)
	}
}

// The scripts wait at the same time, because each takes a minute.
func TestHelperOfASuccessfulJobIsStoppedAndFailsTheRun(t *testing.T) {
	t.Parallel()
	const helper = `sh -c 'beat beats & echo $! >worker; wait' & hold up beats; trap 'kill $!' EXIT`
	const server = "exec > >(tee log); setsid hold daemon never &"
	type run struct {
		words, script, names string
		e                    *testEnv
		r                    *process
	}
	runs := []*run{
		{words: "run --quiet job", script: helper, names: "beat"},
		{words: "run --quiet --max-hold 10s job", script: helper, names: "beat"},
		{words: "run --max-hold 10s --on-lost warn job", script: helper, names: "beat"},
		{words: "elect job", script: helper, names: "beat"},
		{words: "run job", script: server, names: "tee"},
		{words: "run --max-hold 10s job", script: server, names: "tee"},
		{words: "run job", script: "holdfast run job -- sleep 1h &", names: "sleep"},
		{words: "run job", script: `printf 'url=http://u:p@127.0.0.1\n' | git credential-cache --socket "$PWD/root/git/socket" store`, names: "git"},
	}
	testutil.NeedCommand(t, "git")
	for _, c := range runs {
		c.e = newTestEnv(t)
		c.r = c.e.command("holdfast", append(strings.Fields(c.words), "--", "bash", "-c", c.script)...).start()
	}
	for _, c := range runs {
		awaitPastTheLimit(t, c.script+" is stopped", func() bool { return strings.Contains(c.r.err.String(), "they still run after") })
		if c.script == helper {
			c.e.wantHandOver(c.e.awaitWorker())
		}
		c.r.wantExit(exit.Lost)
		message := regexp.MustCompile(`still run after .*` + c.names + ` \(pid \d+\).* wait, .*setsid CMD >/dev/null 2>&1`)
		if !message.MatchString(c.r.err.String()) {
			t.Errorf("%s: stderr = %q", c.words, c.r.err.String())
		}
		if c.script == server && !alive(c.e.awaitPID("daemon")) {
			t.Errorf("%s has killed the daemon", c.words)
		}
	}
}

func TestCorrectJobsOutlastTheLimitOnBackgroundWork(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "@reboot hold reboot stop &")
	daemon := e.cron().start()
	runs := []*process{
		e.holdfast("a", "--", "sh", "-c", "hold a stop & hold b stop & wait").start(),
		e.holdfast("b", "--", "bash", "-c", "exec > >(tee log); hold tee stop; echo end").start(),
		e.holdfast("c", "--", "sh", "-c", "setsid hold server stop &").start(),
		e.holdfast("--max-hold", "1h", "d", "--", "sh", "-c", "hold limited stop &").start(),
		e.holdfast("--quiet", "e", "--", "sh", "-c", "setsid holdfast run e -- hold nested stop & hold up nested").start(),
	}
	workers := map[string]int{}
	for _, name := range []string{"a", "b", "tee", "server", "limited", "nested", "reboot"} {
		workers[name] = e.awaitPID(name)
	}
	time.Sleep(2*backgroundLimit + 10*time.Second)
	for name, pid := range workers {
		if !alive(pid) {
			t.Errorf("the process %q was stopped", name)
		}
	}
	runs[4].awaitStderr("stays held until a nested run ends")
	e.write("stop", "now")
	for _, r := range runs {
		r.wantExit(0)
	}
	daemon.awaitStderr("the run for @reboot succeeded")
	if e.read("log") != "end\n" {
		t.Errorf("the log has %q", e.read("log"))
	}
}

func TestCronReportsAndRepeatsAJobThatLeavesAHelper(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	e.write("crontab", "# holdfast: --ping "+m.url+"\n"+everySecond+"[ -e up ] || { hold up never & }")
	r := e.cron("--quiet", "--on-failure", "echo $HOLDFAST_DETAILS >>failures").start()
	awaitPastTheLimit(t, "--on-failure hears of the helper", func() bool { return strings.Contains(e.read("failures"), "had to be stopped: hold (pid ") })
	testutil.Eventually(t, "the monitor hears of the failure and a later success", func() bool {
		return strings.Contains(m.String(), "URL/fail") && strings.Contains(m.String(), "URL ")
	})
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("end the script with wait")
}

func TestCronMakesAnotherAttemptAfterAFailureThatLeavesAHelper(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --attempts 2\n*/20 * * * * * * hold up never & exit 4")
	r := e.cron().start()
	r.awaitStderr("attempt 2 failed")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}

func TestWorkAfterASleepKeepsTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.holdfast("job", "--", "sh", "-c", "sleep 1 & (sleep 2; touch done) &").start().wantExit(0)
	if !e.exists("done") {
		t.Error("the run has ended before its work")
	}
}

func TestNestedRunSaysWhichLeftoverKeepsItsTurn(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "holdfast run job -- sh -c 'hold up stop &'; holdfast run --quiet job -- true").start()
	r.awaitStderr("start a helper outside the nested run")
	e.write("stop", "now")
	r.wantExit(0)
}

func TestFailedJobKeepsTheLastLinesOfItsLog(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.holdfast("job", "--", "bash", "-c", "exec > >(tee log); seq 10000; exit 4").start().wantExit(4)
	if !strings.HasSuffix(e.read("log"), "\n10000\n") {
		t.Error("the end of the log is missing")
	}
}

func TestDocumentedTrapLetsASlowLoggerFinish(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	trap := regexp.MustCompile("trap [^`]* EXIT").FindString(string(page))
	e := newTestEnv(t)
	script := "set -e\nexec > >(sleep 5; cat >log) 2>&1\n" + trap + "\necho failed; (exit 4)"
	e.holdfast("job", "--", "bash", "-c", script).start().wantExit(4)
	if got := e.read("log"); got != "failed\n" {
		t.Errorf("the log has %q", got)
	}
}
