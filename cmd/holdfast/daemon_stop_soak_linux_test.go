//go:build soak

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const waitsForTheStore = `waiting for the store to record the outcome of "g/job"`

// runDailyJobOnRedis returns a daemon whose job runs until the file stop exists. Its TTL is five minutes.
func runDailyJobOnRedis(t *testing.T, flags ...string) (*testEnv, *redistest.Server, *process) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	e.write("crontab", "# holdfast: --name job\n"+soon()+"hold up stop")
	r := e.cron(append(flags, "--store", s.URL())...).start()
	e.awaitFile("up")
	return e, s, r
}

func TestSecondSignalEndsTheDaemonsWaitForAStoreThatIsDown(t *testing.T) {
	e, s, r := runDailyJobOnRedis(t, "--quiet")
	s.Kill()
	e.write("stop", "now")
	r.signal(syscall.SIGTERM)
	r.awaitStderr(waitsForTheStore)
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("SIGTERM ended the wait for the store")
	t.Log(r.err)
}

func TestJobThatASecondSignalEndsNeedsNoThirdWhileTheStoreIsDown(t *testing.T) {
	_, s, r := runDailyJobOnRedis(t)
	s.Kill()
	r.signal(syscall.SIGTERM)
	r.awaitStderr("waiting for the running jobs")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("SIGTERM ended the wait for the store")
	t.Log(r.err)
}

func TestStoppingDaemonRecordsTheOutcomeOnceTheStoreIsBack(t *testing.T) {
	e, s, r := runDailyJobOnRedis(t)
	r.signal(syscall.SIGTERM)
	r.awaitStderr(`waiting for the running jobs: "g/job"`)
	s.Freeze()
	e.write("stop", "now")
	r.awaitStderr(waitsForTheStore)
	s.Thaw()
	r.wantExit(0)
	jobs := e.command("holdfast", "jobs", "--json", "--store", s.URL(), "g/job").start()
	if jobs.wantExit(0); !strings.Contains(jobs.out.String(), `"state":"succeeded"`) {
		t.Errorf("the job is %s; the log is:\n%s", jobs.out, r.err)
	}
	t.Log(r.err)
}

func TestStoppingDaemonSaysThatItWaitsForTheHook(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", soon()+"false")
	r := e.cron("--on-failure", "hold up stop").start()
	e.awaitFile("up")
	r.signal(syscall.SIGTERM)
	r.awaitStderr("waiting for the command of --on-failure")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("did not finish, because this replica is stopping")
}
