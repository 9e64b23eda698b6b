package schedule_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
)

func TestLastAndNthDays(t *testing.T) {
	for spec, want := range map[string]string{
		"0 8 L * *":           "01-31 02-29 03-31",
		"0 0 8 l-2 * ?":       "01-29 02-27 03-29",
		"0 8 15,L * *":        "01-15 01-31 02-15",
		"0 0 9 ? * MON#1":     "01-03 02-07 03-06",
		"0 0 9 ? * fri#3 *":   "01-21 02-18 03-17",
		"0 9 * * TUE#5":       "02-29 05-30 08-29",
		"0 9 * * FRIL":        "01-28 02-25 03-31",
		"0 9 * * SUN#1,MON#L": "01-02 01-31 02-06",
		"0 9 L * SAT#1":       "01-01 01-31 02-05",
	} {
		s, at := schedule.MustParse("CRON_TZ=UTC "+spec), time.Date(2028, 1, 1, 0, 0, 0, 0, time.UTC)
		var got []string
		for range 3 {
			at = s.Next(at)
			got = append(got, at.Format("01-02"))
		}
		if strings.Join(got, " ") != want || !s.Tick(at.Add(time.Hour)).Time.Equal(at) {
			t.Errorf("%q ticks on %v, want %s", spec, got, want)
		}
	}
}

func TestErrorGivesReplacementForOtherDialects(t *testing.T) {
	for spec, want := range map[string]string{
		"0/5 * * * ? *":       `the year; write "0/5 * * * *"`,
		"0 12 ? * 2-6 *":      `write "0 12 * * MON-FRI"`,
		"cron(0 9 ? * 6#3 *)": `write "0 9 * * FRI#3"`,
		"rate(5 minutes)":     "fields",
		"@every 7m":           "use five fields",
		"0 0 9 ? * 2 *":       `write "0 0 9 ? * MON *"`,
		"0 0 9 ? * 6L":        "write FRIL if it is from Quartz or EventBridge, and otherwise SATL",
		"0 0 9 * * ? 2030":    "write * there",
		"0 0 9 15W * ?":       "nearest weekday",
		"0 9 * * FRI#6":       "#1 to #5",
		"0 0 9 * ? * *":       "write *",
		"0 12 * * ? 2030":     "EventBridge",
		"H/15 * * * *":        `in the minute, "H" is not a number`,
		"*-*-* 02:00:00":      "expected five fields",
	} {
		if _, err := schedule.Parse(spec); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want %s", spec, err, want)
		}
	}
}

func TestQuestionMarkIsAStarOutsideEventBridgesNotation(t *testing.T) {
	at := time.Date(2030, 5, 5, 5, 5, 5, 0, time.UTC)
	for _, spec := range []string{
		"0 3 * ? *", "0 3 1 ?/3 *", "? ? ? ? ?", "0 0 3 1 ?/3 *",
		"0 0 3 * ? MON", "0 15 ? * * 1-5", // no year
		"0 0 3 ? ? *", "0 0 ? * ? *", "0 0 ? * * ?", // several marks
		"0 30 3 * ? *", "0 0 0 * ? *", "0 0 3 15 ? *", // no such hour, day or month
	} {
		want := schedule.MustParse("TZ=UTC " + strings.ReplaceAll(spec, "?", "*")).Next(at)
		if s, err := schedule.ParseIn(spec, time.UTC); err != nil || !s.Next(at).Equal(want) {
			t.Errorf("Parse(%q) = %v, %v; want a tick at %v", spec, s, err, want)
		}
	}
}
