package duration

import (
	"testing"
	"time"
)

func TestFormatIsExactAndBriefHasTwoUnits(t *testing.T) {
	for _, tt := range []struct {
		d            time.Duration
		exact, brief string
	}{
		{0, "0s", "<1s"},
		{250 * time.Millisecond, "250ms", "<1s"},
		{1500 * time.Millisecond, "1.5s", "1s"},
		{time.Minute, "1m", "1m"},
		{time.Minute + 5*time.Millisecond, "1m5ms", "1m"},
		{90*time.Minute + 15*time.Second, "1h30m15s", "1h30m"},
		{24 * time.Hour, "1d", "1d"},
		{50*time.Hour + time.Minute, "2d2h1m", "2d2h"},
	} {
		if exact, brief := Format(tt.d), Brief(tt.d); exact != tt.exact || brief != tt.brief {
			t.Errorf("%v is %s and %s, want %s and %s", tt.d, exact, brief, tt.exact, tt.brief)
		}
		if d, err := Parse(tt.exact); d != tt.d || err != nil {
			t.Errorf("Parse(%q) = %v, %v, want %v", tt.exact, d, err, tt.d)
		}
	}
}
