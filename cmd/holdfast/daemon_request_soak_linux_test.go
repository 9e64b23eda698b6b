//go:build soak

package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// One fleet runs at a time, because several would need more than two cores.
func TestThreeReplicasRunEachRequestOnceBesideTheSchedule(t *testing.T) {
	for _, s := range stores.Topologies() {
		if s.Has(stores.Quorum) || strings.HasSuffix(s.Name, "-tls") {
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			url, requests := s.URL(t), 3
			if s.Name == "redis" || s.Name == "postgres" {
				requests = 50
			}
			e := newTestEnv(t)
			e.write("crontab", "# holdfast: --name job\n*/3 * * * * * * echo begin >>runs; sleep 0.3; echo end >>runs")
			replicas := []*process{e.replica(url), e.replica(url), e.replica(url)}
			e.awaitJob(url)
			held, begin := 0, time.Now()
			for done := 0; done < requests; {
				if r := e.jobs(url, "--run", "g/job"); r.awaitExit() == exit.Held {
					held++
				} else {
					r.wantExit(0)
					done++
				}
			}
			t.Logf("%d requests, and %d that found the lock held, took %v", requests, held, time.Since(begin).Round(time.Second))
			stopAll(replicas...)
			manual := 0
			for _, r := range replicas {
				manual += strings.Count(r.err.String(), "the manual run started")
			}
			if runs := e.read("runs"); manual != requests || strings.ReplaceAll(runs, "begin\nend\n", "") != "" {
				t.Errorf("%d requests gave %d manual runs, and all runs were:\n%s", requests, manual, runs)
			}
		})
	}
}

func TestReplicaThatIsKilledAfterTakingARequestLeavesAnInterruptedRun(t *testing.T) {
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			t.Parallel()
			e := newTestEnv(t)
			e.write("crontab", "# holdfast: --name job --ttl 10s\n@yearly hold up stop")
			killed := e.replica(url)
			e.awaitJob(url)
			r := e.jobs(url, "--run", "g/job")
			e.awaitFile("up")
			survivor := e.replica(url)
			killMachine(killed)
			records := awaitRecords(t, url, "the job has failed", time.Minute, func(r []admin.Record) bool { return r[0].Failed })
			r.wantExit(exit.Unknown)
			r.awaitStderr("counts as interrupted")
			if runs := records[0].State.Runs; len(records) != 1 || len(runs) != 1 || runs[0].Outcome != holdfast.RunInterrupted {
				t.Errorf("the records are %+v, with the runs %+v", records, runs)
			}
			e.write("stop", "now")
			e.jobs(url, "--run", "g/job").wantExit(0)
			stopAll(survivor)
		})
	}
}

func TestStoppedReplicaDoesNotStartARequestThatHasFailed(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	url := "sqlite:" + e.storeDir()
	e.write("crontab", "# holdfast: --name job\n@yearly echo ran >>runs")
	replica := e.replica(url)
	e.awaitJob(url)
	time.Sleep(3 * time.Second) // A process that is stopped in a write would block the database.
	replica.signal(syscall.SIGSTOP)
	e.jobs(url, "--run", "g/job").wantExit(exit.Unavailable)
	replica.signal(syscall.SIGCONT)
	time.Sleep(5 * time.Second)
	e.jobs(url, "--run", "g/job").wantExit(0)
	if stopAll(replica); e.read("runs") != "ran\n" {
		t.Errorf("the runs are %q", e.read("runs"))
	}
}

func TestRequestNeedsOnlyTheManualsRedisACL(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	page, err := os.ReadFile("../../docs/stores/redis.md")
	servertest.Check(t, err)
	command := regexp.MustCompile("(?s)<!-- acl: hash -->\n```sh\nredis-cli (.*?)```").FindSubmatch(page)[1]
	var words []any
	for _, word := range slices.DeleteFunc(strings.Fields(string(command)), func(w string) bool { return w == `\` }) {
		words = append(words, strings.Trim(word, "'"))
	}
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Do(words...)
	url := fmt.Sprintf("redis://app:PASSWORD@%s?prefix=app:", s.Addr())
	e.write("crontab", "# holdfast: --name job\n@yearly true")
	replica := e.replica(url)
	e.awaitJob(url)
	e.jobs(url, "--run", "g/job").wantExit(0)
	if stopAll(replica); strings.Contains(replica.err.String(), "jobs still run") {
		t.Error(replica.err)
	}
}

func TestRequestNeedsOnlyTheManualsNamesInANarrowPolicy(t *testing.T) {
	const names = "--lock g/job --lock holdfast:job:g/job --lock holdfast:group:g --lock holdfast:run:g/job --lock holdfast:inbox:g"
	for name, grant := range map[string]func(*testing.T, string, func(string) string) account{"kubernetes": serviceAccount, "minio": minIOAccount} {
		t.Run(name, func(t *testing.T) {
			a := grant(t, names, strings.Clone)
			a.write("crontab", "# holdfast: --name job\n@yearly true")
			a.start("cron g crontab")
			testutil.Eventually(t, "the job is on record", func() bool { return a.start("jobs g/job").awaitExit() == 0 })
			a.run(0, "jobs --run g/job")
		})
	}
}

// The run goes on for longer than a request lasts without a sign of life. A service manager then stops
// the processes that the daemon has left.
func TestRequestedRunIsRunningUntilItEndsAfterItsDaemonIsKilled(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	e, url := newTestEnv(t), redistest.Start(t, redistest.Spec{}).URL()
	e.write("job", `trap "exit 0" TERM; echo up >up; while :; do sleep 0.1; done`)
	e.write("crontab", "# holdfast: --name job\n@yearly echo $PPID >watchdog; exec sh job")
	replica := e.replica(url)
	e.awaitJob(url)
	r := e.jobs(url, "--run", "g/job")
	e.awaitFile("up")
	replica.signal(syscall.SIGKILL)
	time.Sleep(jobrequest.MaxSilence + 2*jobrequest.BeatInterval)
	running := e.jobs(url, "--state", "running")
	if running.wantExit(0); !strings.Contains(running.out.String(), "g/job") {
		t.Errorf("the running jobs are %q", running.out)
	}
	servertest.Check(t, syscall.Kill(parent(e.awaitPID("watchdog")), syscall.SIGTERM))
	r.awaitExit()
	r.awaitStderr("exit code 0 after SIGTERM")
	records := awaitRecords(t, url, "the job has failed", time.Minute, func(r []admin.Record) bool { return r[0].Failed })
	if runs := records[0].State.Runs; len(runs) != 1 || runs[0].Outcome != holdfast.RunInterrupted || runs[0].Took < jobrequest.MaxSilence {
		t.Errorf("the runs are %+v", runs)
	}
}
