//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func testServiceFlags(t *testing.T, c cli) {
	for _, line := range []string{
		"cron --attempts 2 --finishes-on-stop --max-hold 1h --ttl 1m --kill-grace 1s --catch-up 0 --check --max-jobs 1 --listen 127.0.0.1:0 --json",
		"agent --listen 127.0.0.1:0 --tls-cert a --tls-key b --allow-plaintext",
		"run --finishes-on-stop", "jobs --json",
	} {
		c.run(t, 0, line+" --help --system --quiet --store", c.url)
	}
	c.run(t, 0, "help crontab")
	c.run(t, 0, "init --print --account app --lock a --lock b --store kubernetes://jobs")
	c.run(t, 0, "init --print --account 123456789012 --lock a --store",
		"s3://bucket/app?sse=aws:kms&sse_kms_key_id=key&acl=private&storage_class=STANDARD&tagging=a%3Db&request_payer=requester")
}

// Replicas of two releases would each run a job whose name differs.
func testCronNames(t *testing.T, c cli) {
	var lines, want, got []string
	for _, job := range [][2]string{
		{"sync.sh-e1cca60c09", "*/5 * * * * ./sync.sh"},
		{"report-3148b0876a", "0\t3  * * mon   /usr/bin/report  --all >/dev/null 2>&1"},
		{"dump-4a284cec05", "@daily cd /app && PGPASSWORD=secret bin/dump"},
		{"curl-b3f109f74c", "@hourly curl -u a:secret http://localhost/?token=secret"},
		{"mysqldump-550caedac4", "0 0 L * * mysqldump -psecret"},
		{"sh-20dea6db2d", "0 0 9 ? * FRI#3 * (./a; ./b)"},
		{"date-be7f56d3a9", `0 9 * * FRIL date +\%F`},
		{"sync.sh-1e3f8a95cc", "CRON_TZ=Europe/Berlin\n*/5 * * * * ./sync.sh"},
		{"named", "# holdfast: --name named --attempts 2\n@weekly true"},
	} {
		want, lines = append(want, "shop/"+job[0]), append(lines, job[1]+"\n")
	}
	file := servertest.WriteFile(t, t.TempDir(), "crontab", strings.Join(lines, ""))
	for _, o := range c.run(t, 0, "cron --check --json shop", file).objects(t) {
		if o["next_ticks"] != nil {
			checkFields(t, o, "line:float64 schedule:string")
			got = append(got, fmt.Sprint(o["name"]))
		}
	}
	checkSame(t, "the names", got, want)
}

func testCronJSON(t *testing.T, c cli) {
	file := servertest.WriteFile(t, t.TempDir(), "crontab", "# holdfast: --name job\n* * * * * * * true\n")
	p := c.start(t, "cron --json --ttl 1h shop", file)
	checkFields(t, p.event(t, "loaded"), "time:time message:string")
	checkFields(t, p.event(t, "started"), "name=shop/job tick:time attempt=1 token:float64 pid:float64")
	checkFields(t, p.event(t, "finished"), "name=shop/job attempt=1 outcome=succeeded code=0 held:float64")
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)

	job := c.run(t, 0, "jobs --json shop/job").withField(t, "next_ticks")
	checkFields(t, job, jobFields+" name=shop/job kind=once state:string")
	checkFields(t, first(t, job["runs"]), "tick:time")
	c.run(t, 66, "jobs other")
}

func testReboot(t *testing.T, c cli) {
	file := servertest.WriteFile(t, t.TempDir(), "crontab", "# holdfast: --name start\n@reboot true\n")
	plan := c.run(t, 0, "cron --check --json shop", file).withField(t, "next_ticks")
	checkFields(t, plan, "name=shop/start line=2 schedule=@reboot next_ticks=[]")
	p := c.start(t, "cron --json shop", file)
	checkFields(t, p.event(t, "finished"), "name=shop/start outcome=succeeded code=0")
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 0)
}
