package cron

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
)

func (f *fleet) lastAlert() pastAlert {
	f.history.mu.Lock()
	defer f.history.mu.Unlock()
	return f.history.alerts[len(f.history.alerts)-1]
}

func TestHookIsToldOnceOfEachTickBehindAHungRun(t *testing.T) {
	const text = jobA + "1 * * * * ./ok 150m"
	inStep(t, func(f *fleet) {
		f.start(text)
		f.start(text)
		f.after(65*time.Minute, "12:01Z", "waiting 13:01 is waiting: an earlier run was still going")
		f.wantAlerts()
		if _, r := f.job(); r.Overdue || !strings.Contains(r.Waiting.Reason, "an earlier run") {
			f.Errorf("the record is %+v", r)
		}
		f.after(time.Minute, "", "overdue 13:01")
		f.wantAlerts("13:01 overdue")
		if details := f.lastAlert().Details; !strings.Contains(details, "an earlier run") || !strings.HasSuffix(details, "still being tried") {
			f.Errorf("the details are %q", details)
		}
		time.Sleep(time.Hour)
		f.wantAlerts("13:01 missed", "14:01 overdue")
		time.Sleep(30 * time.Minute)
		if _, r := f.job(); r.Overdue || r.Waiting != (record.Wait{}) {
			f.Errorf("once the tick runs, the record is %+v", r)
		}
	})
}

func TestPausedJobAndShortGapAreNotReportedAsOverdue(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "10 12 * * * ./ok\n*/5 * * * * ./ok")
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		time.Sleep(time.Minute)
		r.net.Partition(driver.ErrUnavailable)
		time.Sleep(18 * time.Minute)
		f.wantAlerts("12:05 missed")
	})
}

func TestOutageHasOneReportForAllOverdueJobs(t *testing.T) {
	for _, failure := range []error{driver.ErrUnavailable, nil} {
		inStep(t, func(f *fleet) {
			text := ""
			for i := range 30 {
				text += fmt.Sprintf("1 12 * * * ./ok %ds\n", i)
			}
			f.start(text).net.Partition(failure)
			time.Sleep(6*time.Minute + 30*time.Second)
			f.wantAlerts("12:01 overdue")
			if details := f.lastAlert().Details; !strings.HasSuffix(details, "29 other jobs") {
				f.Errorf("the details are %q", details)
			}
		})
	}
}

func TestOutageHasOneReportOfMissedTicksForEachJob(t *testing.T) {
	for _, flags := range []string{"", "# holdfast: --overlap\n"} {
		inStep(t, func(f *fleet) {
			r := f.start("*/4 * * * * ./ok\n" + flags + "1-59/4 * * * * ./ok")
			for range 2 {
				r.net.Partition(driver.ErrUnavailable)
				time.Sleep(19 * time.Minute)
				r.net.Heal()
				time.Sleep(5 * time.Minute)
			}
			f.wantAlerts("12:01 missed", "12:04 missed", "12:25 missed", "12:28 missed")
		})
	}
}

func TestOutageThatEndsBetweenTwoTicksHidesNoLaterOne(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start("# holdfast: --overlap\n1-59/4 * * * * ./ok")
		for _, want := range []string{"12:01 missed", "12:05 missed"} {
			r.net.Partition(driver.ErrUnavailable)
			time.Sleep(3 * time.Minute)
			f.wantAlerts(want)
			r.net.Heal()
			time.Sleep(time.Minute)
		}
	})
}

func TestFailureInAnOutageIsReportedAtOnceAndNotAgain(t *testing.T) {
	const text = jobA + "1 12 * * * ./fail 1m"
	inStep(t, func(f *fleet) {
		first := f.start(text)
		time.Sleep(80 * time.Second)
		second := f.start(text)
		first.net.Partition(driver.ErrUnavailable)
		second.net.Partition(driver.ErrUnavailable)
		time.Sleep(40 * time.Second)
		f.wantAlerts("12:01 failed its output")
		first.net.Heal()
		second.net.Heal()
		time.Sleep(10 * time.Minute)
		f.wantAlerts()
	})
}

func TestSuccessorTakesOverAWaitingTick(t *testing.T) {
	const text = "1 12 * * * ./ok 1h\n# holdfast: --name a --catch-up 10s\n2 12 * * * ./ok"
	inStep(t, func(f *fleet) {
		f.maxJobs = 1
		first := f.start(text)
		f.after(20*time.Minute, "12:01Z", "waiting 12:02", "overdue 12:02")
		first.cancel()
		f.after(time.Minute, "", "warning 12:02 left to other replicas")
		f.start(text)
		f.after(time.Minute, "12:02Z")
		f.wantAlerts("12:02 overdue")
	})
}

func TestSuccessorReportsAWaitingTickAsMissedOnlyAtTheNextOne(t *testing.T) {
	const text = "# holdfast: --name a --catch-up 0\n*/4 * * * * ./ok 9m"
	inStep(t, func(f *fleet) {
		first := f.start(text)
		f.after(7*time.Minute+31*time.Second, "12:04Z")
		f.start(text) // The wait is not on record yet.
		time.Sleep(time.Minute)
		first.cancel()
		time.Sleep(2 * time.Minute)
		f.wantAlerts()
		time.Sleep(time.Minute + 10*time.Second)
		f.wantAlerts("12:08 missed")
	})
}

func TestManualRunCountsForATickThatWasStillBeingTried(t *testing.T) {
	for name, text := range map[string]string{"unstarted": "\n1 12 * * * ./ok 1s", "failed": " --attempts 20\n1 12 * * * ./fail 1s"} {
		inStep(t, func(f *fleet) {
			r := f.start("# holdfast: --name a" + text)
			r.broken.Store(name == "unstarted")
			time.Sleep(10 * time.Minute)
			if _, before := f.job(); before.Waiting.Tick.IsZero() {
				f.Errorf("%s: the tick is not shown as waiting in %+v", name, before)
			}
			f.forget()
			f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 12 * * * ./ok 1s")[0])
			r.broken.Store(false)
			f.after(time.Hour, "12:01Z")
			if got := f.wantFailed(false); got.LastRun.Details != record.ManualText || got.Overdue || !got.Waiting.Tick.IsZero() {
				f.Errorf("%s: the record is %+v", name, got)
			}
		})
	}
}

func TestFailedManualRunLeavesTheTickToTheDaemon(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "1 12 * * * ./ok 1s")
		r.broken.Store(true)
		f.after(2*time.Minute, "", "waiting", "unstarted")
		f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 12 * * * ./fail 1s")[0])
		r.broken.Store(false)
		f.after(2*time.Minute, "12:01Z 12:01Z")
	})
}

func TestFirstStartInAnOutageRunsNoEarlierTick(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.startsCutOff = true
		text := ""
		for i := range 30 {
			text += fmt.Sprintf("0 12 * * * ./ok %ds\n", i)
		}
		r := f.start(text)
		time.Sleep(14500 * time.Millisecond)
		r.net.Heal()
		f.forget()
		f.after(time.Minute, "", "store_up")
	})
}

func TestLastAttemptThatFailsInAnOutageIsNotLeftToOthers(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "1 12 * * * ./fail 1m")
		f.after(time.Minute, "12:01Z")
		r.net.Partition(driver.ErrUnavailable)
		r.cancel()
		f.after(10*time.Minute, "", "store_down", "exhausted 12:01 has no attempt left")
	})
}

func TestManualRunLeavesATickThatWasNotReported(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(daily).stop()
		time.Sleep(time.Minute)
		f.newReplica().RunNow(f.Context(), f.parse(daily)[0])
		f.start(daily)
		f.after(time.Minute, "12:01Z 12:01Z")
	})
}

const behindALongJob = "1 12 * * * ./ok 1h\n" + jobA + "2 12 * * * ./ok"

func TestQueuedReplicaLearnsThatTheTickHasRunElsewhere(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.maxJobs = 1
		f.start(behindALongJob)
		time.Sleep(3 * time.Minute)
		f.start(behindALongJob)
		f.after(time.Minute, "12:01Z 12:02Z", "waiting 12:02")
		f.server.ForgetValue("g/a")
		f.after(time.Hour, "", lossWarning)
	})
}

func TestErasedWaitIsRecordedAgain(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.maxJobs = 1
		f.start(behindALongJob)
		time.Sleep(3 * time.Minute)
		f.server.ForgetValue(record.JobPrefix + "g/a")
		time.Sleep(time.Minute + time.Second)
		if _, r := f.job(); r.Waiting.Tick.IsZero() {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestBurstOfJobsIsNotLoggedAsWaiting(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.startTime = time.Second
		f.start(strings.ReplaceAll(yearlyJobs(200), "@yearly", "1 12 * * *"))
		f.after(5*time.Minute, strings.TrimSpace(strings.Repeat("12:01Z ", 200)))
	})
}
