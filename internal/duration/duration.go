// Package duration parses the durations in flags and store URLs.
package duration

import (
	"errors"
	"math"
	"strings"
	"time"
	"unicode"
)

// ErrMissingUnit is the error for a number without a unit.
var ErrMissingUnit = errors.New("missing unit; use a duration such as 500ms, 30s or 1h30m")

var (
	errSyntax    = errors.New("expected a duration such as 30s")
	errUnit      = errors.New("unknown unit; use ms, s, m, h, d or w")
	errAmbiguous = errors.New("the unit M could mean minutes or months; use m for minutes")
	errCalendar  = errors.New("months and years vary in length; use days, as in 30d")
	errComma     = errors.New("a comma is not allowed; write a fraction as in 1.5s")
	errRange     = errors.New("longer than 292 years; use a shorter duration")
)

// Parse parses a duration. It accepts all that [time.ParseDuration] does, and also days
// of 24 hours, weeks, units that are spelled out or in upper case, and white space: 1d,
// 1w, 5min, 10S, "1h 30m". The result may be zero or negative. Errors never quote s.
func Parse(s string) (time.Duration, error) {
	s = strings.TrimSpace(s)
	if d, err := time.ParseDuration(s); err == nil {
		return d, nil
	}
	s, negative := strings.CutPrefix(s, "-")
	if !negative {
		s = strings.TrimPrefix(s, "+")
	}
	var total time.Duration
	for more := true; more; more = s != "" {
		d, rest, err := parseTerm(s)
		if err != nil {
			return 0, err
		}
		if d > math.MaxInt64-total {
			return 0, errRange
		}
		total, s = total+d, rest
	}
	if negative {
		return -total, nil
	}
	return total, nil
}

// parseTerm parses the number and the unit at the start of s.
func parseTerm(s string) (d time.Duration, rest string, err error) {
	number, rest := cutWhile(s, func(c rune) bool { return c == '.' || '0' <= c && c <= '9' })
	name, rest := cutWhile(rest, unicode.IsLetter)
	switch {
	case number == "" || number == "." || strings.Count(number, ".") > 1:
		return 0, "", errSyntax
	case name == "" && rest == "":
		return 0, "", ErrMissingUnit
	case name == "" && rest[0] == ',':
		return 0, "", errComma
	case name == "":
		return 0, "", errSyntax
	}
	unit, factor, err := lookupUnit(name)
	if err != nil {
		return 0, "", err
	}
	if d, err = time.ParseDuration(number + unit); err != nil || d > math.MaxInt64/factor {
		return 0, "", errRange
	}
	return d * factor, rest, nil
}

// cutWhile splits s before the first rune that does not match, and drops white space there.
func cutWhile(s string, match func(rune) bool) (prefix, rest string) {
	rest = strings.TrimLeftFunc(s, match)
	return s[:len(s)-len(rest)], strings.TrimSpace(rest)
}

// lookupUnit returns a unit as a multiple of one that package time knows.
func lookupUnit(name string) (unit string, factor time.Duration, err error) {
	if name == "M" {
		return "", 0, errAmbiguous
	}
	switch strings.ToLower(name) {
	case "ns", "nsec", "nanosecond", "nanoseconds":
		return "ns", 1, nil
	case "us", "µs", "μs", "usec", "microsecond", "microseconds":
		return "us", 1, nil
	case "ms", "msec", "msecs", "millis", "millisecond", "milliseconds":
		return "ms", 1, nil
	case "s", "sec", "secs", "second", "seconds":
		return "s", 1, nil
	case "m", "min", "mins", "minute", "minutes":
		return "m", 1, nil
	case "h", "hr", "hrs", "hour", "hours":
		return "h", 1, nil
	case "d", "day", "days":
		return "h", 24, nil
	case "w", "wk", "wks", "week", "weeks":
		return "h", 7 * 24, nil
	case "mo", "mon", "month", "months", "y", "yr", "yrs", "year", "years":
		return "", 0, errCalendar
	}
	return "", 0, errUnit
}
