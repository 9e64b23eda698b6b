//go:build linux

package main

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// cron prepares a replica for the file crontab.
func (e *testEnv) cron(flags ...string) *process {
	return e.command("holdfast", append([]string{"cron", "g", "crontab"}, flags...)...)
}

const everySecond = "# holdfast: --name job\n* * * * * * * "

func TestCronGivesVariablesOnlyToTheJob(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "XDG_STATE_HOME=/no/such\nA='b c'\n"+everySecond+`echo "$A $XDG_STATE_HOME"; env | grep CRONTAB; exit 73`)
	r := e.cron()
	r.Env = append(r.Env, "HOLDFAST_STORE=sqlite:", "HOME="+e.dir, "XDG_STATE_HOME="+e.storeDir())
	r.start().awaitStderr("attempt 1 failed on host")
	r.signal(syscall.SIGTERM)
	if r.wantExit(0); !regexp.MustCompile(`^(b c /no/such\n)+$`).MatchString(r.out.String()) {
		t.Errorf("the job printed %q", r.out)
	}
}

func TestCronWaitsForJobsUntilSecondSignal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", everySecond+"hold up stop")
	r := e.cron("--json").start()
	e.awaitFile("up")
	servertest.Check(t, syscall.Kill(-r.Process.Pid, syscall.SIGINT)) // as Ctrl-C does
	r.awaitStderr(`"stopping"`)
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("(SIGTERM)")
}

func TestJobOutlivesKilledCron(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", everySecond+"hold up stop")
	r := e.cron().start()
	e.awaitFile("up")
	r.signal(syscall.SIGKILL)
	r.awaitExit()
	e.write("stop", "now")
	r.awaitStderr(`"outcome":"succeeded"`)
	e.holdfast("g/job", "--", "true").start().wantExit(0)
}

func TestCronOutlastsOutageAndBadReload(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	url, links := stores.Named("redis").Start(t).Link(t)
	links[0].Refuse()
	e.write("crontab", everySecond+"echo ran >>first")
	r := e.cron("--store", url, "--listen", "127.0.0.1:0").start()
	r.awaitStderr("missed: the store was unreachable")
	wantStatus := func(path string, want int) {
		t.Helper()
		reply, err := http.Get(regexp.MustCompile(`http://\S+/`).FindString(r.err.String()) + path)
		servertest.Check(t, err)
		if reply.Body.Close(); reply.StatusCode != want {
			t.Errorf("/%s has the status %d, want %d", path, reply.StatusCode, want)
		}
	}
	wantStatus("healthz", http.StatusOK)
	wantStatus("readyz", http.StatusServiceUnavailable)
	e.write("crontab", "nonsense")
	r.signal(syscall.SIGHUP)
	r.awaitStderr("the previous crontab stays")
	links[0].Accept()
	e.awaitFile("first")
	wantStatus("readyz", http.StatusOK) // in spite of the refused reload
	e.write("crontab", everySecond+"echo ran >>second")
	r.signal(syscall.SIGUSR2)
	e.awaitFile("second")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}

func TestCronTakesTheOutcomeFromTheProgramAndNotItsShell(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"sh job >log 2>&1", "cd . && sh job"} {
		e := newTestEnv(t)
		e.write("job", `trap "exit 0" TERM; echo up >up; while :; do sleep 0.1; done`)
		e.write("crontab", everySecond+command)
		r := e.cron("--attempts", "2", "--finishes-on-stop").start()
		e.awaitFile("up")
		r.signal(syscall.SIGTERM)
		r.awaitStderr("waiting for the running jobs")
		r.signal(syscall.SIGTERM)
		r.wantExit(0)
		r.awaitStderr("attempt 1 succeeded")
	}
}

func TestCronLeavesJobThatCannotStartToOthers(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	servertest.Check(t, os.WriteFile(e.path("job"), []byte("#!/usr/bin/env nosuch\n"), 0o755))
	e.write("crontab", everySecond+"./job >log")
	e.cron().start().awaitStderr("missed: the job did not start: the interpreter of ./job")
	testutil.Eventually(t, "the failure is on record", func() bool {
		jobs := e.command("holdfast", "jobs", "g/job").start()
		return jobs.awaitExit() == 0 && strings.Contains(jobs.out.String(), "the interpreter of ./job")
	})
}
