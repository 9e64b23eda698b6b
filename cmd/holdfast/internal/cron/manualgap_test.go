package cron

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// wantMissed checks all ranges that the hooks were ever told of as missed.
func (f *fleet) wantMissed(want string) {
	f.Helper()
	f.history.mu.Lock()
	defer f.history.mu.Unlock()
	var ranges []string
	for _, a := range f.history.alerts {
		if a.Outcome == alert.Missed {
			ranges = append(ranges, a.Tick.Format("15:04-")+a.lastTick().Format("15:04"))
		}
	}
	slices.Sort(ranges)
	if got := strings.Join(ranges, " "); got != want {
		f.Errorf("the hooks got %q, want %q; the history:\n%s", got, want, strings.Join(f.history.lines, "\n"))
	}
}

// serveHourlyJob runs three replicas for that long.
func (f *fleet) serveHourlyJob(d time.Duration) {
	for range 3 {
		defer f.start(hourlyJob).stop()
	}
	time.Sleep(d)
}

func TestTicksBeforeAManualRunReachTheHookOnce(t *testing.T) {
	for name, c := range map[string]struct {
		want   string
		before func(*fleet)
	}{
		"the job has never run": {"12:01-13:01", func(f *fleet) {
			f.missThreeTicks()
			f.runHourlyJob()
		}},
		"it has run": {"13:01-13:01", func(f *fleet) {
			f.serveHourlyJob(time.Minute)
			time.Sleep(150 * time.Minute)
			f.runHourlyJob()
		}},
		"each of two runs is followed by a gap": {"12:01-13:01 15:01-15:01 17:01-18:01", func(f *fleet) {
			f.missThreeTicks()
			for range 2 {
				f.runHourlyJob()
				time.Sleep(2 * time.Hour)
			}
		}},
		"all were reported": {"12:01-14:01", func(f *fleet) {
			f.missThreeTicks()
			f.serveHourlyJob(time.Minute)
			f.runHourlyJob()
		}},
		"some were reported": {"12:01-14:01 15:01-16:01", func(f *fleet) {
			f.missThreeTicks()
			f.serveHourlyJob(time.Minute)
			time.Sleep(3 * time.Hour)
			f.runHourlyJob()
		}},
		"a replica has reported them while it was cut off": {"12:01-12:01", func(f *fleet) {
			r := f.start(hourlyJob)
			r.net.Partition(driver.ErrUnavailable)
			time.Sleep(61 * time.Minute)
			f.runHourlyJob()
			r.net.Heal()
			time.Sleep(time.Minute)
		}},
		"the latest tick has waited after an outage": {"12:01-12:01", func(f *fleet) {
			r := f.start(hourlyJob)
			r.net.Partition(driver.ErrUnavailable)
			time.Sleep(61 * time.Minute)
			r.broken.Store(true)
			r.net.Heal()
			time.Sleep(2 * waitNotice)
			r.stop()
			f.runHourlyJob()
		}},
		"some were paused": {"15:01-15:01", func(f *fleet) {
			job, _ := f.job()
			f.must(job.Pause(f.Context()))
			f.missThreeTicks()
			schedule := f.parse(hourlyJob)[0].Schedule
			f.must(job.Resume(f.Context(), schedule.Tick(schedule.Next(f.Now()))))
			time.Sleep(2 * time.Hour)
			f.runHourlyJob()
			f.after(0, "16:01Z", "missed 15:01 missed: a manual run")
		}},
		"the job is paused": {"", func(f *fleet) {
			f.missThreeTicks()
			f.runHourlyJob()
			job, _ := f.job()
			f.must(job.Pause(f.Context()))
		}},
		"the schedule has changed": {"", func(f *fleet) {
			f.missThreeTicks()
			f.runHourlyJob()
			f.start(jobA + "1,2 * * * * ./ok 1s").stop()
		}},
		"a replica starts just before a long run ends": {"12:01-13:01 15:01-15:01", func(f *fleet) {
			f.missThreeTicks()
			go f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 * * * * ./ok 1h")[0])
			time.Sleep(time.Hour - handoverTime/2)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				c.before(f)
				for range 2 {
					f.serveHourlyJob(time.Minute)
					f.wantMissed(c.want)
				}
			})
		})
	}
}

func TestManualRunJustAfterTheReplicasStartHidesNoTick(t *testing.T) {
	const slow = 100 * time.Millisecond
	for name, fault := range map[string]drivertest.Fault{
		"none":     {},
		"late":     {After: 2 * time.Second},
		"lost":     {LoseReply: true, Err: driver.ErrUnavailable},
		"repeated": {Again: []time.Duration{time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				f.missThreeTicks()
				for range 8 {
					r := f.start(hourlyJob)
					r.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: slow} })
					r.net.Next(drivertest.Put, fault, fault)
				}
				f.runHourlyJob()
				time.Sleep(time.Minute)
				f.wantMissed("12:01-13:01")
			})
		})
	}
}

// The guide says to pause a job for its repair.
func TestManualRunNamesTheTicksThatWereMissedBeforeAPause(t *testing.T) {
	for _, missed := range []bool{true, false} {
		inStep(t, func(f *fleet) {
			var want []string
			if missed {
				f.missThreeTicks()
				want = []string{"missed 12:01 missed, with all ticks up to 2027-06-02T14:01:00Z"}
			} else {
				f.serveHourlyJob(150 * time.Minute)
				f.forget()
			}
			job, _ := f.job()
			f.must(job.Pause(f.Context()))
			time.Sleep(2 * time.Hour)
			f.runHourlyJob()
			f.after(0, "16:01Z", want...)
		})
	}
}
