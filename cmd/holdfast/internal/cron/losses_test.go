package cron

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const (
	lossWarning = "warning 00:00 the store has lost data"
	everyMinute = jobA + "* * * * * ./ok"
	everySecond = jobA + "* * * * * * * ./ok"
)

// snapshot returns a function that takes the store back to its present records, as a crash does.
func (f *fleet) snapshot() (crash func()) {
	values := f.server.Store().(driver.ValueStore)
	saved, err := values.Values(f.Context())
	f.must(err)
	taken := time.Now()
	return func() {
		f.server.Forget()
		for _, v := range saved {
			if strings.HasPrefix(v.Name, record.RequestPrefix) && time.Since(taken) > jobrequest.TakeLimit {
				continue // Put cannot restore its age.
			}
			_, err := values.Put(f.Context(), driver.Put{Name: v.Name, Version: v.Version, Data: v.Data})
			f.must(err)
		}
	}
}

// withEachLoss runs a test with a flush and with a crash. The snapshot is taken when it calls prepare.
func withEachLoss(t *testing.T, test func(f *fleet, prepare func() (lose func()))) {
	t.Run("flush", func(t *testing.T) {
		inStep(t, func(f *fleet) { test(f, func() func() { return f.server.Forget }) })
	})
	t.Run("crash", func(t *testing.T) {
		inStep(t, func(f *fleet) { test(f, f.snapshot) })
	})
}

func (f *fleet) reset(name string) {
	f.must(f.newRequester().client.Once(name, time.Hour, nil).Reset(f.Context()))
}

func (f *fleet) wantPaused(want bool) {
	f.Helper()
	if _, r := f.job(); r.State.Paused() != want {
		f.Errorf("at %v, paused is not %v in %+v", f.Now().UTC(), want, r.State)
	}
}

func TestPauseSurvivesALossJustBeforeATick(t *testing.T) {
	withEachLoss(t, func(f *fleet, prepare func() func()) {
		f.start(everyMinute)
		f.start(everyMinute)
		f.after(85*time.Second, "12:01Z")
		lose := prepare()
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		time.Sleep(5*time.Second - time.Millisecond)
		lose()
		f.wantRunCount(0)
		f.wantPaused(true)
		f.wantAlerts()
	})
}

func TestPauseSurvivesALossForAReplicaThatStartsAtOnce(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(everySecond)
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		time.Sleep(time.Minute)
		f.forget()
		for range 8 { // at each moment between two polls
			time.Sleep(10250 * time.Millisecond)
			f.server.Forget()
			f.start(everySecond)
		}
		f.wantRunCount(0)
	})
}

func TestFinishedTickSurvivesALossAndARestart(t *testing.T) {
	for name, replace := range map[string]func(f *fleet, knowing, other *replica){
		"another replica is killed": func(f *fleet, _, other *replica) { f.kill(other) },
		"all replicas stop":         func(f *fleet, knowing, other *replica) { f.kill(other); knowing.stop() },
		"all replicas are killed later": func(f *fleet, knowing, other *replica) {
			time.Sleep(record.BeatInterval + time.Second)
			f.kill(knowing)
			f.kill(other)
		},
	} {
		for _, line := range []string{jobA + "1 * * * * ./ok", jobA + "1 * * * * ./fail", "# holdfast: --name a --overlap\n1 * * * * ./ok"} {
			t.Run(name, func(t *testing.T) {
				withEachLoss(t, func(f *fleet, prepare func() func()) {
					knowing, other := f.start(line), f.start(line)
					time.Sleep(time.Hour + 25*time.Second)
					lose := prepare()
					time.Sleep(6 * time.Second)
					lose()
					replace(f, knowing, other)
					f.start(line)
					f.wantRunCount(2)
					if _, r := f.job(); r.LastRun.Tick.Format("15:04") != "13:01" || r.Overdue {
						f.Errorf("with %q, the record is %+v", line, r)
					}
				})
			})
		}
	}
}

// Another replica may look at the tick 3 seconds late, and run it when Redis's pause ends.
func TestTickThatIsLostRightAfterItsRunIsBackWithinASecond(t *testing.T) {
	for delay := 300 * time.Millisecond; delay < maxSpread; delay += 450 * time.Millisecond {
		withEachLoss(t, func(f *fleet, prepare func() func()) {
			f.start(everyMinute)
			time.Sleep(89 * time.Second)
			lose := prepare()
			time.Sleep(time.Second + delay)
			lose()
			time.Sleep(time.Second)
			if _, r := f.job(); r.LastRun.Tick.Format("15:04") != "12:02" {
				f.Errorf("a second after a loss at %v, the last run is %+v", delay, r.LastRun)
			}
		})
	}
}

func TestStoppingReplicaRestoresATickThatItsLatestRunHides(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(daily + "\n# holdfast: --name b\n2 12 * * * ./ok")
		f.after(2*time.Minute+5*time.Second, "12:01Z 12:02Z")
		f.server.ForgetValue("g/a")
		f.server.ForgetValue(record.InboxPrefix + "g")
		r.stop()
		if _, got := f.job(); got.LastRun.Outcome != holdfast.RunSucceeded {
			f.Errorf("the record is %+v", got)
		}
	})
}

func TestRestoredTickDoesNotHideTheOutcomeOfARunningOne(t *testing.T) {
	withEachLoss(t, func(f *fleet, prepare func() func()) {
		const text = jobA + "* * * * * ./ok 1s"
		r := f.start(text)
		lose := prepare()
		f.after(45*time.Second, "12:01Z")
		c, _ := r.Client()
		tick := f.parse(text)[0].Schedule.Tick(f.Now().Add(time.Minute))
		run, err := c.OnceAt("g/a", tick, nil).Start(f.Context())
		f.must(err)
		defer run.Unlock()
		lose()
		time.Sleep(record.BeatInterval)
		f.must(run.Report(holdfast.RunSucceeded, ""))
		if _, got := f.job(); !got.LastRun.Tick.Equal(tick.Time) || len(got.Runs()) != 2 {
			f.Errorf("the record is %+v", got)
		}
	})
}

func TestOperatorOutranksAReplicaThatHasMissedTheChange(t *testing.T) {
	resume := func(f *fleet) { job, _ := f.job(); f.must(job.Resume(f.Context(), holdfast.Tick{})) }
	reset := func(f *fleet) { f.reset("g/a") }
	for name, change := range map[string]func(*fleet){
		"resume":               resume,
		"reset":                reset,
		"resume after a flush": func(f *fleet) { f.server.Forget(); resume(f) },
		"reset after a flush":  func(f *fleet) { f.server.Forget(); reset(f) },
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				r := f.start(daily)
				f.after(time.Minute, "12:01Z")
				job, _ := f.job()
				f.must(job.Pause(f.Context()))
				time.Sleep(time.Minute)
				r.net.Partition(driver.ErrUnavailable)
				change(f)
				time.Sleep(2 * record.IdleTTL)
				r.net.Heal()
				time.Sleep(time.Minute)
				f.wantPaused(false)
				if _, got := f.job(); got.LastRun.Tick.IsZero() != strings.HasPrefix(name, "reset") {
					f.Errorf("the last run is %+v", got.LastRun)
				}
			})
		})
	}
}

func TestEndOfAPauseSurvivesACrash(t *testing.T) {
	for name, end := range map[string]func(*fleet, *admin.Job){
		"resume": func(f *fleet, job *admin.Job) { f.must(job.Resume(f.Context(), holdfast.Tick{})) },
		"reset":  func(f *fleet, _ *admin.Job) { f.reset("g/a") },
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				f.start(everyMinute)
				job, _ := f.job()
				f.must(job.Pause(f.Context()))
				f.after(time.Minute, "", "paused 12:01")
				crash := f.snapshot()
				end(f, job)
				f.after(5*time.Second, "")
				crash()
				f.after(time.Minute, "12:02Z", lossWarning)
			})
		})
	}
}

func TestPausedJobIsSkippedUntilItsPauseIsWrittenBack(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(everyMinute)
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		time.Sleep(time.Minute)
		r.net.Plan(func(call drivertest.Call) drivertest.Fault {
			refused := call.Method == drivertest.Put && strings.HasPrefix(call.Name, record.JobPrefix)
			return drivertest.Fault{LoseRequest: refused, Err: driver.ErrRefused}
		})
		f.server.Forget()
		f.wantRunCount(0)
	})
}

func TestFirstStartLosesNoTickAndRaisesNoAlarm(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(jobA + "31 0 12 * * * * ./ok\n# holdfast: --name b\n* * * * * * * ./ok")
		time.Sleep(10 * time.Second)
		f.wantAlerts()
		if _, r := f.job(); r.LastRun.Outcome != holdfast.RunSucceeded {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestLossDoesNotMakeAJobOweTheTicksOfItsRemoval(t *testing.T) {
	withEachLoss(t, func(f *fleet, prepare func() (lose func())) {
		const hourly = jobA + "1 * * * * ./ok\n"
		r := f.start(hourly + otherJob)
		synctest.Sleep(2 * time.Minute)
		lose := prepare()
		f.reload(r, otherJob)
		synctest.Sleep(90 * time.Minute)
		f.reload(r, hourly+otherJob)
		synctest.Sleep(time.Minute)
		lose()
		synctest.Sleep(time.Minute)
		if _, got := f.job(); got.Overdue || got.LastRun.Outcome != holdfast.RunSucceeded {
			f.Errorf("Overdue is %v since %v, and the last run is %+v", got.Overdue, got.Due, got.LastRun)
		}
	})
}

// A store such as ZooKeeper starts its tokens again after a loss, so later runs have lower ones.
func TestRunAfterALossOutranksTheOneThatWasWrittenBack(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(everyMinute)
		synctest.Sleep(10 * time.Minute)
		f.server.Forget()
		synctest.Sleep(10 * time.Second)
		_, restored := f.job()
		f.newReplica().RunNow(f.Context(), f.parse(jobA + "* * * * * ./fail")[0])
		if _, r := f.job(); !r.Failed || r.LastFailure.Token >= restored.LastRun.Token {
			f.Errorf("after a manual run that failed, Failed is %v, with the tokens %d and %d", r.Failed, restored.LastRun.Token, r.LastFailure.Token)
		}

		synctest.Sleep(time.Minute)
		f.newReplica().RunNow(f.Context(), f.parse(jobA + "* * * * * ./fail")[0])
		if _, r := f.job(); !r.Failed {
			f.Error("after a further tick, a manual run that failed does not count")
		}
	})
}

func TestRestoredRequestDoesNotRunAgain(t *testing.T) {
	inStep(t, func(f *fleet) {
		r, q := f.start(rareJob+"./ok"), f.newRequester()
		request := q.ask()
		crash := f.snapshot()
		q.wantEnd(request, jobrequest.Succeeded)
		f.kill(r)
		crash()
		f.start(rareJob + "./ok")
		f.wantRunCount(1)
	})
}

func TestReplicaThatStartsAfterARequestTakesItFromAWaitingRequester(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.kill(f.start(rareJob + "./ok"))
		q := f.newRequester()
		request := q.ask()
		time.AfterFunc(6*time.Second, func() { f.start(rareJob + "./ok") })
		q.wantEnd(request, jobrequest.Succeeded)
		f.wantRunCount(1)
	})
}

// The seed selects the losses and the restarts. Every second job is paused.
func TestDaemonsKeepPausesAndTicksThroughLossesAndRestarts(t *testing.T) {
	const jobs = 8
	var text string
	for i := range jobs {
		text += fmt.Sprintf("# holdfast: --name %d\n%d/%d * * * * * * ./ok\n", i, i, 10*(1+i/2))
	}
	for seed := range testutil.Rounds(t, 4, 300) {
		inStep(t, func(f *fleet) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			sleep := func(limit time.Duration) {
				synctest.Sleep(time.Duration(random.Int64N(int64(limit))))
			}
			replicas := []*replica{f.start(text), f.start(text), f.start(text)}
			crash, operator := f.snapshot(), f.newRequester().client
			for i := 0; i < jobs; i += 2 {
				f.must(admin.Of(operator).Job(fmt.Sprint("g/", i)).Pause(context.Background()))
			}
			for range 10 {
				time.Sleep(10 * time.Second)
				sleep(time.Minute)
				// A replica that looks at a tick just after its run was lost finds no trace of it. Redis and
				// the SQL stores pause for that, but this one does not, so the loss comes between two ticks.
				synctest.Sleep(time.Until(time.Now().Truncate(time.Second).Add(1500 * time.Millisecond)))
				[]func(){crash, f.server.Forget}[random.IntN(2)]()
				sleep(4 * time.Second)
				i := random.IntN(len(replicas))
				if old := replicas[i]; random.IntN(2) == 0 {
					old.stop()
				} else { // What only this replica knows is lost if it dies before its next poll.
					time.AfterFunc(3*time.Second, func() { f.kill(old) })
				}
				replicas[i] = f.start(text)
			}
			time.Sleep(time.Minute)
			f.history.mu.Lock()
			defer f.history.mu.Unlock()
			ran := map[string]bool{}
			for _, run := range f.history.runs {
				id := run.Job.Name + " " + run.Tick.Time.String()
				if paused := run.Job.Name[2]%2 == 0; paused || ran[id] {
					f.Errorf("with seed %d, %s has run at %v", seed, id, run.begin)
				}
				ran[id] = true
			}
			if len(ran) < 50 {
				f.Errorf("with seed %d, only %d ticks have run", seed, len(ran))
			}
		})
	}
}
