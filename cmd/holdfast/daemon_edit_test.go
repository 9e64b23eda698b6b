//go:build linux

package main

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
)

const (
	sendMail    = "@yearly php artisan mail:send\n"
	sendDigests = "@yearly php artisan digest:send\n"
)

// startReplica returns once the replica has loaded a crontab of one job.
func (e *testEnv) startReplica(crontab string) *process {
	e.write("crontab", crontab)
	r := e.cron().start()
	r.awaitStderr("loaded 1 job")
	return r
}

func TestCronReplacesAJobByAnotherOnceThatHasAName(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	old := e.startReplica(sendMail)
	e.write("crontab", sendDigests)
	refused := e.cron().start()
	refused.wantExit(64)
	comments := regexp.MustCompile(`# holdfast: --name php-\w+`).FindAllString(refused.err.String(), -1)
	if len(comments) != 2 || !strings.Contains(refused.err.String(), "crontab:1: ") {
		t.Fatalf("the error is %q, want the line and two comments", refused.err)
	}

	second := e.startReplica(sendMail)
	e.write("crontab", sendDigests)
	second.signal(syscall.SIGHUP)
	second.awaitStderr(comments[0])
	second.awaitStderr("the previous crontab stays in use")

	replacement := e.startReplica(comments[1] + "\n" + sendDigests)
	for _, r := range []*process{old, second, replacement} {
		r.signal(syscall.SIGTERM)
		r.wantExit(0)
	}
}

func TestKilledCronRestartsWithAnEditedLine(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "* * * * * * * echo old >old\n")
	r := e.cron().start()
	e.awaitFile("old")
	r.signal(syscall.SIGKILL)
	r.awaitExit()
	e.write("crontab", "* * * * * * * echo new >new\n")
	r = e.cron().start()
	e.awaitFile("new")
	r.signal(syscall.SIGTERM)
	if r.wantExit(0); strings.Contains(r.err.String(), "may be an edit") {
		t.Errorf("the log is %q", r.err)
	}
}
