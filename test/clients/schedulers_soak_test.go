//go:build soak && unix

package clients

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// newSchedulerSite returns a site with Celery, NestJS and the manual's examples for them.
func newSchedulerSite(t *testing.T) *site {
	s, _ := newHostSite(t)
	page, err := os.ReadFile(root + "/docs/guides/schedulers.md")
	servertest.Check(t, err)
	servertest.WriteFile(t, s.dir, "shop.py", fencedBlocks(string(page), "python")...)
	servertest.WriteFile(t, s.dir, "app.mts", fencedBlocks(string(page), "ts")[0], "declare const sendReport: any, pollFeed: any;")
	s.run(`cp "$ROOT"/test/clients/testdata/schedulers/* .
		mkdir node_modules; ln -s "$ROOT/build/hosts/node_modules/@nestjs" "$ROOT/clients/node/node_modules/@types" node_modules
		ln -s "$ROOT/clients/node" node_modules/holdfast`)
	return s
}

func TestSchedulerOfCeleryBeat(t *testing.T) { newSchedulerSite(t).run("python3 check_beat.py") }
func TestDecoratorsForNestJS(t *testing.T)   { newSchedulerSite(t).run("node check_nest.mjs") }

// A firing is one message or run of a job.
type firing struct {
	Task      string
	Tick, PID int
}

// A fleet is several replicas of a scheduler, whose job "poll" has an interval.
type fleet struct {
	*site
	firings func() []firing
	command string // starts a replica, given its number and the skew of its clock
	started int
}

// add starts a replica whose clock differs from the others', and waits until it has logged a text.
func (f *fleet) add(ready string) {
	skew := []float64{0, 0.4, -0.7}[f.started%3]
	log := fmt.Sprint(f.started, ".log")
	f.startHost(log, fmt.Sprintf("env SKEW=%f %s", skew, strings.ReplaceAll(f.command, "NUMBER", fmt.Sprint(f.started))))
	f.started++
	f.awaitLog(log, ready)
}

func (f *fleet) awaitLog(files, text string) {
	testutil.Eventually(f, "a log has "+text, func() bool { return strings.Contains(f.run("cat "+files+" || true"), text) })
}

// ticks returns those of a job in order, and fails if one has come twice.
func (f *fleet) ticks(job string) []int {
	seen := map[int]bool{}
	for _, each := range f.firings() {
		if !strings.HasSuffix(each.Task, job) {
			continue
		}
		if seen[each.Tick] {
			f.Fatalf("tick %d of %s has come twice: %v", each.Tick, job, f.firings())
		}
		seen[each.Tick] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// awaitPolls waits for more firings, and returns the last.
func (f *fleet) awaitPolls(n int) firing {
	want := len(f.ticks("poll")) + n
	testutil.Eventually(f, "the ticks go on", func() bool { return len(f.ticks("poll")) >= want })
	polls := slices.DeleteFunc(f.firings(), func(each firing) bool { return !strings.HasSuffix(each.Task, "poll") })
	return polls[len(polls)-1]
}

// signalDuringTick has the replica that takes the next tick send itself a signal, and waits for its exit.
func (f *fleet) signalDuringTick(signal string) (tick int) {
	servertest.WriteFile(f, f.dir, signal)
	f.awaitLog(signal+".victim 2>/dev/null", "\n")
	var pid int
	_, err := fmt.Sscan(f.run("cat "+signal+".victim"), &tick, &pid)
	servertest.Check(f, err)
	f.awaitPidsEnd(pid)
	return tick
}

// suffer pauses, kills and stops the replica that is ahead, with three running each time.
func (f *fleet) suffer(ready string) {
	for range 3 {
		f.add(ready)
	}
	resume := f.stopPids(f.awaitIdle())
	f.awaitPolls(2)
	resume()
	servertest.Check(f, syscall.Kill(f.awaitIdle(), syscall.SIGKILL))
	f.awaitPolls(2)
	f.add(ready)
	f.signalDuringTick("SIGTERM")
	f.add(ready)
	f.awaitPolls(2)
}

// awaitIdle returns the replica that had the last tick, once it has finished that and any other.
func (f *fleet) awaitIdle() (pid int) {
	pid = f.awaitPolls(2).PID
	time.Sleep(400 * time.Millisecond)
	return pid
}

// checkGaps fails if a tick of a job is missing, other than the exempt ones.
func (f *fleet) checkGaps(job string, every int, exempt ...int) {
	ticks := f.ticks(job)
	f.Logf("%d ticks of %s", len(ticks), job)
	for tick := ticks[0]; tick < ticks[len(ticks)-1]; tick += every {
		if slices.Contains(ticks, tick) == slices.Contains(exempt, tick) {
			f.Errorf("tick %d of %s is wrong: got %v, and want all but %v", tick, job, ticks, exempt)
		}
	}
}

// newBeats returns a fleet of the manual's app, whose messages stay in the broker.
func newBeats(s *site, broker *redistest.Server) *fleet {
	s.env = append(s.env, "BROKER="+broker.URL())
	return &fleet{site: s, command: "celery -A beats beat -l info -s schedule-NUMBER", firings: func() (list []firing) {
		for _, text := range slices.Backward(broker.Do("LRANGE", "celery", 0, -1).([]any)) {
			var message struct{ Headers firing }
			servertest.Check(s, json.Unmarshal([]byte(text.(string)), &message))
			list = append(list, message.Headers)
		}
		return list
	}}
}

const beatReady = "beat: Starting"

func TestThreeCeleryBeatsSendEachTickOnce(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"redis", "postgres"} {
		t.Run(store, func(t *testing.T) {
			s := newSchedulerSite(t)
			s.env = append(s.env, "HOLDFAST_STORE="+stores.Named(store).URL(t))
			f := newBeats(s, redistest.Start(t, redistest.Spec{}))
			f.suffer(beatReady)
			lost := f.signalDuringTick("SIGKILL")
			f.awaitLog("*.log", "may not have been sent")
			f.awaitPolls(3)
			f.checkGaps("poll", 2, lost)
			testutil.Eventually(t, "the report is sent", func() bool { return len(f.ticks("report")) > 0 })
			f.checkGaps("report", 60)
			if out := s.run("holdfast jobs"); !strings.Contains(out, "beat:shop:report") {
				t.Errorf("the report is not listed:\n%s", out)
			}
		})
	}
}

func TestCeleryBeatsSendATickThatAnOutageHasDelayed(t *testing.T) {
	t.Parallel()
	for _, victim := range []string{"store", "broker"} {
		t.Run(victim, func(t *testing.T) {
			s := newSchedulerSite(t)
			durable := redistest.Spec{AOF: true}
			servers := map[string]*redistest.Server{"store": redistest.Start(t, durable), "broker": redistest.Start(t, durable)}
			s.env = append(s.env, "HOLDFAST_STORE="+servers["store"].UnpausedURL())
			f := newBeats(s, servers["broker"])
			for range 3 {
				f.add(beatReady)
			}
			f.awaitIdle()
			reports := len(f.ticks("report"))
			servers[victim].Stop()
			servertest.WriteFile(t, s.dir, "a minute later")
			f.awaitLog("*.log", "of report until the next")
			servers[victim].Restart()
			f.awaitPolls(3)
			if ticks := f.ticks("report"); len(ticks) == reports {
				t.Errorf("got the reports %v, want one more", ticks)
			}
		})
	}
}

func TestCeleryBeatsSendToTheSecondBrokerWhileTheFirstIsDown(t *testing.T) {
	s := newSchedulerSite(t)
	first, second := redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})
	f := newBeats(s, second)
	s.env = append(s.env, "BROKER="+first.URL()+";"+second.URL())
	for range 2 {
		f.add(beatReady)
	}
	testutil.Eventually(t, "the first broker has a task", func() bool { return first.Do("LLEN", "celery") != int64(0) })
	first.Stop()
	f.awaitPolls(4)
	f.checkGaps("poll", 2)
}

func TestSentryHearsOfEachTickOfCeleryBeatsOnce(t *testing.T) {
	s := newSchedulerSite(t)
	f := newBeats(s, redistest.Start(t, redistest.Spec{}))
	f.command = "celery -A monitored beat -l info -s schedule-NUMBER"
	for range 2 {
		f.add(beatReady)
	}
	f.awaitPolls(1)
	servertest.WriteFile(t, s.dir, "a minute later")
	f.awaitPolls(2)

	count := func(status string) int { return strings.Count(s.run("cat check-ins || true"), " "+status) }
	testutil.Eventually(t, "each report has one check-in", func() bool {
		reports := len(f.ticks("report"))
		return reports > 0 && count("in_progress") == reports
	})
	s.startHost("worker.log", "env SKEW=0 celery -A monitored worker --pool solo")
	testutil.Eventually(t, "the worker closes each check-in", func() bool { return count("ok") == count("in_progress") })
}

func TestThreeNestJSProgramsRunEachTickOnce(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"redis", "postgres"} {
		t.Run(store, func(t *testing.T) {
			s := newSchedulerSite(t)
			s.env = append(s.env, "HOLDFAST_STORE="+stores.Named(store).URL(t))
			s.run(`"$ROOT/clients/node/node_modules/.bin/tsc" --strict --skipLibCheck --declaration \
				--experimentalDecorators --emitDecoratorMetadata --module nodenext app.mts`)
			f := &fleet{site: s, command: "node replica.mjs", firings: func() (list []firing) {
				text, _ := os.ReadFile(s.dir + "/runs")
				for line := range strings.Lines(string(text)) {
					var each firing
					_, _ = fmt.Sscan(line, &each.Task, &each.Tick, &each.PID)
					list = append(list, each)
				}
				return list
			}}
			f.suffer("started")
			f.checkGaps("report", 2)
			f.checkGaps("poll", 3)

			lost := f.signalDuringTick("SIGKILL")
			f.awaitLog("*.log", "Jobs.poll was not run here")
			f.awaitPolls(2)
			f.ticks("report") // It fails if one was repeated.
			if slices.Contains(f.ticks("poll"), lost) {
				t.Errorf("the killed run of tick %d was repeated", lost)
			}
		})
	}
}
