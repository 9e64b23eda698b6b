//go:build linux

package main

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// cronChild prepares a run as the daemon starts it, and returns the file with its events.
func (e *testEnv) cronChild(script string, flags ...string) (*process, outputFile) {
	r := e.holdfast(append(flags, "--json", "--cron-tick=1700000040", "--schedule", "CRON_TZ=UTC * * * * *", "g/job", "--", "sh", "-c", script)...)
	events := newOutputFile(e)
	r.ExtraFiles = []*os.File{events.f}
	return r, events
}

func TestCronJobOutputIsLabeledAndKept(t *testing.T) {
	t.Parallel()
	r, events := newTestEnv(t).cronChild(`echo out; printf "no $DB_PASSWORD" >&2; exit 3`, "--cron-label=text", "--cron-keep-output")
	r.Env = append(r.Env, "HOLDFAST_CRONTAB_DB_PASSWORD=hunter2")
	r.start().wantExit(3)
	const label = `^\S+ "g/job" tick 2023-11-14T22:14:00Z: `
	for pattern, got := range map[string]outputFile{
		label + "out\n$": r.out, label + "no hunter2\n$": r.err, `"finished".*"output":"out\\nno xxxxx"`: events,
	} {
		if !regexp.MustCompile(pattern).MatchString(got.String()) || strings.Contains(got.String(), "warning") {
			t.Errorf("%q does not match %q, or warns", got, pattern)
		}
	}
}

func TestDaemonOfACronJobCanStillPrint(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{"--cron-label=": "late", "--cron-keep-output": "late", "--cron-label=json": `"message":"late"}`} {
		e := newTestEnv(t)
		r, events := e.cronChild(`setsid sh -c 'hold up stop; printf late >&2' &`, flag)
		r.start().wantExit(0)
		e.write("stop", "now")
		if r.awaitStderr(want); strings.Contains(events.String(), `"output"`) {
			t.Errorf("the events with %s are %s", flag, events)
		}
	}
}

func TestCronJobEndsWithItsBackgroundWork(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r, events := e.cronChild(`(trap 'printf late; exit' TERM; hold up never & wait) & hold ready up; exit 3`, "--cron-keep-output")
	r.start()
	if r.wantExit(3); !strings.Contains(events.String(), `"output":"late"`) {
		t.Errorf("the events are %s", events)
	}
}

func TestCronJobOutlastsBlockedOrClosedLog(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	reader, log, err := os.Pipe()
	servertest.Check(t, err)
	defer log.Close()
	r, events := e.cronChild(`yes | head -n 5000; echo up >up; yes`, "--cron-label=text", "--cron-keep-output")
	r.Stdout = log
	r.start()
	e.awaitFile("up")
	r.signal(syscall.SIGTERM)
	r.wantExit(143)
	if got := events.String(); !strings.Contains(got, `"output":"`) || !strings.Contains(got, `"released"`) || !strings.Contains(got, "log is blocked") {
		t.Errorf("the events are %s", got)
	}

	reader.Close()
	r, _ = newTestEnv(t).cronChild(`set -e; head -c 500000 /dev/zero; echo end`, "--cron-label=json")
	r.Stdout = log
	r.start().wantExit(0)
}
