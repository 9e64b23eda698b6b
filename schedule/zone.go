package schedule

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

func loadZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || name == "" {
		return nil, fmt.Errorf("unknown time zone %q; use a name such as UTC or Europe/Berlin", name)
	}
	return zone, nil
}

// machineZone returns time.Local, under a name that other machines understand if it has one.
func machineZone() (*time.Location, error) {
	tz := strings.TrimPrefix(os.Getenv("TZ"), ":")
	// Go falls back to UTC, but cron may know the zone and start the job at other times.
	if time.Local.String() == "UTC" && !slices.Contains([]string{"", "UTC0", "GMT0", "/etc/localtime"}, tz) {
		if _, err := loadZone(tz); err != nil {
			return nil, fmt.Errorf("the variable TZ has the %w, there or after CRON_TZ= in the schedule", err)
		}
	}
	for _, name := range slices.Concat([]string{time.Local.String()}, systemZoneNames()) {
		if _, base, isPath := strings.Cut(name, "zoneinfo/"); isPath {
			name = base
		}
		if zone, err := loadZone(name); err == nil && zone != time.Local && sameOffsets(zone, time.Local) {
			return zone, nil
		}
	}
	return time.Local, nil
}

// systemZoneNames returns what the system's files call its zone. They can be out of date, as in
// a container into which /etc/localtime is mounted.
var systemZoneNames = sync.OnceValue(func() []string {
	link, _ := os.Readlink("/etc/localtime")
	text, _ := os.ReadFile("/etc/timezone")
	return []string{link, strings.TrimSpace(string(text)), "UTC"}
})

// sameOffsets compares two zones on each day of the coming year.
func sameOffsets(a, b *time.Location) bool {
	now := time.Now()
	for day := range 366 {
		if t := now.AddDate(0, 0, day); !wallTime(t.In(a)).Equal(wallTime(t.In(b))) {
			return false
		}
	}
	return true
}
