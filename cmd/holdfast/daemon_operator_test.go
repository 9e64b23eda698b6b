//go:build linux

package main

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestCronReportsAFailureWithItsFactsAndCountsIt(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", everySecond+"echo 'no $(such) table'; exit 3")
	const hook = `echo "$HOLDFAST_JOB $HOLDFAST_OUTCOME $HOLDFAST_ATTEMPT $HOLDFAST_DETAILS: $HOLDFAST_OUTPUT" >>alerts; exit 9`
	r := e.cron("--keep-output", "--on-failure", hook, "--listen", "127.0.0.1:0").start()
	testutil.Eventually(t, "the hook has the facts", func() bool {
		return strings.Contains(e.read("alerts"), "g/job failed 1 exit code 3: no $(such) table")
	})
	r.awaitStderr("the command of --on-failure failed: exit status 9")
	reply, err := http.Get(regexp.MustCompile(`http://\S+/`).FindString(r.err.String()) + "metrics")
	servertest.Check(t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	servertest.Check(t, err)
	for _, want := range []string{`runs_total{name="g/job",outcome="failed"} [1-9]`, `runs_total{name="g/job",outcome="succeeded"} 0`, `run_duration_seconds_count{name="g/job"} [1-9]`} {
		if !regexp.MustCompile("holdfast_cron_" + want).Match(text) {
			t.Errorf("the metrics lack %s:\n%s", want, text)
		}
	}
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}

func TestCronOverlapsRunsWithTheTokensOfTheirTicks(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --overlap\n* * * * * * * echo $HOLDFAST_TOKEN >>tokens; hold up stop")
	r := e.cron().start()
	testutil.Eventually(t, "two runs are going", func() bool { return len(e.timestamps("tokens")) > 1 })
	if tokens := e.timestamps("tokens"); tokens[0] == tokens[1] {
		t.Errorf("the tokens are %v", tokens)
	}
	e.write("stop", "now")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}

func TestManualRunHoldsTheLockAndIsInterruptedByASignal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("job", `trap "exit 0" INT; echo up >up; while :; do sleep 0.1; done`)
	e.write("crontab", "# holdfast: --name job\n@yearly sh job")
	r := e.cron("--run", "job").start()
	e.awaitFile("up")
	second := e.cron("--run", "job").start()
	second.wantExit(75)
	second.awaitStderr(`lock "g/job" is held by pid `)
	second.awaitStderr("unless its holder renews it, it expires in ")
	r.signal(syscall.SIGINT)
	r.wantExit(0)
	r.awaitStderr("the manual run interrupted")
}

// Kubernetes replaces a link to the directory that has the file.
func TestCronNoticesAReplacedFile(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	publish := func(version, text string) {
		servertest.Check(t, os.Mkdir(e.path(version), 0o755))
		e.write(version+"/crontab", text)
		servertest.Check(t, os.Symlink(version, e.path("next")))
		servertest.Check(t, os.Rename(e.path("next"), e.path("data")))
	}
	publish("1", "@yearly true")
	servertest.Check(t, os.Symlink("data/crontab", e.path("crontab")))
	plain, watching := e.cron().start(), e.cron("--watch").start()
	plain.awaitStderr("loaded 1 job")
	watching.awaitStderr("loaded 1 job")
	publish("2", "@yearly true\n@monthly true")
	watching.awaitStderr("loaded 2 jobs")
	if plain.awaitStderr("crontab has changed"); strings.Contains(plain.err.String(), "loaded 2 jobs") {
		t.Error("the file was reloaded without --watch")
	}
}

func TestCronRecordsARefusedReloadUntilOneSucceeds(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "@yearly true\n")
	r := e.cron().start()
	r.awaitStderr("loaded 1 job")
	for _, text := range []string{"61 * * * * true\n", "@yearly true\n@yearly false\n"} {
		e.write("crontab", text)
		r.signal(syscall.SIGHUP)
		testutil.Eventually(t, "the replica's entry agrees with its file", func() bool {
			jobs := e.command("holdfast", "jobs", "--replicas", "--json").start()
			listed := jobs.awaitExit() == 0 && strings.Contains(jobs.out.String(), `"live":1`)
			return listed && strings.Contains(jobs.out.String(), "reload_refused") == strings.HasPrefix(text, "61")
		})
	}
}
