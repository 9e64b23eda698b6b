package locker

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast/schedule"
)

func TestStartFarFromItsTickWarns(t *testing.T) {
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	const general = "other times or another zone"
	for _, c := range []struct {
		spec         string
		hour, minute int // in UTC, on Tuesday the 2nd
		skipped      bool
		want         string
	}{
		{"0 9-17 * * *", 1, 0, false, "Asia/Tokyo"},
		{"0 9-17 * * *", 10, 0, true, ""},
		{"CRON_TZ=UTC * 6-12 * * *", 16, 20, false, general},
		{"@hourly", 1, 4, true, ""},
		{"@hourly", 1, 15, true, general},
		{"@hourly", 1, 15, false, ""},
		{"*/2 * * * *", 1, 1, true, general},
		{"0 3 */2 * 1-5", 3, 0, true, `write "0 3 1-31/2 * 1-5"`},
		{"0 3 1 * */2", 3, 0, false, `write "0 3 1 * 0-6/2"`},
		{"0 0 3 ? * 3", 3, 0, false, "Quartz"},
	} {
		s, _ := schedule.ParseIn(c.spec, time.UTC)
		start := time.Date(2027, 3, 2, c.hour, c.minute, 1, 0, time.UTC)
		f := Flags{spec: c.spec, Schedule: s, Tick: s.Tick(start), start: start}
		if got := f.explainLateness(c.skipped, tokyo); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
