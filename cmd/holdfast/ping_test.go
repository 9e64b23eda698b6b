//go:build linux

package main

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A pingMonitor notes the signals of --ping.
type pingMonitor struct {
	t        *testing.T
	url, key string

	mu      sync.Mutex
	signals []string
}

// startPingMonitor starts a monitor. It calls before, unless that is nil, ahead of each reply.
func startPingMonitor(t *testing.T, before func(*http.Request)) *pingMonitor {
	m := &pingMonitor{t: t, key: rand.Text()}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if before != nil {
			before(r)
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.signals = append(m.signals, strings.Replace(r.URL.Path, "/"+m.key, "URL", 1))
	}))
	t.Cleanup(server.Close)
	m.url = server.URL + "/" + m.key
	return m
}

func (m *pingMonitor) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(m.signals, " ")
}

// want checks the signals since its last call.
func (m *pingMonitor) want(signals string) {
	m.t.Helper()
	if got := m.String(); got != signals {
		m.t.Errorf("the monitor got %q, want %q", got, signals)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.signals = nil
}

func (m *pingMonitor) await(signals string) {
	m.t.Helper()
	testutil.Eventually(m.t, "the monitor gets "+signals, func() bool { return m.String() == signals })
}

func (m *pingMonitor) wantHiddenFromProcessList() {
	m.t.Helper()
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if args, _ := os.ReadFile(file); strings.Contains(string(args), m.key) {
			m.t.Errorf("the process list has %q", args)
		}
	}
}

func TestRunPingsOnlyForACommandThatStarts(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	schedule := dailyAt(pastTick(0))
	for _, c := range []struct {
		args    []string
		code    int
		signals string
	}{
		{[]string{"a", "--", "true"}, 0, "URL/start URL"},
		{[]string{"a", "--", "./missing"}, 127, ""},
		{[]string{"--schedule", schedule, "--attempts=2", "b", "--", "false"}, 1, "URL/start"},
		{[]string{"--schedule", schedule, "--attempts=2", "b", "--", "false"}, 1, "URL/start URL/1"},
		{[]string{"--schedule", schedule, "--attempts=2", "b", "--", "false"}, 73, ""},
		{[]string{"--every=1h", "c", "--", "true"}, 0, "URL/start URL"},
		{[]string{"--every=1h", "c", "--", "true"}, 0, ""},
	} {
		e.holdfast(append([]string{"--ping", m.url}, c.args...)...).start().wantExit(c.code)
		m.want(c.signals)
	}
}

func TestNestedRunPingsItsOwnOutcome(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	r := e.holdfast("a", "--", "holdfast", "run", "--ping="+m.url, "a", "--", "sh", "-c", "hold up stop; exit 3").start()
	e.awaitFile("up")
	m.wantHiddenFromProcessList()
	e.write("stop", "now")
	r.wantExit(3)
	m.want("URL/start URL/3")
}

func TestRunPingsAFailureAfterItsLockIsRevoked(t *testing.T) {
	t.Parallel()
	e, m := newTestEnv(t), startPingMonitor(t, nil)
	r := e.holdfast("--ping", m.url, "a", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	m.wantHiddenFromProcessList()
	e.holdfast("--no-wait", "--ping", m.url, "a", "--", "true").start().wantExit(75)
	e.command("holdfast", "unlock", "--yes", "--now", "a").start().wantExit(0)
	e.write("stop", "now")
	r.wantExit(76)
	m.want("URL/start URL/76")
}

func TestRunPingsAFailureForAnInterruptedJob(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{"--every=1h": "URL/fail", "--ttl=30s": "URL/fail", "--finishes-on-stop": "URL"} {
		e, m := newTestEnv(t), startPingMonitor(t, nil)
		r := e.holdfast(flag, "--ping", m.url, "a", "-c", `trap "exit 0" TERM; echo up >up; while :; do sleep 0.1; done`).start()
		e.awaitFile("up")
		r.signal(syscall.SIGTERM)
		r.awaitExit()
		m.want("URL/start " + want)
	}
}

func TestSilentMonitorHoldsUpNeitherTheJobNorItsLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	replies := make(chan struct{})
	m := startPingMonitor(t, func(*http.Request) { <-replies })
	reply := sync.OnceFunc(func() { close(replies) })
	defer reply()
	r := e.holdfast("--json", "--ping", m.url, "a", "--", "true").start()
	r.awaitStderr(`"released"`)
	if before, _, _ := strings.Cut(r.err.String(), `"released"`); strings.Contains(before, "job's end") {
		t.Errorf("the release has waited for the monitor: %s", r.err)
	}
	reply()
	r.wantExit(0)
}

func TestDeadMonitorOrBadURLIsReportedWithoutTheURL(t *testing.T) {
	t.Parallel()
	for url, code := range map[string]int{"http://" + clitest.ClosedAddr(t) + "/hunter2": 0, "monitor/hunter2": 64, "": 64} {
		r := newTestEnv(t).holdfast("--ping", url, "a", "--", "true").start()
		if r.wantExit(code); !strings.Contains(r.err.String(), "--ping") || strings.Contains(r.err.String(), "hunter2") {
			t.Errorf("with %q, the run prints %q", url, r.err)
		}
	}
}
