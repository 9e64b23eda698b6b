package duration

import (
	"strconv"
	"strings"
	"time"
)

// Format returns d in a form that [Parse] accepts, with days and without units that are zero, as
// in 1d, 1h30m or 1.5s.
func Format(d time.Duration) string {
	if d < time.Minute {
		return d.String()
	}
	var b strings.Builder
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute} {
		if d >= unit {
			b.WriteString(strconv.FormatInt(int64(d/unit), 10))
			b.WriteByte("dhm"[i])
			d %= unit
		}
	}
	if d > 0 {
		b.WriteString(d.String())
	}
	return b.String()
}

// Brief is like [Format], but keeps only the two largest units, and no fraction of a second. It
// is for ages and remaining times.
func Brief(d time.Duration) string {
	switch {
	case d < time.Second:
		return "<1s"
	case d > 100*365*24*time.Hour: // The difference of two times stops at 292 years.
		return ">100y"
	case d < time.Hour:
		return Format(d.Truncate(time.Second))
	case d < 24*time.Hour:
		return Format(d.Truncate(time.Minute))
	}
	return Format(d.Truncate(time.Hour))
}
