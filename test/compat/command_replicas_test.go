//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/schedule"
)

// withGroups returns a command for a store with stoppedGroup and liveGroup.
func (c cli) withGroups(t *testing.T) cli {
	s, f := load(t, v060, v060.fixtures(), sqliteKind)
	locks := open(t, s.url, holdfast.Options{Timeout: testutil.Timeout})
	resumeGroups(t, locks, f)
	// A group forgets old crontabs. Only the job's own state then shows its removal.
	groups, err := admin.Of(locks).JobRecords(liveGroup)
	must(t, err)
	must(t, groups.UpdateGroup(t.Context(), liveGroup, func(g *record.GroupState, _ time.Time) bool {
		g.Crontabs = g.Crontabs[:min(1, len(g.Crontabs))]
		return true
	}))
	return cli{c.bin, s.url}
}

// crontabLine returns the lines of a job with a schedule from yearly.
func crontabLine(flags, schedule, command string) string {
	zone, fields, _ := strings.Cut(schedule, " ")
	return fmt.Sprintf("%s\n# holdfast: %s\n%s %s\n", zone, flags, fields, command)
}

func objectsOf(list any) (all []object) {
	items, _ := list.([]any)
	for _, item := range items {
		o, _ := item.(object)
		all = append(all, o)
	}
	return all
}

func checkNames(t *testing.T, what string, jobs []object, want ...string) {
	t.Helper()
	var got []string
	for _, job := range jobs {
		got = append(got, fmt.Sprint(job["name"]))
	}
	slices.Sort(got)
	checkSame(t, what, got, want)
}

// checkGroupsJSON checks what the command and the console both say about the store of withGroups.
func checkGroupsJSON(t *testing.T, jobs, groups []object) {
	const replica = "host:string pid:float64 version:string started:time seen:time digest:string"
	checkFields(t, find(jobs, "name", removedJob), "removed=true")
	checkFields(t, find(jobs, "name", overlappingJob), "abandoned=true")
	waiting := find(jobs, "name", waitingJob)
	checkFields(t, waiting["waiting"], "tick:time since:time host:string reason:string")
	checkFields(t, waiting["cron"], "group=depot file:string line=3")

	live, stopped := find(groups, "name", liveGroup), find(groups, "name", stoppedGroup)
	checkFields(t, live, "live=1")
	checkFields(t, first(t, live["replicas"]), replica+" state=live jobs=2")
	checkFields(t, stopped, "live=0 abandoned=true")
	checkFields(t, first(t, stopped["replicas"]), replica+" state=stopped jobs=1")
}

func testJobSelection(t *testing.T, c cli) {
	c = c.withGroups(t)
	jobs := func(line string) []object { return c.run(t, 0, "jobs --quiet --json "+line).objects(t) }
	checkGroupsJSON(t, jobs("--state problem,overdue,failed,abandoned,waiting,paused,removed,running,succeeded,new"), jobs("--replicas"))
	c.run(t, 64, "jobs --state unknown")
	c.run(t, 64, "jobs --forget depot/*") // There is no terminal to confirm it.

	forgotten := jobs("--forget --yes --state removed")
	checkNames(t, "the forgotten jobs", forgotten, removedJob)
	checkFields(t, forgotten[0], "state=forgotten")
	checkNames(t, "the paused jobs", jobs("--pause -y depot/*"), repairedJob, waitingJob)
	checkNames(t, "the resumed jobs", jobs("--resume -y --state paused depot/*"), repairedJob, waitingJob)
}

func testConsoleReplicas(t *testing.T, c cli) {
	web := c.withGroups(t).serve(t, "--allow-revoke")
	web.awaitRead(t)
	list := web.getJSON(t, "/api/v1/jobs", 200)
	checkGroupsJSON(t, objectsOf(list["jobs"]), objectsOf(list["groups"]))
	checkNames(t, "the removed jobs", objectsOf(web.getJSON(t, "/api/v1/jobs?state=removed", 200)["jobs"]), removedJob)
	web.checkMetrics(t, `job_waiting{name="depot/waiting"} job_removed{name="depot/removed"} cron_abandoned{name="shop"} cron_jobs_differ{name="depot"}
		cron_replicas{name="depot",state="live"} cron_replicas{name="depot",state="stopped"} cron_replicas{name="depot",state="lost"}`)

	// Each change has jobs of its own, so none depends on a later read of the store.
	for _, path := range []string{"/pause-jobs?q=depot/rep*", "/resume-jobs?q=shop/*", "/forget-jobs?state=removed"} {
		web.send(t, "", "GET "+path, 401)
		form := regexp.MustCompile(`name="jobs" value="([\w-]+)"`).FindStringSubmatch(web.send(t, consoleToken, "GET "+path, 200))
		if form == nil {
			t.Fatalf("GET %s: no form with jobs", path)
		}
		web.send(t, consoleToken, "POST "+path+"&jobs="+form[1], 303)
	}
}

// With another digest for the same crontab, replicas of two releases would seem to have different jobs.
func testCrontabDigest(t *testing.T, c cli) {
	const crontab = "CRON_TZ=Europe/Berlin\n0 3 29 2 * true\n# holdfast: --name named --attempts 2 --max-hold 1h --keep-output\n0 4 29 2 * true\n"
	locks := open(t, c.url, holdfast.Options{Timeout: testutil.Timeout})
	other := fakereplica.New(t, locks, "shop", "other").Load("other")
	p := c.start(t, "cron --json shop", servertest.WriteFile(t, t.TempDir(), "crontab", crontab))
	testutil.Eventually(t, "the daemon has joined the group", func() bool {
		r, err := admin.Of(locks).Record(t.Context(), "shop/other")
		return err == nil && len(r.Replicas()) == 2
	})
	other.Beat()
	group := c.run(t, 0, "jobs --json --replicas shop").withField(t, "replicas")
	checkFields(t, group, "live=2 jobs_differ=true")
	if want := "d840ed93341f4581"; find(objectsOf(group["replicas"]), "digest", want) == nil {
		t.Errorf("no replica has the digest %s in %v", want, group)
	}
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)
}

func testRepair(t *testing.T, c cli) {
	ticks := yearly(3)
	c.tick(t, ticks, "", "shop/job", "false").wait(t, 1)
	file := servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job --attempts 2", ticks, "true"))
	checkFields(t, c.run(t, 0, "cron --json --run job shop", file).event(t, "settled"), "name=shop/job tick:time")
	checkFields(t, c.run(t, 0, "jobs --json shop/job").withField(t, "last_run")["last_run"], "outcome=succeeded tick:time")
}

// The daemon takes over a tick that is months old, and finds its lock held.
func testOverdueTick(t *testing.T, c cli) {
	soakOnly(t, "a daemon takes seconds to report a wait")
	ticks := yearly(3)
	earlier := fakereplica.New(t, open(t, c.url, holdfast.Options{Timeout: testutil.Timeout}), "shop", "earlier")
	earlier.Schedule = schedule.MustParse(ticks)
	earlier.Load("job").Wait("job", "the lock was held")
	c.hold(t, "shop/job")

	file := servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job", ticks, "true"))
	p := c.start(t, "cron --json --listen 127.0.0.1:0 --on-failure", `printf '{"event":"hook","outcome":"%s"}\n' "$HOLDFAST_OUTCOME"`, "shop", file)
	for _, event := range []string{"waiting", "overdue"} {
		checkFields(t, p.event(t, event), "name=shop/job tick:time message:string")
	}
	checkFields(t, p.event(t, "hook"), "outcome=overdue")
	p.listener(t).checkDaemon(t, `holdfast_cron_tick_problems_total{event="overdue",name="shop/job"}`)
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)

	key := fmt.Sprint(earlier.Schedule.Tick(time.Now()).Time.Unix(), " overdue")
	if first, err := admin.Of(open(t, c.url, holdfast.Options{})).Job("shop/job").ClaimAlert(t.Context(), key); first || err != nil {
		t.Errorf("ClaimAlert(%q) = %v, %v; want false", key, first, err)
	}
}

func testOrphansAndRefusals(t *testing.T, c cli) {
	s, f := load(t, v070, v070.fixtures(), sqliteKind)
	c.url = s.url
	resumeGroups(t, open(t, c.url, holdfast.Options{Timeout: testutil.Timeout}), f)
	check := func(jobs, groups []object) {
		checkFields(t, find(jobs, "name", orphanedJob), "orphaned=true")
		group := find(groups, "name", emptiedGroup)
		checkFields(t, group, "live=1 reload_refused=true")
		checkFields(t, first(t, group["replicas"]), "reload_refused=true")
	}
	check(c.run(t, 0, "jobs --quiet --json").objects(t), c.run(t, 0, "jobs --quiet --json --replicas").objects(t))

	web := c.serve(t, "")
	web.awaitRead(t)
	list := web.getJSON(t, "/api/v1/jobs", 200)
	check(objectsOf(list["jobs"]), objectsOf(list["groups"]))
	web.checkMetrics(t, `cron_reload_refused{name="mill"}`)
}

// registerOverdueJob registers shop/job, which has missed two ticks. It returns a crontab with that
// job, and the second tick.
func registerOverdueJob(t *testing.T, locks *holdfast.Client) (file string, last time.Time) {
	ticks := yearly(3)
	tick := schedule.MustParse(ticks).Tick(time.Now())
	jobs, err := admin.Of(locks).JobRecords("shop")
	must(t, err)
	must(t, jobs.UpdateJob(t.Context(), "shop/job", 0, func(job *record.JobState, now time.Time) {
		job.SetSchedule(tick.Schedule, tick.Previous, tick.Time, now)
	}))
	return servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job", ticks, "true")), tick.Time
}

func testOverdueManualRun(t *testing.T, c cli) {
	file, _ := registerOverdueJob(t, open(t, c.url, holdfast.Options{Timeout: testutil.Timeout}))
	for _, event := range []string{"settled", "repeat"} {
		checkFields(t, c.run(t, 0, "cron --json --run job shop", file).event(t, event), "name=shop/job tick:time message:string")
	}
}

func testTicksMissedBeforeAManualRun(t *testing.T, c cli) {
	ticks := yearly(3)
	missed := schedule.MustParse(ticks).Tick(time.Now().AddDate(-2, 0, 0))
	jobs, err := admin.Of(open(t, c.url, holdfast.Options{Timeout: testutil.Timeout})).JobRecords("shop")
	must(t, err)
	must(t, jobs.UpdateJob(t.Context(), "shop/job", 0, func(job *record.JobState, now time.Time) {
		job.SetSchedule(missed.Schedule, missed.Time, missed.Next, now)
	}))
	file := servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job", ticks, "true"))
	checkFields(t, c.run(t, 0, "cron --json --run job shop", file).event(t, "missed"), "name=shop/job tick:time last_tick:time message:string")
}

// With different keys, replicas of two releases would both report the ticks.
func testKeyOfMissedTicks(t *testing.T, c cli) {
	soakOnly(t, "a daemon takes seconds to report missed ticks")
	locks := open(t, c.url, holdfast.Options{Timeout: testutil.Timeout})
	file, last := registerOverdueJob(t, locks)
	p := c.start(t, "cron --json --on-failure", `echo '{"event":"reported"}'`, "shop", file)
	p.event(t, "reported")
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)
	if first, err := admin.Of(locks).Job("shop/job").ClaimAlert(t.Context(), fmt.Sprint(last.Unix(), false)); first || err != nil {
		t.Errorf("ClaimAlert for the tick %v = %v, %v; want false", last, first, err)
	}
}
