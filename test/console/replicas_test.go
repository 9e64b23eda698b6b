package console_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
)

func (e *env) replica(group, host string, jobs ...string) *fakereplica.Replica {
	return fakereplica.New(e, e.client(""), group, host).Load(jobs...)
}

func TestGroupWithoutReplicasIsAProblemUntilOneStarts(t *testing.T) {
	inBubble(t, func(e *env) {
		e.replica("shop", "web-1", "report")
		second := e.replica("shop", "<img src=x>", "sync", "report")
		e.start(console.Options{Refresh: time.Minute})
		e.get("/jobs").shows("Replicas shop 2 live jobs differ", "web-1 pid 7 live v0.6.0 <1s ago", "shop/report new crontab:2").omits("<img")
		e.get("/lock?name=shop/report").shows("Crontab /etc/crontab line 2", "Replicas of shop 2 live")
		e.get("/metrics").shows(`cron_replicas{name="shop",state="live"} 2`, `cron_jobs_differ{name="shop"} 1`, `cron_abandoned{name="shop"} 0`)

		second.Stop()
		e.pass(3 * time.Minute)
		for _, page := range []string{"/", "/jobs", "/jobs?q=nothing", "/lock?name=shop/sync"} {
			e.get(page).shows("The group shop has no live replica", "Start a replica, or forget its jobs")
		}
		e.get("/").shows("Problems 2")
		e.get("/api/v1/locks?state=problem").lists("shop/report shop/sync")
		e.get("/api/v1/jobs?state=abandoned").listsJobs("shop/sync shop/report").
			shows(`"groups":[{"name":"shop","live":0,"abandoned":true,"replicas":[{"state":"lost","host":"web-1"`)
		e.get("/metrics").shows(`cron_replicas{name="shop",state="stopped"} 1`, `cron_abandoned{name="shop"} 1`)

		e.replica("shop", "web-3", "sync", "report")
		e.pass(time.Minute)
		e.get("/").shows("Problems 0").omits("has no live replica")
		e.get("/metrics").shows(`cron_abandoned{name="shop"} 0`)
	})
}

func TestRemovedJobRaisesNoAlarmAndWaitingOneNamesItsObstacle(t *testing.T) {
	inBubble(t, func(e *env) {
		c, replica := e.client(""), e.replica("g", "web-1", "old", "slow", "well")
		e.endRun(e.startRun(c, "g/old", tickOf("@hourly")), errDiskFull)
		e.check(admin.Of(c).Job("g/old").Pause(e.Context()))
		e.pass(time.Second)
		replica.Load("slow", "well")
		e.pass(time.Hour + time.Minute)
		replica.Beat()
		replica.Wait("slow", "<img> no connection is free")
		e.endRun(e.startRun(c, "g/well", tickOf("@hourly")), nil)
		e.start(console.Options{})

		const wait = "The tick of 01:00:00 UTC is still being tried. <1s ago, web-1 reported: <img> no connection is free"
		e.get("/jobs").shows("g/slow waiting crontab:1 "+wait, "g/old removed Schedule").omits("<img", "overdue or failed", "had no run")
		e.get("/lock?name=g/slow").shows(wait)
		e.get("/").shows("Problems 0")
		e.get("/api/v1/locks?q=failed").lists("")
		for state, want := range map[string]string{"": "g/slow g/well g/old", "removed": "g/old", "waiting": "g/slow", "succeeded": "g/well", "paused": "", "problem": ""} {
			e.get("/api/v1/jobs?state=" + state).listsJobs(want)
		}
		e.get("/api/v1/jobs?state=removed").shows(`"removed":true`).omits("next_tick", `"paused":`, `"failed":`, `"overdue":`)
		e.get("/jobs?state=paused").shows("No job matches these filters")
		e.get("/jobs?state=gone").status(400).shows("Unknown state")
		e.get("/metrics").shows(`job_removed{name="g/old"} 1`, `job_paused{name="g/old"} 0`, `job_failed{name="g/old"} 0`, `job_waiting{name="g/slow"} 1`)
	})
}

func TestJobsOfAGroupFollowTheirLinesAfterProblems(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.client("")
		e.replica("shop", "web-1", "c", "a", "failing", "b")
		e.replica("blog", "web-1", "z", "y")
		e.endRun(e.startRun(c, "shop/failing", tickOf("@hourly")), errDiskFull)
		e.endRun(e.startRun(c, "lone", tickOf("@hourly")), nil)
		e.start(console.Options{})
		e.get("/api/v1/jobs").listsJobs("shop/failing blog/z blog/y lone shop/c shop/a shop/b")
	})
}

func TestRefusedReloadIsShownUntilItIsRepaired(t *testing.T) {
	inBubble(t, func(e *env) {
		replica := e.replica("shop", "web-1", "report")
		replica.SetRefused(true)
		e.start(console.Options{Refresh: time.Minute})
		e.get("/jobs").shows("Replicas shop 1 live reload refused", "web-1 pid 7 live reload refused", "Repair the file")
		e.get("/metrics").shows(`cron_reload_refused{name="shop"} 1`)
		replica.SetRefused(false)
		e.pass(time.Minute)
		e.get("/jobs").omits("reload refused")
		e.get("/metrics").shows(`cron_reload_refused{name="shop"} 0`)
	})
}

func TestOverdueJobThatNoReplicaHasSaysSo(t *testing.T) {
	inBubble(t, func(e *env) {
		replica := e.replica("shop", "web-1", "report")
		replica.Load()
		e.pass(2 * time.Hour)
		replica.Beat()
		e.start(console.Options{})
		for _, page := range []string{"/jobs", "/lock?name=shop/report"} {
			e.get(page).shows("No live replica has this job", "holdfast jobs --forget")
		}
		e.get("/metrics").shows(`job_overdue{name="shop/report"} 1`, `job_removed{name="shop/report"} 0`)
	})
}

func TestResumingSeveralJobsShowsTheAgeOfEachPause(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.client("")
		e.replica("shop", "web-1", "broken", "sync")
		for _, name := range []string{"shop/broken", "shop/sync"} {
			e.check(admin.Of(c).Job(name).Pause(e.Context()))
			e.pass(time.Hour)
		}
		e.start(console.Options{AllowRevoke: true})
		e.get("/resume-jobs?q=shop/*").shows("shop/broken paused for 2h", "shop/sync paused for 1h")
		e.get("/jobs").shows("All its jobs are paused").omits("has no live replica")
	})
}

func TestJobsPageShowsTheCommandThatRunsIt(t *testing.T) {
	inBubble(t, func(e *env) {
		e.replica("shop", "web-1", "report", "it's due")
		e.endRun(e.startRun(e.client(""), "other", tickOf("@hourly")), nil)
		e.start(console.Options{})
		e.get("/lock?name=shop/report").shows("holdfast cron --run report shop /etc/crontab", "as its user")
		e.get("/lock?name=shop/it%27s+due").shows(`holdfast cron --run 'it'\''s due' shop /etc/crontab`)
		e.get("/lock?name=other").omits("cron --run")
	})
}

func TestJobThatCannotStartHasItsCauseListedOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		const cause = "./report is not executable"
		replica := e.replica("shop", "web-1", "report")
		failure := holdfast.RunInfo{Tick: tickOf("@hourly").Time, Started: time.Now(), Outcome: holdfast.RunFailed, Details: cause}
		e.check(admin.Of(e.client("")).Job("shop/report").Report(e.Context(), failure))
		replica.Wait("report", cause)
		e.start(console.Options{})
		e.get("/jobs").shows("reported: " + cause + " Schedule")
	})
}
