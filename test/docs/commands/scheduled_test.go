//go:build unix

package commands

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// openJobsGuide returns the guide's trial of a failover, which takes real time, or its other steps.
func openJobsGuide(t *testing.T, trial bool) *page {
	t.Helper()
	p := openPage(t, "guides/jobs.md")
	p.all = slices.DeleteFunc(p.all, func(b block) bool {
		hasOwnTest := b.section == slackSection || b.section == healthchecksSection
		return hasOwnTest || (b.section == "Try a failover") != trial
	})
	p.setenv("HOLDFAST_STORE", p.redis("redis.example").UnpausedURL())
	p.showsThisHost("web-1")
	p.showsThisHost("web-2")
	const date = `\d{4}-\d\d-\d\d`
	p.varies(
		`(?:[A-Z]\w\w )?`+date+` `+timeOfDay+` [A-Z]+`, date+`T[\d:]+Z?|`+timeOfDay,
		`\b[0-9a-f]{16}\b`, duration, `pid \d+`,
	)
	return p
}

func TestJobsGuide(t *testing.T) {
	t.Parallel()
	p := openJobsGuide(t, false)
	p.replace("/srv/app/", "./")
	p.replacements = append(p.replacements, "13024", "…", "13454", "…") // the replicas' process IDs
	p.freezeSchedule("'0 * * * *'", "'%s'")
	for _, job := range []string{"sync.sh", "report.sh", "refresh-index"} {
		p.program("./"+job, "echo ran; touch "+job+".ran")
	}
	crontabs := p.blocks("crontab")
	times := regexp.MustCompile(`(?m)^(@\w+|([\d*/]+ ){5})`)
	everySecond := func(crontab string) { p.file("crontab", times.ReplaceAllString(crontab, "* * * * * * * ")) }
	start := func(command string) (stop func()) {
		pid := p.sh(command + " >>cron.log 2>&1 & printf $!")
		return func() { p.sh("kill " + pid + "; wait " + pid) }
	}

	// The daily job must not tick while the page shows it as new.
	p.replace("0 3 * * *", fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24))
	p.file("crontab", p.rewrite(crontabs[0]))
	var stopFirst, stopSecond func()
	p.instead("holdfast cron shop", func(text string) {
		stopFirst, stopSecond = start(text), start(text)
		p.await(`[ "$(holdfast jobs --replicas | grep -c ' live ')" = 2 ] && holdfast jobs shop/report`)
	})
	p.instead("--on-failure", func(text string) {
		stopFirst()
		stopSecond()
		everySecond(crontabs[0])
		p.program("./notify.py", `echo "$HOLDFAST_JOB $HOLDFAST_OUTPUT" >>alerts`)
		p.program("./report.sh", "echo no such table: orders; exit 3")
		stop := start(text)
		p.await("grep -q 'no such table' alerts && [ -e sync.sh.ran ]")
		stop()
		// With its daily schedule, the job neither runs again nor becomes overdue.
		p.file("crontab", p.rewrite(crontabs[0]))
		stopFirst = start(text)
		// A tick that was due when the replica stopped shows as waiting until the next one.
		p.await(`holdfast jobs --state failed | grep -v waiting | grep -F '"0 3 * * *"'`)
	})
	p.after("--pause", func() { p.program("./report.sh", "true") })
	p.before("--forget", func() { stopFirst() })
	p.instead("--every", p.checkScheduledJob)
	p.instead("--at-least", p.checkScheduledJob)
	p.run()

	p.program("./report.sh", "echo ran; touch report.sh.ran")
	p.file("crontab", crontabs[1])
	p.program("./sync.sh", "echo synced; exit $SYNC_CODE")
	const nightly = " holdfast cron --run nightly shop crontab 2>/dev/null"
	p.wantOutput("SYNC_CODE=0"+nightly, "synced\nran\n")
	if output := p.wantExit("SYNC_CODE=3"+nightly, 3); output != "synced\n" {
		t.Errorf("after a failure of the first command, the job prints %q", output)
	}

	p.program("./sync.sh", "touch sync.sh.ran")
	everySecond(crontabs[2])
	stop := start("rm -f *.ran; holdfast cron shop crontab")
	p.await("[ -e sync.sh.ran -a -e report.sh.ran ]")
	stop()
	p.checkScheduledJob(strings.TrimSpace(times.Split(crontabs[3], 2)[1]))
}

func TestSchedulesOfTheReferenceAreValid(t *testing.T) {
	t.Parallel()
	p := openPage(t, "reference/cron.md")
	isSchedule := regexp.MustCompile(`^(@\w+|[\d*]\S*( \S+){4,})$`).MatchString
	var crontab string
	for i, spec := range regexp.MustCompile("`([^`\n]+)`").FindAllStringSubmatch(readPage(t, p.name), -1) {
		if isSchedule(spec[1]) {
			crontab += fmt.Sprintln(spec[1], "echo", i)
		}
	}
	if crontab == "" {
		t.Fatalf("%s has no schedule", p.name)
	}
	p.sh("holdfast cron --check shop " + p.file("crontab", crontab))
}
