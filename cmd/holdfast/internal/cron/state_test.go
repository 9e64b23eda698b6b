package cron

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

const jobA = "# holdfast: --name a\n"

// inStep is like inFleet, but all clocks agree, as the times in a job's state need.
func inStep(t *testing.T, test func(*fleet)) {
	inFleet(t, noon, func(f *fleet) {
		f.step(24 * time.Hour)
		test(f)
	})
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) wantFailed(want bool) admin.Record {
	f.Helper()
	_, r := f.job()
	if r.Kind == "" || r.Failed != want {
		f.Errorf("at %v, Failed is not %v in %+v", f.Now().UTC(), want, r)
	}
	return r
}

func TestDailyJobOutlastsOutage(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "1 12 * * * ./ok 5m")
		f.after(2*time.Minute, "12:01Z")
		r.net.Partition(driver.ErrUnavailable)
		time.Sleep(2 * time.Minute)
		r.net.Heal()
		f.after(5*time.Minute, "")
		f.wantFailed(false)
	})
}

func TestRestartAcrossTheFirstTickCatchesUpOrReports(t *testing.T) {
	for down, want := range map[time.Duration][]string{2 * time.Minute: {"12:01Z"}, time.Hour: {"", "missed 12:01"}} {
		inStep(t, func(f *fleet) {
			f.start(jobA + "1 12 * * * ./ok").stop()
			time.Sleep(down)
			if _, r := f.job(); r.Kind == "" || r.Overdue != (down == time.Hour) {
				f.Errorf("after %v, the record is %+v", down, r)
			}
			f.start(jobA + "1 12 * * * ./ok")
			f.after(time.Minute, want[0], want[1:]...)
		})
	}
}

func TestPauseHoldsOnAllReplicasAndIsNeverMadeUp(t *testing.T) {
	const text = jobA + "* * * * * ./ok 40s"
	inStep(t, func(f *fleet) {
		first, second := f.start(text), f.start(text)
		f.after(time.Minute, "12:01Z")
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		f.after(2*time.Minute, "", "paused 12:02", "paused 12:03")
		first.stop()
		second.stop()
		time.Sleep(2 * time.Minute)
		f.must(job.Resume(f.Context(), holdfast.Tick{}))
		f.start(text)
		f.after(time.Minute, "12:06Z")
		f.wantAlerts()
	})
}

func TestJobRunsWithoutAccessToItsState(t *testing.T) {
	for fault, log := range map[error][]string{
		driver.ErrRefused:     {"warning 00:00 jobs still run", "exhausted 12:01", "warning 00:00 jobs still run", "exhausted 12:02"},
		driver.ErrUnavailable: {"exhausted 12:01", "exhausted 12:02"},
	} {
		inStep(t, func(f *fleet) {
			r := f.start(jobA + "* * * * * ./fail")
			r.net.Plan(func(call drivertest.Call) drivertest.Fault {
				return drivertest.Fault{LoseRequest: strings.HasPrefix(call.Name, record.JobPrefix), Err: fault}
			})
			synctest.Sleep(140 * time.Second)
			if got := strings.Join(f.log, "\n"); strings.Count(got, "jobs still run") != len(log)-2 || len(f.runs) != 2 {
				f.Errorf("with %v, the ticks %q ran with the log %q", fault, f.runs, f.log)
			}
			f.wantAlerts("12:01 failed its output", "12:02 failed its output")
		})
	}
}

func TestOneReplicaReportsTheFinalFailureWithItsOutput(t *testing.T) {
	const text = "# holdfast: --name a --attempts 2\n1 12 * * * ./fail 1s"
	inStep(t, func(f *fleet) {
		r := f.start(text)
		f.start(text)
		f.start(text)
		f.after(2*time.Minute, "12:01Z 12:01Z", "exhausted 12:01")
		r.stop()
		f.start(text)
		f.after(time.Minute, "", "exhausted 12:01")
		f.wantAlerts("12:01 failed its output")
		f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 12 * * * ./ok 1s")[0])
		if got := f.wantFailed(false); got.LastFailure.Output != "its output" || got.LastRun.Attempt != 2 {
			f.Errorf("the record is %+v", got)
		}
	})
}

func TestManualRunDelaysATickAndDoesNotUseItUp(t *testing.T) {
	const text = jobA + "1 12 * * * ./ok 1m"
	inStep(t, func(f *fleet) {
		f.start(text)
		f.newReplica().RunNow(f.Context(), f.parse(text)[0])
		f.after(3*time.Minute, "12:01Z 12:01Z", "waiting 12:01")
		if gap := f.starts[1].Sub(f.starts[0]); gap < time.Minute {
			f.Errorf("the tick started %v after the manual run", gap)
		}
	})
}

func TestJobThatNoReplicaCanStartIsReportedAndStillRuns(t *testing.T) {
	const text = jobA + "1,30 12 * * * ./ok 1s"
	inStep(t, func(f *fleet) {
		first, second := f.start(text), f.start(text)
		first.broken.Store(true)
		second.broken.Store(true)
		f.after(time.Minute, "", "waiting 12:01", "unstarted 12:01 no replica has started it: no such program")
		f.wantAlerts("12:01 unstarted")
		f.wantFailed(true)
		second.broken.Store(false)
		f.after(2*time.Minute, "12:01Z")
		f.wantFailed(false)
		f.after(time.Hour, "12:30Z")
		f.wantAlerts()
	})
}

func TestCrashAndMissedTickAreReportedByAnotherReplica(t *testing.T) {
	const text = jobA + "*/10 * * * * ./ok 15m"
	inStep(t, func(f *fleet) {
		first := f.start(text)
		f.after(10*time.Minute, "12:10Z")
		f.start(text)
		f.start(text)
		time.Sleep(10 * time.Minute)
		f.wantAlerts()
		first.net.Partition(driver.ErrUnavailable)
		synctest.Sleep(20 * time.Minute)
		f.mu.Lock()
		defer f.mu.Unlock()
		if alerts := strings.Join(f.alerts, ","); !strings.Contains(alerts, "12:10 ") || strings.Count(alerts, "12:30 missed") != 1 {
			f.Errorf("the alerts are %s; want the crash, and the missed tick from one of the replicas that reach the store", alerts)
		}
	})
}

func TestOldNewsOfAPauseHidesNoMissedTick(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "* * * * * ./ok")
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		f.after(time.Minute, "", "paused 12:01")
		f.must(job.Resume(f.Context(), holdfast.Tick{}))
		r.net.Partition(driver.ErrUnavailable)
		f.after(110*time.Second, "", "store_down", "waiting 12:02", "missed 12:02", "waiting 12:03")
		f.wantAlerts("12:02 missed")
	})
}

func TestMissedTicksOfANewScheduleAreNotHiddenByTheOldOne(t *testing.T) {
	const hourly = jobA + "@hourly ./ok"
	inStep(t, func(f *fleet) {
		r := f.start(daily)
		f.after(time.Minute, "12:01Z")
		f.reload(r, hourly)
		r.stop()
		time.Sleep(3 * time.Hour)
		f.start(hourly)
		f.after(time.Minute, "15:00Z", "missed 13:00 missed, with all ticks up to 2027-06-02T14:00:00Z")
	})
}

func TestHookIsToldOfEachTickThatRestartsMiss(t *testing.T) {
	const text = "# holdfast: --name a --catch-up 0\n1 * * * * ./ok"
	inStep(t, func(f *fleet) {
		f.start(text).stop()
		for _, down := range []time.Duration{10 * time.Minute, time.Hour} {
			time.Sleep(down)
			first, second := f.start(text), f.start(text)
			time.Sleep(time.Minute)
			first.stop()
			second.stop()
			f.wantAlerts("12:01 missed")
		}
		if details := f.lastAlert().Details; !strings.HasSuffix(details, "all ticks up to 2027-06-02T13:01:00Z") {
			f.Errorf("the details are %q", details)
		}
	})
}
