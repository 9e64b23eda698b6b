//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// yearly returns a schedule whose latest tick began an earlier month, so that no test meets the
// next one.
func yearly(monthsAgo time.Month) string {
	return fmt.Sprintf("CRON_TZ=Europe/Berlin 0 0 1 %d *", (time.Now().Month()+11-monthsAgo)%12+1)
}

// tick starts a run of a scheduled job.
func (c cli) tick(t *testing.T, schedule, flags, name string, job ...string) *process {
	t.Helper()
	return c.start(t, "run --json --ttl "+longTTL.String()+" "+flags, append([]string{"--schedule", schedule, name, "--"}, job...)...)
}

func testJobFlags(t *testing.T, c cli) {
	for _, line := range []string{
		"run --schedule @daily --attempts 2 --skip-exit 3", "elect --wait 1s", "leader --wait 1s",
		"ls --watch", "unlock -y --unrecognized", "serve --public-url http://localhost/locks/",
	} {
		c.run(t, 0, line+" --help")
	}
	for topic := range strings.FieldsSeq(`stores handles kinds listing console latches revoking setup json schedule
		attempts every signals lost-lock environment nesting events flock elections`) {
		c.run(t, 0, "help", topic)
	}
	c.run(t, 64, "help unknown")
	c.run(t, 0, "latch set open 0")
	c.run(t, 0, "init --print --store kubernetes://jobs")
}

func testTickEvents(t *testing.T, c cli) {
	earlier, schedule := yearly(6), yearly(3)
	run := func(code int, schedule, flags string) *process {
		t.Helper()
		p := c.tick(t, schedule, flags, "job", "true")
		p.wait(t, code)
		return p
	}
	failing := c.tick(t, schedule, "", "job", "sh", "-c", `printf '{"env":"%s"}\n' "$HOLDFAST_TICK"; cat; exit 1`)
	failing.event(t, "started")
	checkFields(t, failing.event(t, "acquired"), "tick:time attempt=1 ttl:float64")
	checkFields(t, run(0, schedule, "").event(t, "skipped"), "name=job tick:time due:time")
	run(3, schedule, "--skip-exit 3")
	checkFields(t, run(0, earlier, "").event(t, "skipped"), "overtaken=true")

	standBy := c.tick(t, schedule, "--attempts 2", "job", "false")
	checkFields(t, run(74, schedule, "--attempts 2 --wait 1ms").event(t, "held"), "tick:time standing_by=true")
	testutil.Eventually(t, "the run stands by", func() bool {
		return slices.ContainsFunc(standBy.objects(t), func(o object) bool { return o["event"] == "waiting" && o["standing_by"] == true })
	})
	must(t, failing.stdin.Close())
	failing.wait(t, 1)
	checkFields(t, failing.withField(t, "env"), "env:time")
	standBy.wait(t, 1)
	checkFields(t, standBy.event(t, "acquired"), "attempt=2")
	run(73, schedule, "--attempts 2 --skip-exit 3 --held-exit 4")
	run(64, schedule, "--every 1h")
}

const (
	jobFields     = "schedule:string last_success:time"
	attemptFields = "outcome=failed details:string tick:time attempt=1 started:time due:time token:float64 host:string"
)

// leaveJobs leaves "job", which has succeeded and then failed, and "late", which is overdue.
func (c cli) leaveJobs(t *testing.T) {
	c.tick(t, "* * * * * *", "", "late", "true").wait(t, 0)
	c.tick(t, yearly(6), "", "job", "true").wait(t, 0)
	c.tick(t, yearly(3), "", "job", "false").wait(t, 1)
	c.start(t, "ls --all --watch --json late").awaitList(t, "the job is overdue", func(o object) bool {
		return first(t, o["locks"])["overdue"] == true
	})
}

// awaitList waits for an object of ls --watch that has locks and matches.
func (p *process) awaitList(t *testing.T, what string, match func(object) bool) {
	t.Helper()
	testutil.Eventually(t, what, func() bool {
		for _, o := range p.objects(t) {
			if locks, _ := o["locks"].([]any); len(locks) > 0 && match(o) {
				checkFields(t, o, "time:time")
				return true
			}
		}
		return false
	})
}

func testJobJSON(t *testing.T, c cli) {
	c.leaveJobs(t)
	listed := c.run(t, 0, "ls --all --json job").withField(t, "last_run")
	checkFields(t, listed, jobFields+" kind=once state=failed")
	checkFields(t, listed["last_run"], attemptFields+" period:float64")
	shown := c.run(t, 66, "show --json job").event(t, "error")
	checkFields(t, shown, jobFields)
	checkFields(t, first(t, shown["runs"]), attemptFields)
}

func testWatchJSON(t *testing.T, c cli) {
	s := hashKind.start(t)
	c.url = s.url
	c.hold(t, "job")
	watch := c.start(t, "ls --watch --json")
	watch.awaitList(t, "the lock is listed", func(o object) bool { return first(t, o["locks"])["name"] == "job" })
	s.servers[0].Do("SET", "app:{hf:values}", "damaged")
	watch.awaitList(t, "the watch warns", func(o object) bool { return o["warnings"] != nil })
	s.servers[0].Do("SET", "app:{hf:clients}", "damaged")
	testutil.Eventually(t, "the watch reports an error", func() bool { return strings.Contains(readFile(t, watch.output), `"error":"`) })
}

func testUnrecognizedData(t *testing.T, c cli) {
	s := stringKind.start(t)
	c.url = strings.Replace(s.url, "&peers=none", "", 1)
	s.servers[0].Do("SET", "app:job", `{"cart": []}`, "EX", 3600)
	checkFields(t, c.show(t, "job"), "foreign=true unrecognized=true waiters_unknown=true")
	c.run(t, 77, "unlock -y --now job")
	c.run(t, 0, "unlock -y --now --unrecognized job")
}

func testConsoleJobs(t *testing.T, c cli) {
	c.leaveJobs(t)
	c.run(t, 0, "latch set latch 2")
	c.hold(t, "held")
	web := c.serve(t, "--allow-revoke")
	web.awaitRead(t)

	list := web.getJSON(t, "/api/v1/jobs?offset=1&limit=1", 200)
	checkFields(t, list, "read_at:time stale:bool total=2")
	job := first(t, list["jobs"])
	checkFields(t, job, jobFields+" name=job failed=true next_tick:time")
	checkFields(t, first(t, job["runs"]), attemptFields)
	checkFields(t, first(t, web.getJSON(t, "/api/v1/jobs?q=late", 200)["jobs"]), "overdue=true")
	checkFields(t, first(t, first(t, web.getJSON(t, "/api/v1/lock?name=job", 200)["locks"])["runs"]), attemptFields)
	checkFields(t, first(t, web.getJSON(t, "/api/v1/locks?kind=job&state=problem&sort=problem", 200)["locks"]), "name=late")
	for param, values := range map[string]string{
		"kind":  "mutex read write semaphore leader job latch",
		"state": "deadlock overdue failed long-wait waiters held resting revoked detached foreign blocking",
	} {
		for value := range strings.FieldsSeq(values) {
			web.getJSON(t, "/api/v1/locks?"+param+"="+value, 200)
		}
	}
	web.checkMetrics(t, `waiters_unknown oldest_blocking_hold_seconds jobs_up jobs_omitted{healthy="true"} jobs_omitted{healthy="false"}
		job_last_success_timestamp_seconds{name="job"} job_overdue{name="job"} job_failed{name="job"}`)

	client := fmt.Sprint("/client?id=", c.show(t, "held")["holder"].(object)["owner"])
	openLatch, reset := "/open?name=latch&count=2", fmt.Sprintf("/reset?name=job&token=%.0f", first(t, job["runs"])["token"])
	for _, path := range []string{"/jobs", "/api/v1/jobs", client, openLatch, reset} {
		web.send(t, "", "GET "+path, 401)
		web.send(t, consoleToken, "GET "+path, 200)
	}
	web.send(t, consoleToken, "POST "+openLatch, 303)
	c.run(t, 0, "latch wait --no-wait latch")
	web.send(t, consoleToken, "POST "+reset, 303)
	c.run(t, 66, "unlock --yes --reset job")
}
