//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func testFailureFlags(t *testing.T, c cli) {
	const jobFlags = "--on-lost warn --overlap --each --label-output --keep-output"
	for _, line := range []string{"cron --run job --watch --on-failure true " + jobFlags, "jobs --pause --resume", "agent --private"} {
		c.run(t, 0, line+" --help")
	}
	var crontab string
	flags := []string{"--on-lost=warn", "--overlap", "--each", "--label-output", "--keep-output"}
	for i, flag := range flags {
		crontab += fmt.Sprintf("# holdfast: --name job%d %s\n@daily true\n", i, flag)
	}
	jobs := c.run(t, 0, "cron --check --json shop", servertest.WriteFile(t, t.TempDir(), "crontab", crontab)).objects(t)
	for i, flag := range flags {
		if got, _ := find(jobs, "name", fmt.Sprint("shop/job", i))["flags"].([]any); !slices.Contains(got, any(flag)) {
			t.Errorf("flags = %q, want %q among them", got, flag)
		}
	}
}

func testPausesAndManualRuns(t *testing.T, c cli) {
	const failure = "outcome=failed manual=true details:string started:time token:float64 host:string"
	file := servertest.WriteFile(t, t.TempDir(), "crontab", "# holdfast: --name job --keep-output\n@yearly echo cause; exit 3\n")
	checkFields(t, c.run(t, 3, "cron --json --run job shop", file).event(t, "finished"), "name=shop/job manual=true outcome=failed code=3 output:string")
	job := c.run(t, 0, "jobs --json --pause shop/job").withField(t, "paused")
	checkFields(t, job, "name=shop/job kind=once state=new failed=true paused=true paused_since:time")
	shown := c.run(t, 0, "jobs --json shop/job").withField(t, "other_runs")
	checkFields(t, shown["last_failure"], failure+" output:string")
	checkFields(t, first(t, shown["other_runs"]), failure)

	web := c.serve(t, "--allow-revoke")
	web.awaitRead(t)
	checkFields(t, first(t, web.getJSON(t, "/api/v1/jobs", 200)["jobs"]), "name=shop/job failed=true paused=true paused_since:time")
	web.checkMetrics(t, `job_paused{name="shop/job"}`)
	since, err := time.Parse(time.RFC3339, job["paused_since"].(string))
	must(t, err)
	for _, path := range []string{fmt.Sprint("/resume?name=shop/job&paused=", since.UnixMilli()), "/pause?name=shop/job"} {
		web.send(t, "", "GET "+path, 401)
		web.send(t, consoleToken, "GET "+path, 200)
		web.send(t, consoleToken, "POST "+path, 303)
	}
	if job := c.run(t, 0, "jobs --json --resume shop/job").withField(t, "last_failure"); job["paused"] != nil {
		t.Errorf("the resumed job is %v", job)
	}
}

// listener returns the address of a daemon with --listen.
func (p *process) listener(t *testing.T) console {
	return console(regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(p.event(t, "listening")["message"].(string)))
}

func testCronReports(t *testing.T, c cli) {
	const hook = `printf '{"event":"hook","job":"%s","tick":"%s","outcome":"%s","attempt":%s,"host":"%s","details":"%s","output":"%s"}\n' ` +
		`"$HOLDFAST_JOB" "$HOLDFAST_TICK" "$HOLDFAST_OUTCOME" "$HOLDFAST_ATTEMPT" "${HOLDFAST_HOST:+set}" "${HOLDFAST_DETAILS:+set}" "${HOLDFAST_OUTPUT:+set}"`
	// Later runs succeed, so that the daemon has no more to report.
	dir := t.TempDir()
	file := servertest.WriteFile(t, dir, "crontab", "# holdfast: --name job\n* * * * * * * echo cause; ! mkdir "+dir+"/ran 2>/dev/null\n")
	p := c.start(t, "cron --json --ttl 1h --label-output --keep-output --listen 127.0.0.1:0 --on-failure", hook, "shop", file)
	checkFields(t, p.event(t, "output"), "name=shop/job tick:time stream=stdout message=cause")
	checkFields(t, p.event(t, "finished"), "outcome=failed output:string")
	var report object
	testutil.Eventually(t, "the failure is reported", func() bool { // A stalled daemon also reports missed ticks.
		report = find(slices.DeleteFunc(p.objects(t), func(o object) bool { return o["event"] != "hook" }), "outcome", "failed")
		return report != nil
	})
	checkFields(t, report, "job=shop/job tick:time attempt=1 host=set details=set output=set")

	p.listener(t).checkDaemon(t, `holdfast_cron_running_jobs holdfast_cron_run_duration_seconds_count{name="shop/job"}
		holdfast_cron_runs_total{name="shop/job",outcome="succeeded"} holdfast_cron_runs_total{name="shop/job",outcome="failed"}
		holdfast_cron_runs_total{name="shop/job",outcome="interrupted"} holdfast_cron_tick_problems_total{event="missed",name="shop/job"}
		holdfast_cron_tick_problems_total{event="exhausted",name="shop/job"} holdfast_cron_tick_problems_total{event="unstarted",name="shop/job"}`)
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)
}

// The fixture has what would take a daemon several ticks to leave.
func testJobStateJSON(t *testing.T, c cli) {
	s, f := load(t, v050, v050.fixtures(), sqliteKind)
	s.resume(t, f)
	job := cli{c.bin, s.url}.run(t, 0, "jobs --json", overlappingJob).withField(t, "last_run")
	checkFields(t, job, "schedule:string registered_schedule:string")
	checkFields(t, job["last_run"], "overlapping=true tick:time attempt=1")
}

func testStayingOut(t *testing.T, c cli) {
	soakOnly(t, "a waiter takes seconds to notice a loss")
	s := hashKind.start(t)
	c.url = s.url
	holder := c.hold(t, "job", "--ttl 1h")
	token := holder.token(t)
	// A live holder may notice the loss first, and its release then admits the waiter at once.
	must(t, holder.cmd.Process.Kill())
	<-holder.done
	waiter := c.enqueue(t, "job", "--ttl 1h")
	testutil.Eventually(t, "the waiter has a ticket", func() bool { return s.servers[0].Do("EXISTS", "app:{app:job}:hf:queue") == int64(1) })
	s.servers[0].Do("FLUSHALL")
	checkFields(t, waiter.event(t, "staying_out"), "name=job stays_out_until:time")
	// This is what the release of the erased hold leaves.
	s.servers[0].Do("SET", "app:{app:job}:hf:trace", token, "EX", 3600)
	waiter.event(t, "started")
}
