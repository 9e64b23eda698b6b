//go:build linux

package main

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// readiness returns the text of /readyz.
func readiness(t *testing.T, r *process) string {
	reply, err := http.Get(regexp.MustCompile(`http://[\d.:]+`).FindString(r.err.String()) + "/readyz")
	servertest.Check(t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	servertest.Check(t, err)
	return strings.TrimSpace(string(text))
}

func TestCronIsNotReadyWhileItsPasswordIsRefused(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Do("ACL", "SETUSER", "jobs", "on", ">old", "~*", "&*", "+@all")
	e.write("crontab", everySecond+"echo ran >>runs")
	r := e.cron("--store", "redis://jobs:old@"+s.Addr(), "--listen", "127.0.0.1:0").start()
	e.awaitFile("runs")
	s.Do("ACL", "SETUSER", "jobs", "resetpass", ">new") // Open connections stay logged in.
	testutil.Eventually(t, "the replica is not ready", func() bool { return strings.HasPrefix(readiness(t, r), "jobs cannot open the store: ") })
	r.awaitStderr("WRONGPASS")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}

// listeningDaemons returns a replica with a nightly job and a shared agent, neither of which is started.
func listeningDaemons(e *testEnv, url string) []*process {
	e.write("crontab", "0 3 * * * true")
	agent := e.command("holdfast", "agent", "--store", url, "--listen", "127.0.0.1:0")
	agent.Env = append(agent.Env, "HOLDFAST_AGENT_TOKEN=0123456789abcdef")
	return []*process{e.cron("--store", url, "--listen", "127.0.0.1:0"), agent}
}

func TestDaemonsExitAtTheirStartIfTheStoreRefusesThemForGood(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"}})
	for _, p := range listeningDaemons(newTestEnv(t), s.URL()) {
		p.start().awaitStderr("eviction=accept")
		p.wantExit(77)
	}
}

func TestDaemonsOutlastAPassingRefusalAndTheirProbesGiveEachCause(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{Args: []string{"--min-replicas-to-write", "1"}})
	daemons := listeningDaemons(newTestEnv(t), s.URL())
	for _, p := range daemons {
		p.start().awaitStderr("NOREPLICAS")
		p.awaitStderr("http://")
	}
	for _, step := range []struct {
		change         func()
		probe, message string
	}{
		{func() { s.Do("CONFIG", "SET", "min-replicas-to-write", "0") }, "ok", ""},
		{func() { s.Do("CONFIG", "SET", "maxmemory", "100mb", "maxmemory-policy", "allkeys-lru") }, "allkeys-lru", "not ready, because the store grants no lock"},
		{s.Kill, "the store is unreachable", "not ready, because the store is unreachable"},
	} {
		step.change()
		for _, p := range daemons {
			testutil.Eventually(t, "the probe says "+step.probe, func() bool { return strings.Contains(readiness(t, p), step.probe) })
			p.awaitStderr(step.message)
		}
	}
	for _, p := range daemons {
		p.signal(syscall.SIGTERM)
		p.wantExit(0)
	}
}
