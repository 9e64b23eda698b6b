package output

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
)

// LastToExpire returns the hold that lasts longest unless it is renewed.
func LastToExpire(hs []holdfast.Holder) holdfast.Holder {
	last := hs[0]
	for _, h := range hs {
		if h.Until.IsZero() {
			return h
		}
		if h.Until.After(last.Until) {
			last = h
		}
	}
	return last
}

// FormatTimeLeft formats the time until h expires unless it is renewed.
func FormatTimeLeft(h holdfast.Holder) string {
	switch {
	case h.Session:
		return "session"
	case h.Until.IsZero():
		return "forever"
	}
	return duration.Brief(time.Until(h.Until))
}

func formatSince(since, now time.Time) string { return formatTime(time.DateOnly, since, now) }

// formatTime returns the time of day if t is today, and a dash if it is zero. Otherwise it uses layout.
func formatTime(layout string, t, now time.Time) string {
	if t.IsZero() {
		return "-"
	}
	t, now = t.Local(), now.Local()
	if t.YearDay() == now.YearDay() && t.Year() == now.Year() {
		layout = time.TimeOnly
	}
	return t.Format(layout)
}

func formatSinceLong(since time.Time) string {
	if since.IsZero() {
		return "unknown"
	}
	return fmt.Sprintf("%s (%s ago)", since.Local().Format(time.DateTime), duration.Brief(time.Since(since)))
}
