//go:build soak

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func (e *testEnv) replica(url string, flags ...string) *process {
	r := e.cron(append(flags, "--json")...)
	r.Env = append(r.Env, "HOLDFAST_STORE="+url)
	r.start().awaitStderr(`"loaded"`)
	return r
}

func stopAll(replicas ...*process) {
	for _, r := range replicas {
		r.signal(syscall.SIGTERM)
	}
	for _, r := range replicas {
		r.wantExit(0)
	}
}

// killMachine kills a replica and its runs. Their watchdogs then kill the jobs.
func killMachine(r *process) {
	r.signal(syscall.SIGSTOP)
	for _, pid := range childrenOf(r.Process.Pid) {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	r.signal(syscall.SIGKILL)
}

// soon returns a daily schedule whose tick is a few seconds away.
func soon() string { return time.Now().Add(5 * time.Second).Format("5 4 15 * * * * ") }

func TestDaemonFinishesKilledRun(t *testing.T) {
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			t.Parallel()
			e := newTestEnv(t)
			e.write("crontab", "# holdfast: --attempts 2 --ttl 10s\n"+soon()+"echo ran >>runs; hold up stop")
			first := e.replica(url)
			e.awaitFile("up")
			second := e.replica(url)
			killMachine(first)
			second.awaitStderr("attempt 2 started")
			e.write("stop", "now")
			second.awaitStderr("attempt 2 succeeded")
			if stopAll(second); e.read("runs") != "ran\nran\n" {
				t.Errorf("the runs are %q", e.read("runs"))
			}
		})
	}
}

// One fleet runs at a time, because three would need more than two cores.
// The daemon's other parallel tests are almost idle.
func TestDaemonFleet(t *testing.T) {
	t.Parallel()
	names := slices.DeleteFunc([]string{"redis", "postgres", "kubernetes"}, func(name string) bool { return !stores.Selected(name) })
	for _, name := range sample.Pick(t.Name(), 1, names) {
		t.Run(name, func(t *testing.T) { testFleet(t, stores.Named(name).Start(t)) })
	}
}

const fleetJobs, fleetGap = 20, 5

// testFleet runs three replicas for five minutes with the default TTL.
func testFleet(t *testing.T, servers stores.Deployment) {
	const ttl = 30 * time.Second
	e, crontab := newTestEnv(t), "CRON_TZ=UTC\n"
	for i := range fleetJobs {
		crontab += fmt.Sprintf("# holdfast: --name %d --attempts %d\n%d/%d * * * * * * echo $HOLDFAST_NAME $HOLDFAST_TICK $V >>runs; sleep 1\n", i, 1+i%2, i%fleetGap, fleetGap)
	}
	e.write("crontab", crontab)
	url, links := servers.Link(t)
	live := []*process{e.replica(url), e.replica(url), e.replica(url)}
	all, begin := append([]*process(nil), live...), time.Now()
	at := func(second int) time.Time {
		time.Sleep(time.Until(begin.Add(time.Duration(second) * time.Second)))
		return time.Now()
	}
	replace := func(i int) {
		live[i] = e.replica(url)
		all = append(all, live[i])
	}
	for i := range live {
		at(20 + 10*i)
		stopAll(live[i])
		replace(i)
	}
	at(70)
	testutil.Eventually(t, "the replica runs jobs", func() bool { return len(childrenOf(live[0].Process.Pid)) > 1 })
	killed := time.Now()
	killMachine(live[0])
	replace(0)
	at(130)
	e.write("crontab", "V=reloaded\n"+crontab)
	for _, r := range live {
		r.signal(syscall.SIGHUP)
	}
	down := at(170)
	links[0].Refuse()
	links[0].Reset()
	up := at(210)
	links[0].Accept()
	end := at(300)
	at(300 + fleetGap)
	stopAll(live...)

	runs, reported, counts := e.read("runs"), reportedTicks(all), map[int]int{}
	for tick := begin.UTC().Truncate(time.Second).Add(time.Second); tick.Before(end); tick = tick.Add(time.Second) {
		between := func(from, to time.Time) bool { return tick.After(from.Add(-fleetGap*time.Second)) && tick.Before(to) }
		for i := tick.Second() % fleetGap; i < fleetJobs; i += fleetGap {
			key := fmt.Sprintf("g/%d %s", i, tick.Format(time.RFC3339))
			n := strings.Count(runs, key)
			switch counts[n]++; {
			case n == 1, n == 2 && i%2 == 1 && between(killed, killed):
			case n == 0 && reported[key] && (between(killed, killed.Add(ttl)) || between(down, up.Add(ttl))):
			default:
				t.Errorf("%s, %v after the start, ran %d times; reported is %v", key, tick.Sub(begin), n, reported[key])
			}
		}
	}
	if t.Logf("ticks by their number of runs: %v", counts); !strings.HasSuffix(runs, "reloaded\n") {
		t.Error("the reload had no effect")
	}
}

// reportedTicks returns the names and ticks that a replica has logged as not done.
func reportedTicks(replicas []*process) map[string]bool {
	reported := map[string]bool{}
	for _, r := range replicas {
		for line := range strings.Lines(r.err.String()) {
			var e output.Event
			if json.Unmarshal([]byte(line), &e) != nil || e.Event != "missed" && e.Event != "exhausted" {
				continue
			}
			for tick := e.Tick; !tick.After(cmp.Or(e.LastTick, e.Tick)); tick = tick.Add(fleetGap * time.Second) {
				reported[e.Name+" "+tick.Format(time.RFC3339)] = true
			}
		}
	}
	return reported
}

func TestDaemonRunsMoreJobsThanThereAreConnections(t *testing.T) {
	stores.SkipUnlessSelected(t, "postgres")
	const jobs = 100
	for _, flags := range [][]string{nil, {"--max-jobs", "10"}} {
		url := pgtest.Start(t, pgtest.Options{Settings: []string{"max_connections=20"}}).DatabaseURL(t)
		e, times, crontab := newTestEnv(t), soon(), ""
		for i := range jobs {
			crontab += fmt.Sprintf("%s sleep 1; echo %d >>runs\n", times, i)
		}
		e.write("crontab", crontab)
		r := e.replica(url, flags...)
		e.awaitFile("runs")
		begin := time.Now()
		for done := 10; done <= jobs; done += 10 {
			testutil.Eventually(t, "more jobs succeed", func() bool { return strings.Count(r.err.String(), `"succeeded"`) >= done })
		}
		t.Logf("with the flags %q, the rest ended %v after the first", flags, time.Since(begin))
		if stopAll(r); len(e.timestamps("runs")) != jobs {
			t.Errorf("%d jobs ran", len(e.timestamps("runs")))
		}
	}
}

func TestDaemonAsPID1(t *testing.T) {
	e := newTestEnv(t)
	e.write("crontab", soon()+"hold up stop")
	r := e.command("unshare", append(asRoot(), "--kill-child", "--pid", "--mount-proc", "holdfast", "cron", "g", "crontab")...).start()
	e.awaitFile("up")
	pid1 := childOf(t, r.Process.Pid)
	servertest.Check(t, syscall.Kill(childOf(t, childOf(t, pid1)), syscall.SIGKILL)) // The run leaves its watchdog behind.
	r.awaitStderr("attempt 1 was interrupted")
	testutil.Eventually(t, "the orphans are reaped", func() bool { return len(childrenOf(pid1)) == 1 })
	servertest.Check(t, syscall.Kill(pid1, syscall.SIGTERM))
	r.wantExit(0)
}
