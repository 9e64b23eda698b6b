package cron

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const noon = "2027-06-01 12:00:30"

func TestFirstStartRunsOnlyLaterTicks(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		for range 3 {
			f.start("* * * * * ./ok 5s\n@yearly ./ok")
		}
		if f.after(3*time.Minute, "12:01Z 12:02Z 12:03Z"); f.news != 3 {
			f.Errorf("%d replicas have logged the tick that they left out", f.news)
		}
	})
}

func TestDaylightSavingTime(t *testing.T) {
	for _, c := range [][3]string{
		{"2027-03-27 23:50:00", "30 2 * * *", "03:00+02"},
		{"2027-03-27 23:50:00", "30 * * * *", "01:30+01 03:30+02"},
		{"2027-10-30 23:50:00", "30 2 * * *", "02:30+02"},
		{"2027-10-30 23:50:00", "30 * * * *", "02:30+02 02:30+01"},
	} {
		inFleet(t, c[0], func(f *fleet) {
			f.start("CRON_TZ=Europe/Berlin\n" + c[1] + " ./ok")
			f.after(2*time.Hour, c[2])
		})
	}
}

// Timers stand still in a suspend, so the loop sees the same as for a step forward.
func TestSuspendRunsLatestTickAndReportsTheRest(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("@hourly ./ok")
		f.after(time.Hour, "13:00Z")
		f.step(3*time.Hour + 59*time.Minute)
		f.after(2*time.Second, "16:00Z", "missed 14:00 missed, with all ticks up to 2027-06-01T15:00:00Z")
		f.after(time.Minute, "17:00Z")
	})
}

func TestClockSetBackRepeatsNoTick(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("* * * * * ./ok")
		f.after(3*time.Minute, "12:01Z 12:02Z 12:03Z")
		f.step(-40 * time.Second)
		f.after(100*time.Second, "12:04Z")
		f.step(-4 * time.Minute)
		f.after(5*time.Minute, "12:05Z")
		f.step(-time.Hour)
		f.after(time.Minute, "", "missed 11:06 missed: host")
	})
}

func TestCorrectedClockDoesNotLeaveJobsAsleep(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("@hourly ./ok")
		f.step(-1000 * time.Hour)
		f.after(time.Hour, "21:00Z")
	})
}

func TestRestartCatchesUpOnlyOnRecentTickOfSameSchedule(t *testing.T) {
	const named = "# holdfast: --name a\n"
	inFleet(t, noon, func(f *fleet) {
		r := f.start(named + "@hourly ./ok")
		restart := func(down time.Duration, line string) {
			r.stop()
			time.Sleep(down)
			r = f.start(named + line)
		}
		f.after(time.Hour, "13:00Z")
		restart(2*time.Hour, "@hourly ./ok")
		f.after(10*time.Minute, "15:00Z", "missed 14:00")
		restart(time.Hour, "@hourly ./ok")
		f.after(time.Minute, "", "missed 16:00")
		restart(0, "10 * * * * ./ok")
		f.after(time.Minute, "")
	})
}

func TestSingleReplicaRetriesWithBackoff(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("# holdfast: --attempts 5\n1 * * * * ./fail")
		f.after(10*time.Minute, "12:01Z 12:01Z 12:01Z 12:01Z 12:01Z", "exhausted 12:01 has no attempt left: attempt 5 failed")
		if first, last := f.starts[1].Sub(f.starts[0]), f.starts[4].Sub(f.starts[3]); first < time.Second || last <= first {
			f.Errorf("the pauses went from %v to %v", first, last)
		}
	})
}

func TestReplicaThatStartsLateFinishesDeadOnesTick(t *testing.T) {
	const text = "# holdfast: --attempts 2\n1 * * * * ./ok 20m"
	inFleet(t, noon, func(f *fleet) {
		first := f.start(text)
		f.after(10*time.Minute, "12:01Z")
		second := f.start(text)
		first.net.Partition(driver.ErrUnavailable)
		if f.after(40*time.Second, "12:01Z", "store_down", "waiting 12:01"); f.hosts[1] != second {
			f.Error("the second attempt ran on the first replica")
		}
	})
}

func TestOutageDelaysOrReportsTicks(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		r := f.start("* * * * * ./ok")
		r.net.Partition(driver.ErrUnavailable)
		f.after(2*time.Minute, "", "store_down", "waiting 12:01", "missed 12:01 missed: the store was unreachable", "waiting 12:02")
		r.net.Heal()
		f.after(time.Minute, "12:02Z 12:03Z", "store_up")
	})
}

func TestSlowJobMissesTicksAloud(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("* * * * * ./ok 130s")
		f.after(3*time.Minute, "12:01Z 12:03Z", "waiting 12:02", "missed 12:02 missed: an earlier run was still going", "waiting 12:03")
	})
}

func TestMaxJobsQueuesTheRest(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.maxJobs = 2
		f.start("1 * * * * ./ok 60s\n1 * * * * ./ok 61s\n1 * * * * ./ok 62s")
		f.after(time.Minute, "12:01Z 12:01Z", "waiting 12:01 is waiting: this replica had no room within --max-jobs")
		f.after(time.Minute, "12:01Z")
	})
}

func TestReloadKeepsRunningJobsAndRestartNamesMissingOnes(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		r := f.start("* * * * * ./ok 40s\n* * * * * ./ok")
		f.after(time.Minute, "12:01Z 12:01Z")
		r.reloads <- f.parse("* * * * * ./ok 40s\n1,3 * * * * ./ok")
		f.after(2*time.Minute, "12:02Z 12:03Z 12:03Z", leftTheCrontab)
		r.stop()
		f.start("1,3 * * * * ./ok")
		f.after(time.Minute, "", "warning 00:00 this job is not in the crontab")
	})
}

func TestRestartContinuesTheAttemptsOfALongJob(t *testing.T) {
	const text = "# holdfast: --attempts 3\n1 * * * * ./fail 10m"
	inFleet(t, noon, func(f *fleet) {
		for range 2 {
			r := f.start(text)
			f.after(time.Minute, "12:01Z")
			r.stop()
			f.after(time.Minute, "", "warning 12:01 left to other replicas")
		}
		time.Sleep(5 * time.Minute)
		f.start(text)
		f.after(time.Minute, "", "exhausted 12:01 is not repeated")
	})
}

func TestTickOfAnotherProgramIsReported(t *testing.T) {
	inFleet(t, noon, func(f *fleet) {
		f.start("# holdfast: --name a\n* * * * * ./ok")
		f.start("# holdfast: --name a\n* * * * * ./other")
		f.after(time.Minute, "12:01Z", "warning 12:01 did not run here")
	})
}
