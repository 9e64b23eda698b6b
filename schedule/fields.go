package schedule

import (
	"math/bits"
	"time"
)

// A set has a bit for each value of a field.
type set uint64

func (s set) has(n int) bool { return s&(1<<n) != 0 }

// untilNext returns the distance from n to the next value in s, or else to end.
func (s set) untilNext(n, end int) time.Duration {
	return time.Duration(min(bits.TrailingZeros64(uint64(s>>n)), end-n))
}

// fields says which wall-clock times match an expression.
type fields struct {
	second, minute, hour, day, month, weekday set

	beforeLast set    // days before the last one of the month
	nthWeekday [6]set // by the week of the month; see lastWeek

	eitherDay bool // neither day field starts with a star
	fixedTime bool // neither the minute nor the hour starts with a star
}

// nextMatch returns the first matching time from t on, if there is one before limit. Both
// t and the result are wall-clock times in UTC.
func (f fields) nextMatch(t, limit time.Time) (time.Time, bool) {
	for t.Before(limit) {
		switch year, month, day := t.Date(); {
		case !f.month.has(int(month)):
			t = time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
		case !f.matchesDay(t):
			t = time.Date(year, month, day+1, 0, 0, 0, 0, time.UTC)
		case !f.hour.has(t.Hour()):
			t = t.Truncate(time.Hour).Add(f.hour.untilNext(t.Hour(), 24) * time.Hour)
		case !f.minute.has(t.Minute()):
			t = t.Truncate(time.Minute).Add(f.minute.untilNext(t.Minute(), 60) * time.Minute)
		case !f.second.has(t.Second()):
			t = t.Add(f.second.untilNext(t.Second(), 60) * time.Second)
		default:
			return t, true
		}
	}
	return time.Time{}, false
}
