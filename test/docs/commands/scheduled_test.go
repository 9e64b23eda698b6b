//go:build unix

package commands

import (
	"regexp"
	"strings"
	"testing"
)

func TestJobsGuide(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/jobs.md")
	p.redis("redis.example")
	p.replace("/srv/app/", "./")
	p.freezeSchedule("'0 * * * *'", "'%s'")
	for _, job := range []string{"sync.sh", "report.sh", "refresh-index"} {
		p.program("./"+job, "echo ran; touch "+job+".ran")
	}
	crontabs := p.blocks("crontab")
	times := regexp.MustCompile(`(?m)^(@\w+|([\d*/]+ ){5})`)

	// runBoth runs the daemon, with a tick in every second, until both jobs have run.
	runBoth := func(command, crontab string) {
		p.file("crontab", times.ReplaceAllString(crontab, "* * * * * * * "))
		pid := p.sh("rm -f *.ran; " + command + " >cron.log 2>&1 & printf $!")
		p.await("[ -e sync.sh.ran -a -e report.sh.ran ]")
		p.sh("kill " + pid + "; wait " + pid)
	}
	p.file("crontab", crontabs[0])
	p.instead("holdfast cron shop", func(text string) { runBoth(text, crontabs[0]) })
	p.instead("--on-failure", func(text string) {
		p.program("./notify.sh", `echo "$HOLDFAST_JOB $HOLDFAST_OUTPUT" >>alerts`)
		p.program("./report.sh", "echo ran; [ -e repaired ] || { echo no such table; exit 3; }; touch report.sh.ran")
		pid := p.sh(text + " >cron.log 2>&1 & printf $!")
		p.await("grep -q 'no such table' alerts")
		p.sh("kill " + pid + "; wait " + pid + "; touch repaired")
	})
	p.instead("--every", p.checkScheduledJob)
	p.instead("--at-least", p.checkScheduledJob)
	p.run()

	runBoth("holdfast cron shop crontab", crontabs[1])
	p.checkScheduledJob(strings.TrimSpace(times.Split(crontabs[2], 2)[1]))
	isSchedule := regexp.MustCompile(`^(@\w+|[\d*]\S*( \S+){4,})$`).MatchString
	for _, spec := range regexp.MustCompile("`([^`\n]+)`").FindAllStringSubmatch(readPage(t, p.name), -1) {
		if isSchedule(spec[1]) && spec[1] != "@reboot" {
			p.sh("holdfast cron --check shop " + p.file("crontab", spec[1]+" true"))
		}
	}
}
