package bootclock

import (
	"testing"
	"time"
)

func TestParseOffset(t *testing.T) {
	for text, want := range map[string]int64{
		"monotonic           0         0\nboottime            0         0\n": 0,
		"monotonic      100000       500\nboottime            7         0\n": 100000e9 + 500,
		"boottime            7         0\nmonotonic         -31 500000000\n": -31e9 + 5e8,
		"something           1         2\n":                                  0,
		"":                                                                   0,
	} {
		if got, err := parseOffset(text, "monotonic"); err != nil || got != want {
			t.Errorf("parseOffset(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"monotonic", "monotonic x 0", "monotonic 1"} {
		if got, err := parseOffset(text, "monotonic"); err == nil {
			t.Errorf("parseOffset(%q) = %d, want an error", text, got)
		}
	}
}

// The clock advances at the same rate as Go's monotonic clock.
func TestClock(t *testing.T) {
	c, err := New()
	if err != nil {
		t.Fatal(err)
	}
	before := time.Now()
	from := c.Now()
	began := time.Now()
	<-time.After(20 * time.Millisecond)
	ended := time.Now()
	to := c.Now()
	after := time.Now()
	if ran := time.Duration(to - from); ran < ended.Sub(began) || ran > after.Sub(before) {
		t.Errorf("the clock advanced by %v, want between %v and %v", ran, ended.Sub(began), after.Sub(before))
	}
}
