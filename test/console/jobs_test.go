package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/schedule"
)

var errDiskFull = errors.New("the disk is full")

func tickOf(spec string) holdfast.Tick {
	return schedule.MustParse("CRON_TZ=UTC " + spec).Tick(time.Now())
}

// startRun starts an attempt of a tick.
func (e *env) startRun(c *holdfast.Client, name string, tick holdfast.Tick) *holdfast.Run {
	e.Helper()
	run, err := c.OnceAt(name, tick, &holdfast.OnceOptions{Attempts: 3}).Start(e.Context())
	e.check(err)
	e.keep(run.Lease, nil)
	return run
}

// endRun ends a run with the given result.
func (e *env) endRun(run *holdfast.Run, result error) {
	e.Helper()
	if result != nil {
		e.check(run.Report(holdfast.RunFailed, record.Cut(result.Error(), holdfast.MaxValueBytes)))
	}
	if _, err := run.Do(e.Context(), func(context.Context, *holdfast.Lease) error { return result }); !errors.Is(err, result) {
		e.Fatal(err)
	}
}

// strips returns the symbols of all strips on a page.
func (r reply) strips() string {
	var all []string
	for _, strip := range regexp.MustCompile(`<span class="strip".*?</span>`).FindAllString(r.Body.String(), -1) {
		all = append(all, tags.ReplaceAllString(strip, ""))
	}
	return strings.Join(all, " ")
}

// listsJobs checks the names in a reply of /api/v1/jobs.
func (r reply) listsJobs(want string) reply {
	r.t.Helper()
	var body struct{ Jobs []struct{ Name string } }
	if err := json.Unmarshal(r.status(200).Body.Bytes(), &body); err != nil || body.Jobs == nil {
		r.t.Fatalf("%s: %v: %s", r.what, err, r.text())
	}
	var names []string
	for _, j := range body.Jobs {
		names = append(names, j.Name)
	}
	if got := strings.Join(names, " "); got != want {
		r.t.Errorf("%s lists %q, want %q", r.what, got, want)
	}
	return r
}

func TestJobsInEveryState(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("not-a-job", "")
		e.start(console.Options{})
		e.get("/jobs").status(200).shows("No job is on record", "holdfast run --schedule")
		e.get("/api/v1/jobs").listsJobs("")

		c := e.client("")
		e.endRun(e.startRun(c, "stopped", tickOf("*/10 * * * *")), nil)
		e.endRun(e.startRun(c, "failing", tickOf("@hourly")), errDiskFull)
		e.check(e.startRun(c, "killed", tickOf("@hourly")).Unlock())
		e.startRun(c, "busy", tickOf("@hourly"))
		healthy := e.startRun(c, "alive", tickOf("@hourly"))
		e.pass(time.Minute)
		e.endRun(healthy, nil)
		e.pass(34 * time.Minute)

		page := e.get("/jobs").shows(
			"Jobs 3 overdue or failed", "5 jobs",
			"stopped overdue Schedule */10 * * * * UTC Last success 35m ago 00:00:00 UTC Next tick in 5m 00:40:00 UTC",
			"no run 00:10:00 UTC 3 ticks had no run", "failing failed the disk is full Schedule @hourly UTC Last success none on record", "the disk is full",
			"killed interrupted", "busy running", "35m so far", "succeeded 00:00:00 UTC 1 00:00:00 UTC 1m",
		).omits("not-a-job")
		if got, want := page.strips(), "✓– ✕ ! ✓ ▸"; got != want {
			e.Errorf("strips = %q, want %q", got, want)
		}
		e.get("/").shows("stopped overdue job", "due 25m ago", "failing failed job", "busy job")
		e.get("/lock?name=stopped").shows("State overdue", "3 ticks had no run").omits("Nobody holds")
		e.get("/lock?name=busy").shows("State running", "Runs 1 running")
		for _, name := range []string{"busy", "failing"} {
			e.get("/api/v1/lock?name=" + name).shows(`"runs":[{"outcome":`)
		}
		e.get("/api/v1/locks").omits(`"runs"`)

		e.get("/api/v1/jobs").listsJobs("stopped failing killed alive busy")
		e.get("/api/v1/jobs?offset=1&limit=2").listsJobs("failing killed").shows(`"total":5`, `"failed":true`, `"runs":[{"outcome":"failed"`)
		e.get("/api/v1/jobs?q=STOP").listsJobs("stopped").shows(`"overdue":true`, `"next_tick":"2000-01-01T00:40:00Z"`).omits(`"failed"`)
		e.get("/api/v1/jobs?limit=x").status(400)
		e.get("/jobs?page=-1").status(400)
		e.get("/jobs?q=nothing").shows("No job matches")
		e.get("/metrics").shows(
			"jobs_up 1\n", `job_overdue{name="stopped"} 1`, `job_overdue{name="failing"} 0`,
			`job_failed{name="failing"} 1`, `job_failed{name="killed"} 1`, `job_failed{name="busy"} 0`, `job_failed{name="stopped"} 0`,
			`job_last_success_timestamp_seconds{name="alive"} 946684860`+"\n", `job_last_success_timestamp_seconds{name="failing"} 0`,
		)
	})
}

func TestStripHasTheLatestRunsAndTheGaps(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.client("")
		for _, letter := range "fff" + strings.Repeat("s", 16) + "--rs" + strings.Repeat("-", 101) + "f" {
			if letter == 'f' || letter == 'r' {
				e.endRun(e.startRun(c, "job", tickOf("* * * * *")), errDiskFull)
			}
			if letter == 's' || letter == 'r' {
				e.endRun(e.startRun(c, "job", tickOf("* * * * *")), nil)
			}
			e.pass(time.Minute)
		}
		e.start(console.Options{})
		page := e.get("/jobs").shows("2 failed, 18 succeeded, 102 or more ticks had no run", "00:19:00 UTC 2 ticks had no run", "100 or more ticks had no run", "succeeded 00:21:00 UTC 2")
		if got, want := page.strips(), strings.Repeat("✓", 16)+"–✕✓✓–✕"; got != want {
			e.Errorf("strip = %q, want %q", got, want)
		}
	})
}

func TestOverdueJobWithUnknownSchedule(t *testing.T) {
	for _, text := range []string{"", "when the moon is full", "CRON_TZ=Mars/Olympus @hourly", "CRON_TZ=UTC @daily"} {
		inBubble(t, func(e *env) {
			tick := tickOf("@hourly")
			tick.Schedule = text
			e.endRun(e.startRun(e.client(""), "job", tick), nil)
			e.start(console.Options{Refresh: time.Hour})
			e.get("/jobs").shows("Next tick in 1h")
			e.pass(3 * time.Hour)
			e.get("/jobs").shows("overdue", "Next tick unknown was due 01:00:00 UTC", "1 or more ticks had no run")
			e.get("/api/v1/jobs").listsJobs("job").omits("next_tick")
		})
	}
}

func TestJobStaysFailedUntilARunSucceeds(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.client("")
		e.endRun(e.startRun(c, "job", tickOf("@hourly")), errDiskFull)
		retry := e.startRun(c, "job", tickOf("@hourly"))
		e.start(console.Options{})
		e.get("/metrics").shows(`job_failed{name="job"} 1`)
		e.get("/").shows("job previous run failed job")
		e.check(retry.Unlock())

		e.console.Close()
		e.pass(time.Hour)
		next := e.startRun(c, "job", tickOf("@hourly"))
		e.start(console.Options{})
		e.get("/metrics").shows(`job_failed{name="job"} 1`)
		e.get("/jobs").shows("job previous run failed running")
		e.endRun(next, nil)
		e.pass(refresh)
		e.get("/metrics").shows(`job_failed{name="job"} 0`)
	})
}

func TestManyJobsArePagedAndHealthyOnesOmittedFirst(t *testing.T) {
	inBubble(t, func(e *env) {
		c, tick := e.client(""), tickOf("@daily")
		for i := range 1002 {
			e.endRun(e.startRun(c, orderName(i), tick), nil)
		}
		e.endRun(e.startRun(c, "zz-failing", tick), errDiskFull)
		e.endRun(e.startRun(c, "zz-stopped", tickOf("* * * * *")), nil)
		e.pass(time.Hour)
		e.start(console.Options{})
		metrics := e.get("/metrics").shows(`job_failed{name="zz-failing"} 1`, `job_overdue{name="zz-stopped"} 1`,
			`jobs_omitted{healthy="true"} 4`, `jobs_omitted{healthy="false"} 0`)
		if n := strings.Count(metrics.text(), "{name="); n != 6000 {
			e.Errorf("the jobs have %d series, want 6000", n)
		}
		e.get("/jobs").shows("zz-failing", "zz-stopped", "1–50 of 1,004 jobs")
		e.get("/jobs" + e.get("/jobs?q=order-1").link("?page=")[1:]).shows("51–100 of 113 jobs")

		e.console.Close()
		e.pass(24 * time.Hour)
		e.start(console.Options{})
		e.get("/metrics").shows(`jobs_omitted{healthy="true"} 0`, `jobs_omitted{healthy="false"} 4`)
	})
}

func TestTextsOfJobsStayText(t *testing.T) {
	const markup = `"><img src=x onerror=alert(1)>\`
	inBubble(t, func(e *env) {
		tick, name := tickOf("@hourly"), markup+"\u202e"
		tick.Schedule = name
		e.endRun(e.startRun(e.client(""), name, tick), errors.New(name+"\n"+strings.Repeat("x", 1000)+"the end"))
		e.start(console.Options{})
		shown := markup + `\u202e`
		e.get("/jobs").shows(shown+" failed", "Schedule "+shown, shown+`\nxxx`).omits("<img", "the end")
		e.get("/jobs?q=x" + url.QueryEscape(markup)).shows("No job matches").omits("<img")
		e.get("/lock?name="+url.QueryEscape(name)).shows("the end").omits("<img", "\u202e")
		e.get("/metrics").shows(`job_failed{name="\"><img src=x onerror=alert(1)>\\` + "\u202e\"} 1\n")
	})
}

func TestUnreadJobsAreNotShownAsNone(t *testing.T) {
	inBubble(t, func(e *env) {
		e.network.Next(drivertest.Values, drivertest.Fault{LoseReply: true})
		e.start(console.Options{})
		e.get("/jobs").shows("The jobs could not be read").omits("No job")
		e.get("/api/v1/jobs").status(503)
		e.get("/metrics").shows("holdfast_store_up 1\n", "holdfast_store_jobs_up 0\n").omits("jobs_omitted")
	})
}

// A rule with a wrong name or label is valid, but never fires.
func TestAlertRulesUseExistingGauges(t *testing.T) {
	rules, err := os.ReadFile("../../monitor/prommonitor/alerts.yml")
	selectors := regexp.MustCompile(`holdfast_store_\w+(\{.*?\})?`).FindAllString(string(rules), -1)
	if len(selectors) == 0 {
		t.Fatalf("the rules name no gauges: %v", err)
	}
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		for _, s := range selectors {
			e.get("/metrics").shows(s + " ")
		}
	})
}
