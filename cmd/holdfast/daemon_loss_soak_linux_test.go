//go:build soak

package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Every tenth job is paused. The others have a tick every 30 seconds, so one is always near a loss.
func TestDaemonsKeepPausesAndTicksThroughCrashesAndFlushes(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	const jobs, losses = 100, 10
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{Defaults: true})
	crontab := ""
	for i := range jobs {
		times := fmt.Sprintf("%d/30", i%30)
		if i%10 == 0 {
			times = "*"
		}
		crontab += fmt.Sprintf("# holdfast: --name %d\n%s * * * * * * echo %d $HOLDFAST_TICK >>runs\n", i, times, i)
	}
	e.write("crontab", crontab)
	s.Do("SAVE")
	c, err := holdfast.Open(t.Context(), s.URL(), nil)
	servertest.Check(t, err)
	defer c.Close(t.Context())
	for i := 0; i < jobs; i += 10 {
		servertest.Check(t, admin.Of(c).Job(fmt.Sprint("g/", i)).Pause(t.Context()))
	}
	replicas := []*process{e.replica(s.URL()), e.replica(s.URL()), e.replica(s.URL())}
	all := append([]*process(nil), replicas...)
	for round := range losses {
		time.Sleep(8 * time.Second)
		if round%2 == 0 {
			s.Restart()
		} else {
			s.Do("FLUSHDB")
		}
		time.Sleep(rand.N(2 * time.Second))
		i := round % len(replicas)
		old, killed := replicas[i], round%4 >= 2
		if !killed {
			stopAll(old)
		}
		replicas[i] = e.replica(s.URL())
		all = append(all, replicas[i])
		time.Sleep(3 * time.Second)
		if killed { // What only this replica knows is lost if it dies before its next poll.
			old.signal(syscall.SIGKILL)
		}
		time.Sleep(3 * time.Second)
		if round%4 == 1 { // The next crash returns to this state.
			s.Do("SAVE")
		}
	}
	time.Sleep(10 * time.Second)
	stopAll(replicas...)

	ran := map[string]bool{}
	for line := range strings.Lines(e.read("runs")) {
		job, _, _ := strings.Cut(line, " ")
		if paused := strings.HasSuffix(job, "0"); paused || ran[line] {
			t.Errorf("this job and tick must not have run: %s", line)
			logEventsOf(t, "g/"+job, all)
		}
		ran[line] = true
	}
	if len(ran) < 3*jobs {
		t.Errorf("only %d ticks have run", len(ran))
	}
	t.Logf("%d ticks have run", len(ran))
}

func logEventsOf(t *testing.T, job string, replicas []*process) {
	for i, r := range replicas {
		for line := range strings.Lines(r.err.String()) {
			var e output.Event
			if json.Unmarshal([]byte(line), &e) == nil && (e.Name == job || e.Name == "") && e.Event != "paused" {
				t.Log(i, " ", strings.TrimSpace(line))
			}
		}
	}
}

// Only Redis has a command that empties it, so this test replaces the records with blank ones.
func TestDaemonRestoresAPauseAndATickOnEveryStore(t *testing.T) {
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			t.Parallel()
			e := newTestEnv(t)
			e.write("crontab", "# holdfast: --name job\n"+soon()+"echo ran >>runs")
			knowing := e.replica(url)
			c, err := holdfast.Open(t.Context(), url, nil)
			servertest.Check(t, err)
			defer c.Close(t.Context())
			knowing.awaitStderr(`"finished"`)
			servertest.Check(t, admin.Of(c).Job("g/job").Pause(t.Context()))
			time.Sleep(5 * time.Second) // The replica has read the pause.

			knowing.signal(syscall.SIGSTOP)
			records, err := admin.Of(c).JobRecords("g/job")
			servertest.Check(t, err)
			for _, name := range []string{"g/job", record.JobPrefix + "g/job", record.InboxPrefix + "g"} {
				r, err := records.Get(t.Context(), name, time.Minute)
				servertest.Check(t, err)
				blank := record.Record{Name: name, Kind: r.Kind, Version: r.NextVersion()}
				_, err = records.Put(t.Context(), blank, r.Version, time.Hour, time.Minute)
				servertest.Check(t, err)
			}
			awaitRecords(t, url, "the job is lost", time.Minute, func(r []admin.Record) bool { return len(r) == 0 })
			knowing.signal(syscall.SIGCONT)
			testutil.Eventually(t, "the job is restored", func() bool {
				r, _ := admin.Of(c).Record(t.Context(), "g/job")
				return r.State.Paused() && r.LastRun.Outcome == holdfast.RunSucceeded
			})
			stopAll(knowing)
			e.awaitRuns("ran\n")
		})
	}
}
