package locker

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast/schedule"
)

func TestStartAtATickOfAnotherZoneWarns(t *testing.T) {
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		spec  string
		hour  int // in UTC
		warns bool
	}{
		{"0 9-17 * * *", 1, true},
		{"0 9-17 * * *", 10, false},
		{"CRON_TZ=UTC 0 9-17 * * *", 1, false},
		{"@hourly", 1, false},
	} {
		s, _ := schedule.ParseIn(c.spec, time.UTC)
		start := time.Date(2027, 3, 1, c.hour, 0, 1, 0, time.UTC)
		f := Flags{spec: c.spec, Schedule: s, Tick: s.Tick(start)}
		if got := f.checkZone(start, tokyo); strings.Contains(got, "Asia/Tokyo") != c.warns {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
