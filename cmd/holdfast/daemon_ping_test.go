//go:build linux

package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestOnlyTheReplicaThatRunsATickPings(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	e.write("crontab", "# holdfast: --ping "+m.url+"\n"+everySecond+"echo ran >>runs")
	replicas := []*process{e.cron().start(), e.cron().start()}
	for _, r := range replicas {
		r.awaitStderr("loaded")
	}
	runs := func() int { return strings.Count(e.read("runs"), "ran") }
	testutil.Eventually(t, "the job has run twice", func() bool { return runs() >= 2 })
	for _, r := range replicas {
		r.signal(syscall.SIGTERM)
		r.wantExit(0)
	}
	if got := m.String() + " "; strings.Count(got, "URL/start ") != runs() || strings.Count(got, "URL ") != runs() {
		t.Errorf("after %d runs, the monitor has got %s", runs(), got)
	}
}

func TestManualRunPingsItsFailureAndKeepsTheURLSecret(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	e.write("key", m.key)
	e.write("crontab", "# holdfast: --name job --attempts 2 --keep-output --ping "+m.url+"\n@yearly env >env; hold up stop; cat key; exit 3")
	r := e.cron("--json", "--run", "job").start()
	e.awaitFile("up")
	m.wantHiddenFromProcessList()
	e.write("stop", "now")
	r.wantExit(3)
	m.want("URL/start URL/3")

	check := e.cron("--check").start()
	check.wantExit(0)
	places := map[string]string{"the log": r.err.String(), "the job's environment": e.read("env"), "--check": check.out.String()}
	files, _ := filepath.Glob(e.storeDir() + "/*")
	for _, file := range files {
		content, _ := os.ReadFile(file)
		places["the store"] += string(content)
	}
	for place, text := range places {
		if text == "" || strings.Contains(text, m.key) {
			t.Errorf("%s is empty, or has the URL", place)
		}
	}
}

func TestDaemonPingsAFailureForAKilledRun(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	e.write("crontab", "# holdfast: --ping "+m.url+" --name job\n@yearly echo $PPID >watchdog; hold up stop")
	e.cron("--run", "job").start()
	m.await("URL/start")
	if err := syscall.Kill(parent(e.awaitPID("watchdog")), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	m.await("URL/start URL/fail")
}

func TestSilentMonitorDelaysNoTick(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	m := startPingMonitor(t, func(r *http.Request) {
		if !e.exists("second") { // Only the job's second run lets the monitor reply.
			testutil.Poll(func() bool { return e.exists("second") || r.Context().Err() != nil })
		}
	})
	e.write("crontab", "# holdfast: --ping "+m.url+"\n"+everySecond+"[ -e first ] && touch second; touch first")
	r := e.cron().start()
	testutil.Eventually(t, "the job runs again", func() bool { return e.exists("second") })
	r.signal(syscall.SIGTERM)
	if r.wantExit(0); strings.Contains(r.err.String(), "missed the job's end") {
		t.Errorf("the second run has waited until the first report was given up:\n%s", r.err)
	}
}
