package schedule

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/robfig/cron/v3"
	"pgregory.net/rapid"

	"github.com/holdfast-go/holdfast"
)

func at(t testing.TB, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestNext(t *testing.T) {
	const newYork = "CRON_TZ=America/New_York "
	for _, c := range []struct{ name, spec, ticks string }{ // the first time is the start
		{"seconds", "*/20 * * * * *", "2027-01-01T00:00:00.5Z 2027-01-01T00:00:20Z 2027-01-01T00:00:40Z"},
		{"shorthand", "@weekly", "2027-01-01T00:00:00Z 2027-01-03T00:00:00Z 2027-01-10T00:00:00Z"},
		{"Sunday as 7", "0 0 * * 6-7", "2027-01-01T00:00:00Z 2027-01-02T00:00:00Z 2027-01-03T00:00:00Z 2027-01-09T00:00:00Z"},
		{"range to Sunday", "0 0 * JAN Sat-Sun", "2027-01-01T00:00:00Z 2027-01-02T00:00:00Z 2027-01-03T00:00:00Z"},
		{"either day", "0 0 5 * mon", "2027-01-01T00:00:00Z 2027-01-04T00:00:00Z 2027-01-05T00:00:00Z 2027-01-11T00:00:00Z"},
		{"both days after a star", "0 0 */2 * mon", "2027-01-01T00:00:00Z 2027-01-11T00:00:00Z 2027-01-25T00:00:00Z"},
		{"longest gap", "0 0 29 2 */7", "2088-02-29T00:00:00Z 2128-02-29T00:00:00Z"},
		{"skipped time", newYork + "30 2 * * *", "2027-03-13T02:30:00-05:00 2027-03-14T03:00:00-04:00 2027-03-15T02:30:00-04:00"},
		{"two skipped times", newYork + "10,20 2,3 * * *", "2027-03-14T00:00:00-05:00 2027-03-14T03:00:00-04:00 2027-03-14T03:10:00-04:00"},
		{"repeated time", newYork + "30 1 * * *", "2027-11-06T01:30:00-04:00 2027-11-07T01:30:00-04:00 2027-11-08T01:30:00-05:00"},
		{"star in a skipped hour", newYork + "*/30 2 * * *", "2027-03-13T02:30:00-05:00 2027-03-15T02:00:00-04:00"},
		{"star in a repeated hour", newYork + "@hourly", "2027-11-07T00:00:00-04:00 2027-11-07T01:00:00-04:00 2027-11-07T01:00:00-05:00"},
		{"skipped midnight", "CRON_TZ=America/Santiago @daily", "2023-09-02T00:00:00-04:00 2023-09-03T01:00:00-03:00 2023-09-04T00:00:00-03:00"},
		{"end of a leap year", newYork + "0 12 * * *", "2040-12-30T12:00:00-05:00 2040-12-31T12:00:00-05:00 2041-01-01T12:00:00-05:00"},
	} {
		s, err := ParseIn(c.spec, time.UTC)
		if err != nil {
			t.Fatal(err)
		}
		ticks := strings.Fields(c.ticks)
		for i, want := range ticks[1:] {
			if got := s.Next(at(t, ticks[i])).Format(time.RFC3339); got != want {
				t.Errorf("%s: the tick after %s is %s, want %s", c.name, ticks[i], got, want)
			}
			if got := s.Tick(at(t, want)); !got.Time.Equal(at(t, want)) || i > 0 && !got.Previous.Equal(at(t, ticks[i])) {
				t.Errorf("%s: a start at %s has the tick %+v", c.name, want, got)
			}
		}
	}
}

func TestTickOfAStart(t *testing.T) {
	for _, c := range []struct{ spec, start, want string }{
		{"@hourly", "10:58:59.9", "10:00:00"},
		{"@hourly", "10:59:00", "11:00:00"},
		{"@hourly", "11:02:00", "11:00:00"},
		{"* * * * *", "10:00:53.9", "10:00:00"},
		{"* * * * *", "10:00:54", "10:01:00"},
		{"0,1 * * * *", "10:00:53", "10:00:00"}, // the gap before the tick counts
		{"0,1 * * * *", "10:59:00", "11:00:00"},
		{"* * * * * *", "10:00:00.95", "10:00:01"},
	} {
		s, _ := ParseIn(c.spec, time.UTC)
		tick := s.Tick(at(t, "2027-01-01T"+c.start+"Z"))
		if got := tick.Time.Format(time.TimeOnly); got != c.want || tick.Next != s.Next(tick.Time) || tick.Schedule != "CRON_TZ=UTC "+c.spec {
			t.Errorf("%q: a start at %s has the tick %+v, want %s", c.spec, c.start, tick, c.want)
		}
	}
}

// drawField returns a field without a step after a star, which robfig/cron reads differently.
func drawField(t *rapid.T, first, last int) string {
	from := rapid.IntRange(first, last).Draw(t, "from")
	to := rapid.IntRange(from, last).Draw(t, "to")
	step := rapid.IntRange(1, 9).Draw(t, "step")
	return rapid.SampledFrom([]string{
		"*", fmt.Sprint(from), fmt.Sprintf("%d,%d", to, from), fmt.Sprintf("%d-%d/%d", from, to, step), fmt.Sprintf("%d/%d", from, step),
	}).Draw(t, "field")
}

func TestAgreesWithRobfigCronInUTC(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := strings.Join([]string{drawField(t, 0, 59), drawField(t, 0, 23), drawField(t, 1, 28), drawField(t, 1, 12), drawField(t, 0, 6)}, " ")
		now := time.Unix(rapid.Int64Range(1e9, 4e9).Draw(t, "now"), 0).UTC()
		ours, err := ParseIn(spec, time.UTC)
		theirs, theirErr := cron.ParseStandard(spec)
		if err := errors.Join(err, theirErr); err != nil {
			t.Fatal(err)
		}
		if got, want := ours.Next(now), theirs.Next(now); !got.Equal(want) {
			t.Fatalf("%q: the tick after %v is %v, want %v", spec, now, got, want)
		}
	})
}

// The model is a daemon that wakes each minute, and remembers the latest time on its clock.
func TestAgreesWithADaemonAroundClockChanges(t *testing.T) {
	zones := []string{"America/New_York", "Europe/London", "Australia/Lord_Howe", "America/Santiago", "America/Havana", "Antarctica/Troll"}
	rapid.Check(t, func(t *rapid.T) {
		minute := rapid.SampledFrom([]string{"0", "15,45", "59", "*/20", "0-59/10"}).Draw(t, "minute")
		hour := rapid.SampledFrom([]string{"0", "1", "2", "3", "23", "0-3", "*", "*/2"}).Draw(t, "hour")
		s := MustParse(fmt.Sprintf("CRON_TZ=%s %s %s * * *", rapid.SampledFrom(zones).Draw(t, "zone"), minute, hour))
		_, change := time.Unix(rapid.Int64Range(1.6e9, 2.5e9).Draw(t, "now"), 0).In(s.zone).ZoneBounds()
		matches := func(wall time.Time) bool { return s.minute.has(wall.Minute()) && s.hour.has(wall.Hour()) }
		start := change.Add(-25 * time.Hour).Truncate(time.Minute) // Some zones have a bound at 2³¹-1 seconds.
		seen, last := wallTime(start), start
		for now := start.Add(time.Minute); now.Before(change.Add(25 * time.Hour)); now = now.Add(time.Minute) {
			want := false
			for ; seen.Before(wallTime(now)); seen = seen.Add(time.Minute) {
				want = want || matches(seen.Add(time.Minute))
			}
			if minute[0] == '*' || hour[0] == '*' {
				want = matches(wallTime(now))
			}
			if got := s.Next(now.Add(-time.Minute)).Equal(now); got != want || want && !s.Next(last).Equal(now) {
				t.Fatalf("%v: %v is a tick: %v, want %v; the tick after %v is %v", s, now, got, want, last, s.Next(last))
			}
			if want {
				last = now
			}
		}
	})
}

func TestInvalidSchedules(t *testing.T) {
	for spec, want := range map[string]string{
		"":                         "found 0",
		"* * * *":                  "found 4",
		"0 0 0 * * * 2027":         "the year",
		"60 * * * *":               `in the minute, "60" is not a number from 0 to 59`,
		"0 0 X * *":                `in the day of the month, "X" is not a number`,
		"0 0 * * monday":           "nor a name such as mon",
		"0 22-2 * * *":             "runs backwards",
		"*/0 * * * *":              `the step "0"`,
		"1,,2 * * * *":             `"" is not a number`,
		"@reboot":                  "names no fixed times",
		"@every 1h":                "names no fixed times",
		"0 0 30 2 *":               "never fires",
		"CRON_TZ=Mars/Base @daily": `unknown time zone "Mars/Base"`,
		"CRON_TZ= @daily":          `unknown time zone ""`,
		strings.Repeat("1,", 1e5):  "use at most 900",

		"CRON_TZ=America/New_York */30 2 8-14 3 */7": "never fires", // only in the skipped hour
	} {
		if _, err := ParseIn(spec, time.UTC); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50q: error = %v, want %q", spec, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("CRON_TZ=Europe/London */5 1-3,22 ? feb 7", int64(2e9))
	f.Fuzz(func(t *testing.T, spec string, now int64) {
		s, err := ParseIn(spec, time.UTC)
		if err != nil {
			return
		}
		start := time.Unix(1e9+now&(1<<30-1), 0)
		tick := s.Tick(start)
		if again, err := Parse(s.String()); err != nil && len(s.String()) <= maxSpecBytes || err == nil && again.fields != s.fields {
			t.Errorf("%q does not parse as itself: %v", s, err)
		}
		if !tick.Next.IsZero() && (!tick.Next.After(start) || tick.Time.Sub(start) > time.Minute) {
			t.Errorf("a start at %v has the tick %+v", start, tick)
		}
	})
}

func TestDisagreement(t *testing.T) {
	now := at(t, "2027-01-15T12:00:00Z")
	for _, c := range []struct {
		ours, theirs string
		agree        bool
	}{
		{"CRON_TZ=UTC @daily", "CRON_TZ=Etc/UTC 0 0 0 * * *", true},
		{"CRON_TZ=Europe/Berlin 0 9 * * 0", "CRON_TZ=Europe/Paris 0 9 * * 7", true},
		{"CRON_TZ=UTC @hourly", "CRON_TZ=Asia/Tokyo @hourly", true},
		{"CRON_TZ=UTC @hourly", "CRON_TZ=Asia/Kolkata @hourly", false},
		{"CRON_TZ=UTC @daily", "CRON_TZ=Europe/London @daily", false}, // from March on
		{"CRON_TZ=UTC 0 0 * * *", "CRON_TZ=UTC 0 0 1-30 * *", false},
	} {
		tick := MustParse(c.theirs).Tick(now)
		got := MustParse(c.ours).Disagreement(holdfast.RunInfo{Host: "h", Tick: tick.Time, Due: tick.Next, Schedule: tick.Schedule})
		if c.agree != (got == "") || !c.agree && !(strings.Contains(got, c.ours) && strings.Contains(got, c.theirs)) {
			t.Errorf("%q and %q: the warning is %q", c.ours, c.theirs, got)
		}
	}
	if got := MustParse("@daily").Disagreement(holdfast.RunInfo{Token: 1}); got != "" {
		t.Errorf("a run without a schedule gives %q", got)
	}
}

// A process reads its zone once, so each case starts the test again.
func TestMachineZone(t *testing.T) {
	const child = "HOLDFAST_TEST_PRINT_ZONE"
	if os.Getenv(child) != "" {
		s, err := Parse("@daily")
		fmt.Println(s, err)
		return
	}
	for tz, want := range map[string]string{
		"Asia/Tokyo": "CRON_TZ=Asia/Tokyo @daily", ":Asia/Tokyo": "CRON_TZ=Asia/Tokyo @daily", "UTC0": "CRON_TZ=UTC @daily",
		"CET-1CEST": `the variable TZ has the unknown time zone "CET-1CEST"`,
	} {
		cmd := exec.Command(os.Args[0], "-test.run=^TestMachineZone$")
		cmd.Env = append(os.Environ(), child+"=1", "TZ="+tz, "GORACE=atexit_sleep_ms=0")
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("TZ=%s: %v, output %q, want %q", tz, err, out, want)
		}
	}
}
