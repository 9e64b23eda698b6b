package duration

import (
	"testing"
	"time"
)

func TestDurations(t *testing.T) {
	const day = 24 * time.Hour
	for in, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "1d": day, "1w": 7 * day, "1.5d": 36 * time.Hour, "-1d12h": -36 * time.Hour, "+2 Days": 2 * day,
		"5min": 5 * time.Minute, "5 min": 5 * time.Minute, "1h 30m": 90 * time.Minute, "10S": 10 * time.Second,
		" 30s\r\n": 30 * time.Second, "500MS": 500 * time.Millisecond, "1\u00a0hour": time.Hour,
	} {
		if got, err := Parse(in); got != want || err != nil {
			t.Errorf("Parse(%q) = %v, %v; want %v", in, got, err, want)
		}
	}
}

func TestDurationErrors(t *testing.T) {
	for want, inputs := range map[error][]string{
		ErrMissingUnit: {"5", "1.5", "1h30", "-5"},
		errSyntax:      {"", "-", "soon", "1:30", "1 5s", "1..5s", ".s", "1h-5m", "--1d", `"5s"`},
		errUnit:        {"5x", "1e3s"},
		errAmbiguous:   {"1M"},
		errCalendar:    {"1y", "2 months"},
		errComma:       {"1,5s"},
		errRange:       {"9999999h", "20000w", "10000w 10000w"},
	} {
		for _, in := range inputs {
			if _, err := Parse(in); err != want {
				t.Errorf("Parse(%q): %v; want %v", in, err, want)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("1h30m")
	f.Add("1.5 days")
	f.Fuzz(func(t *testing.T, s string) {
		got, err := Parse(s)
		if want, stdErr := time.ParseDuration(s); stdErr == nil && (got != want || err != nil) {
			t.Errorf("Parse(%q) = %v, %v; want %v", s, got, err, want)
		}
	})
}
