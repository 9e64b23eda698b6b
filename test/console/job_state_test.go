package console_test

import (
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/schedule"
)

// register does what holdfast cron does when it loads an hourly job.
func (e *env) register(name string) *admin.Job {
	e.Helper()
	c, hourly := e.client(""), schedule.MustParse("CRON_TZ=UTC @hourly")
	e.check(jobtest.Register(e.Context(), c, name, hourly.Tick(hourly.Next(time.Now()))))
	return admin.Of(c).Job(name)
}

func TestJobWithoutARunIsShownAndCanBeReset(t *testing.T) {
	inBubble(t, func(e *env) {
		job := e.register("job")
		e.start(console.Options{AllowRevoke: true, Refresh: time.Minute})
		e.get("/").shows("job new job No run yet; due in 1h")
		e.get("/jobs").shows("job new Schedule @hourly UTC Last success none on record Next tick in 1h 01:00:00 UTC then 02:00:00 UTC")
		e.get("/lock?name=job").shows("State new").omits("0001-")
		e.get("/api/v1/jobs").shows(`"state":"new"`, `"next_tick":"2000-01-01T01:00:00Z"`).omits("last_run")
		e.get("/metrics").shows(`job_failed{name="job"} 0`, `job_overdue{name="job"} 0`)

		e.pass(time.Hour)
		e.check(job.Report(e.Context(), holdfast.RunInfo{Tick: time.Now(), Started: time.Now(), Outcome: holdfast.RunFailed, Details: "permission denied"}))
		e.pass(10 * time.Minute)
		e.get("/jobs").shows("job overdue failed permission denied", "1 failed", "01:00:00 UTC no start").omits("had no run")
		e.get("/lock?name=job").shows("Last failure Outcome failed Tick 01:00:00 UTC Attempt no start")
		e.get("/metrics").shows(`job_failed{name="job"} 1`, `job_overdue{name="job"} 1`)

		form := e.get("/reset?name=job").shows("No tick has run yet", "waits for the next tick", "jobs --run").omits("0001-").form()
		e.follow(e.post("/reset", form)).shows("The job job was forgotten")
		e.get("/api/v1/jobs").listsJobs("")
	})
}

func TestManualSuccessEndsAFailureWhoseOutputStaysText(t *testing.T) {
	inBubble(t, func(e *env) {
		c, job := e.client(""), e.register("job")
		e.endRun(e.startRun(c, "job", tickOf("@hourly")), errDiskFull)
		r, err := admin.Of(c).Record(e.Context(), "job")
		e.check(err)
		r.LastRun.Output = "first\tline\r\n\x1b[31m\u202e</pre><img src=x>\n"
		e.check(job.Report(e.Context(), r.LastRun))
		e.start(console.Options{})
		const lastLine = `\x1b[31m\u202e</pre><img src=x>`
		e.get("/jobs").shows("job failed the disk is full "+lastLine).omits("<img", "first\tline")
		e.get("/api/v1/locks").shows(`"failed":true`, `"last_failure":`).omits(`"output"`)

		e.pass(time.Minute)
		lease := e.hold("job", "by hand")
		manual := holdfast.RunInfo{Manual: true, Token: lease.Token(), Attempt: 1, Started: time.Now(), Outcome: holdfast.RunInProgress}
		e.check(job.Report(e.Context(), manual))
		e.pass(refresh)
		e.get("/").shows("job previous run failed job by hand")
		e.get("/metrics").shows(`job_failed{name="job"} 1`)

		manual.Outcome, manual.Took = holdfast.RunSucceeded, refresh
		e.check(job.Report(e.Context(), manual))
		e.check(lease.Unlock())
		e.pass(refresh)
		e.get("/metrics").shows(`job_failed{name="job"} 0`)
		e.get("/api/v1/jobs?q=failed").listsJobs("")
		e.get("/api/v1/jobs").shows(`"other_runs":[{"outcome":"succeeded"`, `"output":"first\tline`).omits(`"failed":true`)
		page := e.get("/lock?name=job").shows("State succeeded", "End of its output first line "+lastLine, "succeeded – manual").omits("<img", "\x1b", "\u202e")
		if got := page.strips(); got != "✕✓" {
			e.Errorf("strip = %q, want a failure and a success", got)
		}
	})
}

func TestPauseAndResumeActOnlyOnThePauseShown(t *testing.T) {
	inBubble(t, func(e *env) {
		e.endRun(e.startRun(e.client(""), "job", tickOf("@hourly")), nil)
		e.start(console.Options{AllowRevoke: true, Refresh: time.Minute})
		link := e.get("/lock?name=job").omits("resume?").link("pause?")
		job, staleReset := e.register("job"), e.get("/reset?name=job").omits("pause ends").form()
		form := e.get(link).shows("A run in progress finishes").form()
		link = e.follow(e.post("/pause", form)).shows("The job was paused", "State paused").omits("pause?").link("resume?")
		e.logged("job paused", "lock=job")
		e.post("/reset", staleReset).status(409)
		e.logged("reset failed")
		e.get("/reset?name=job").shows("The job's pause ends")

		e.pass(150 * time.Minute)
		e.get("/jobs").shows("job paused Schedule", "Paused for 2h", "2 ticks skipped in a pause").omits("had no run")
		e.get("/api/v1/locks?state=paused").lists("job").shows(`"paused":true`)
		e.get("/api/v1/locks?state=problem").lists("")
		e.get("/metrics").shows(`job_paused{name="job"} 1`, `job_overdue{name="job"} 0`)

		form = e.get(link).form()
		e.follow(e.post("/resume", form)).shows("The job was resumed", "State succeeded", "03:00:00 UTC")
		e.logged("job resumed", "lock=job")
		e.pass(time.Hour)
		e.get("/metrics").shows(`job_paused{name="job"} 0`, `job_overdue{name="job"} 1`)
		e.check(job.Pause(e.Context()))
		e.post("/resume", form).status(409).shows("The job has changed")
		e.post("/pause", url.Values{"name": {"other"}}).status(409).shows("There is no job to pause")
	})
}

func TestLostReplyToPauseStillPauses(t *testing.T) {
	inBubble(t, func(e *env) {
		e.register("job")
		e.start(console.Options{AllowRevoke: true})
		e.network.Next(drivertest.Put, drivertest.Fault{LoseReply: true})
		e.follow(e.post("/pause", e.get("/pause?name=job").form())).shows("State paused")
	})
}

// runByHand reports a manual run of a second, from a replica whose clock is ahead by lead.
func (e *env) runByHand(name string, lead time.Duration, outcome holdfast.Outcome, details string) {
	e.Helper()
	lease := e.hold(name, "")
	run := holdfast.RunInfo{Manual: true, Token: lease.Token(), Attempt: 1, Started: time.Now().Add(lead), Took: time.Second, Outcome: outcome, Details: details}
	e.pass(run.Took)
	e.check(admin.Of(e.client("")).Job(name).Report(e.Context(), run))
	e.check(lease.Unlock())
	e.pass(refresh)
}

func TestNewFailureWithoutOutputReplacesAnOldOne(t *testing.T) {
	for _, outcome := range []holdfast.Outcome{holdfast.RunFailed, holdfast.RunInterrupted} {
		inBubble(t, func(e *env) {
			c, job := e.client(""), e.register("job")
			e.endRun(e.startRun(c, "job", tickOf("@hourly")), errDiskFull)
			r, err := admin.Of(c).Record(e.Context(), "job")
			e.check(err)
			r.LastRun.Output = "fatal: db locked"
			e.check(job.Report(e.Context(), r.LastRun))
			e.pass(time.Hour)
			e.endRun(e.startRun(c, "job", tickOf("@hourly")), nil)
			e.start(console.Options{})
			e.runByHand("job", 0, outcome, "exit code 5")
			e.get("/jobs").shows("job " + string(outcome) + " exit code 5").omits("db locked")
			e.get("/lock?name=job").shows("Last failure Outcome " + string(outcome) + " Attempt manual").omits("db locked")
			e.get("/api/v1/jobs").shows(`"last_failure":{"outcome":"` + string(outcome) + `","details":"exit code 5"`)

			for range record.MaxRuns { // The failure leaves the list of runs.
				e.runByHand("job", 0, holdfast.RunSucceeded, "")
			}
			e.get("/lock?name=job").shows("Details exit code 5").omits("db locked")
		})
	}
}

func TestLatestRunDecidesAlthoughTheReplicasClocksDiffer(t *testing.T) {
	for _, lead := range []time.Duration{-90 * time.Second, 90 * time.Second} {
		inBubble(t, func(e *env) {
			e.register("job")
			e.start(console.Options{})
			e.endRun(e.startRun(e.client(""), "job", tickOf("@hourly")), errDiskFull)
			for _, lead := range []time.Duration{lead, 0, lead} {
				e.runByHand("job", lead, holdfast.RunSucceeded, "")
				e.get("/metrics").shows(`job_failed{name="job"} 0`)
				e.get("/lock?name=job").shows("State succeeded")
				details := "failure at " + time.Now().Format(time.TimeOnly)
				e.runByHand("job", -lead, holdfast.RunFailed, details)
				e.get("/metrics").shows(`job_failed{name="job"} 1`)
				e.get("/jobs").shows("job failed " + details)
			}
		})
	}
}

func TestConfirmationOfForgetShowsAManualSuccess(t *testing.T) {
	inBubble(t, func(e *env) {
		e.endRun(e.startRun(e.client(""), "job", tickOf("@hourly")), errDiskFull)
		e.start(console.Options{AllowRevoke: true})
		e.get("/reset?name=job").shows("Last run failed")
		e.runByHand("job", 0, holdfast.RunSucceeded, "")
		e.follow(e.post("/reset", e.get("/reset?name=job").shows("Last run succeeded manual").form())).shows("was forgotten")
	})
}
