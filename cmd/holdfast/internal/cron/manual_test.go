package cron

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

const missedDaily = "# holdfast: --name a --catch-up 12h\n1 12 * * * ./ok 1s"

func TestManualRunEndsAnOverdueTick(t *testing.T) {
	for _, zone := range []string{"UTC", "Etc/UTC"} {
		inStep(t, func(f *fleet) {
			f.start(missedDaily).stop()
			time.Sleep(time.Hour)
			f.newReplica().RunNow(f.Context(), f.parse("CRON_TZ=" + zone + "\n" + missedDaily)[0])
			f.start(missedDaily)
			f.after(time.Hour, "12:01Z")
			if _, r := f.job(); r.Overdue || r.LastRun.Details != record.ManualText {
				f.Errorf("with the zone %s, the record is %+v", zone, r)
			}
		})
	}
}

func TestManualRunSaysThatAnOverdueTickStaysOpen(t *testing.T) {
	const open = "warning 12:01 this tick stays open and the job overdue, because "
	for cause, text := range map[string]string{
		"a manual run never counts": "# holdfast: --name a --overlap\n1 12 * * * ./ok 1s",
		"the ticks of":              jobA + "1 12 1 * * ./ok 1s",
	} {
		inStep(t, func(f *fleet) {
			f.start(missedDaily).stop()
			time.Sleep(time.Hour)
			job := f.parse(text)[0]
			f.newReplica().RunNow(f.Context(), job)
			f.after(time.Minute, latestTick(job, f.Now()).Time.Format("15:04Z07"), open+cause)
			if _, r := f.job(); !r.Overdue {
				f.Errorf("after a run of %q, the record is %+v", text, r)
			}
		})
	}
}

func TestManualRunSaysThatItsTickHasSucceeded(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(missedDaily)
		f.after(time.Hour, "12:01Z")
		f.newReplica().RunNow(f.Context(), f.parse(missedDaily)[0])
		f.after(time.Minute, "12:01Z", "repeat 12:01 the latest tick has already succeeded, at 2027-06-02T12:01:01Z on host")
	})
}

// hourlyJob has its first tick at 12:01.
const hourlyJob = jobA + "1 * * * * ./ok 1s"

// runHourlyJob makes a manual run of hourlyJob.
func (f *fleet) runHourlyJob() { f.newReplica().RunNow(f.Context(), f.parse(hourlyJob)[0]) }

// missThreeTicks registers hourlyJob, and leaves it without a replica until 14:30.
func (f *fleet) missThreeTicks() {
	f.start(hourlyJob).stop()
	time.Sleep(150 * time.Minute)
}

func TestManualRunNamesTheMissedTicksBeforeItsOwn(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.missThreeTicks()
		f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 * * * * ./fail")[0])
		f.after(time.Minute, "14:01Z")
		f.runHourlyJob()
		f.after(time.Hour, "14:01Z", "missed 12:01 missed, with all ticks up to 2027-06-02T13:01:00Z: a manual run")
		f.runHourlyJob()
		f.after(time.Minute, "15:01Z")
	})
}
