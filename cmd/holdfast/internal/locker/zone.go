package locker

import (
	"fmt"
	"os"
	"time"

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

// checkZone returns a warning if the start is punctual only in one of the given zones. All machines
// would then agree on the wrong ticks, and skip some starts.
func (f *Flags) checkZone(start time.Time, zones ...*time.Location) string {
	const maxDelay = 10 * time.Minute
	if start.Sub(f.Tick.Time) < maxDelay {
		return ""
	}
	for _, zone := range zones {
		if other, err := schedule.ParseIn(f.spec, zone); err == nil && start.Sub(other.Tick(start).Time) < maxDelay {
			return fmt.Sprintf("this start belongs to tick %s of %q, but would be punctual in %s; name the scheduler's zone with CRON_TZ=ZONE in --schedule",
				f.Tick.Time.Format(time.RFC3339), f.Schedule, zone)
		}
	}
	return ""
}
