package locker

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/schedule"
)

// cronZones returns the zones that cron may use although this process does not. A crontab's TZ
// applies only to its jobs, and its CRON_TZ only to cron, if that knows the variable.
func cronZones() (zones []*time.Location) {
	if name := os.Getenv("CRON_TZ"); name != "" {
		if zone, err := time.LoadLocation(name); err == nil {
			zones = append(zones, zone)
		}
	}
	if _, ok := os.LookupEnv("TZ"); ok {
		data, _ := os.ReadFile("/etc/localtime")
		zone, err := time.LoadLocationFromTZData("the system's zone", data)
		if err != nil {
			zone = time.UTC
		}
		zones = append(zones, zone)
	}
	return zones
}

const (
	// A start is late after half of the gap between ticks, within these limits.
	minLateness, maxLateness = time.Minute, 5 * time.Minute

	// A late start that runs the job loses nothing, and may only have waited for its machine. It gets
	// a warning if the cause is known or the delay is as long as a difference between zones.
	suspectLateness = 30 * time.Minute
)

func isLate(start time.Time, tick holdfast.Tick) bool {
	return start.Sub(tick.Time) >= min(max(tick.Next.Sub(tick.Time)/2, minLateness), maxLateness)
}

// explainLateness returns a warning if the start is far from its tick. The scheduler then has other
// ticks than --schedule, and some of its starts are taken for duplicates.
func (f *Flags) explainLateness(skipped bool, zones ...*time.Location) string {
	if f.Schedule == nil || !isLate(f.start, f.Tick) {
		return ""
	}
	delay, cause := f.start.Sub(f.Tick.Time), f.causeOfLateness(zones)
	if cause == "" && !skipped && delay < suspectLateness {
		return ""
	}
	return fmt.Sprintf("this start is %s after tick %s of %q, %s", duration.Brief(delay), f.Tick.Time.Format(time.RFC3339), f.Schedule,
		cmp.Or(cause, "so the scheduler probably has other times or another zone; give --schedule the same, or use holdfast cron"))
}

// causeOfLateness looks for a reading of the schedule under which the start is punctual.
func (f *Flags) causeOfLateness(zones []*time.Location) string {
	punctual := func(spec string, zone *time.Location, start time.Time) bool {
		other, err := schedule.ParseIn(spec, zone)
		return err == nil && !isLate(start, other.Tick(start))
	}
	for _, zone := range zones {
		if punctual(f.spec, zone, f.start) {
			return fmt.Sprintf("but would be punctual in %s; name the scheduler's zone with CRON_TZ=ZONE in --schedule", zone)
		}
	}
	words := strings.Fields(f.Schedule.String())[1:]
	if len(words) < 5 {
		return ""
	}
	zone, day, weekday := f.Tick.Time.Location(), &words[len(words)-3], &words[len(words)-1]
	if *day == "?" && strings.ContainsAny(*weekday, "1234567") && punctual(f.spec, zone, f.start.In(zone).AddDate(0, 0, 1)) {
		return "but would be punctual in Quartz, where day 1 of the week is Sunday; write the days' names"
	}
	*day, *weekday = strings.Replace(*day, "*/", "1-31/", 1), strings.Replace(*weekday, "*/", "0-6/", 1)
	if spec := strings.Join(words, " "); punctual(spec, zone, f.start) {
		return fmt.Sprintf("but would be punctual in Kubernetes, where either day field may match; write %q, which means that in both", spec)
	}
	return ""
}
