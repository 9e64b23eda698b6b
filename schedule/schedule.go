// Package schedule computes the ticks of a cron expression, for [holdfast.Client.OnceAt].
//
// An expression has five fields (minute, hour, day of month, month, day of week), or six with
// the second first. A field is "*" or a list of numbers, names and ranges, each with an optional
// step, as in "1,15", "mon-fri" or "*/10". The expression may also be @yearly, @annually,
// @monthly, @weekly, @daily, @midnight or @hourly. "CRON_TZ=ZONE " before it sets the time zone.
//
// The day of the month may be "L" for the last one, or "L-2" for two days before it. The day of
// the week may be "FRI#3" for the third Friday, or "FRIL" for the last. A seventh field, the year,
// must be "*". For an interval, or the notation of Quartz or EventBridge, the error gives a
// replacement.
//
// The rules are those of Debian's cron:
//
//   - A day must match both day fields if one of them starts with "*", and otherwise either.
//   - If the minute or the hour starts with "*", every matching instant is a tick.
//   - Otherwise a time that daylight saving time skips has its tick at the change, and a time
//     that it repeats has its tick at the first occurrence.
package schedule

import (
	"fmt"
	"sort"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/record"
)

// horizon exceeds the longest gap between ticks: 40 years, for the 29th of February on a Sunday.
const horizon = 50 * 366 * 24 * time.Hour

// A Schedule is a parsed cron expression with its time zone. It is safe for concurrent use, and
// implements the Schedule of github.com/robfig/cron/v3.
type Schedule struct {
	fields
	expression string
	zone       *time.Location
	localZone  bool // as in holdfast.Tick
}

// String returns the expression with its zone, in the form that [Parse] reads.
func (s *Schedule) String() string { return "CRON_TZ=" + s.zone.String() + " " + s.expression }

// Tick returns the tick that a start at the given time belongs to. That is the next tick if it
// is within a tenth of the gap before it and at most a minute away, and otherwise the latest.
func (s *Schedule) Tick(start time.Time) holdfast.Tick {
	at, next := s.latest(start), s.Next(start)
	if next.Sub(start) <= record.Tolerance(next.Sub(at)) {
		at, next = next, s.Next(next)
	}
	return holdfast.Tick{Time: at, Next: next, Previous: s.latest(at.Add(-1)), Schedule: s.String(), LocalZone: s.localZone}
}

// Next returns the first tick after t, in the schedule's zone, or the zero time if there is none.
func (s *Schedule) Next(t time.Time) time.Time {
	limit := t.Add(horizon)
	// Each round searches a span in which the zone has one offset.
	for t = time.Unix(t.Unix()+1, 0).In(s.zone); t.Before(limit); {
		start, end := t.ZoneBounds()
		if !end.IsZero() && !end.After(t) { // as on the last day of a leap year
			end = t.Add(time.Hour)
		}
		from := wallTime(t)
		if s.fixedTime && !start.IsZero() {
			// Continue where the clock stopped before the change, so that each time counts once.
			if stopped := wallTime(start.Add(-time.Second)).Add(time.Second); t.Equal(start) || stopped.After(from) {
				from = stopped
			}
		}
		match, ok := s.nextMatch(from, limit)
		if !ok {
			break
		}
		if tick := t.Add(max(match.Sub(wallTime(t)), 0)); end.IsZero() || tick.Before(end) {
			return tick
		}
		t = end
	}
	return time.Time{}
}

// wallTime returns what the clock of t's zone shows, as a time in UTC.
func wallTime(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// latest returns the last tick that is not after t, or the zero time. It searches with Next, so
// that the two cannot disagree.
func (s *Schedule) latest(t time.Time) time.Time {
	after := func(seconds int) time.Time { return s.Next(t.Add(-time.Duration(seconds) * time.Second)) }
	found := func(seconds int) bool { return !after(seconds).After(t) }
	seconds := 1
	for ; !found(seconds); seconds *= 2 {
		if time.Duration(seconds)*time.Second > horizon/2 {
			seconds = int(horizon / time.Second)
			break
		}
	}
	if !found(seconds) {
		return time.Time{}
	}
	return after(sort.Search(seconds, found))
}

// Disagreement returns a warning if the given run was started with another schedule or zone,
// and otherwise "". Different spellings of the same ticks, such as UTC and Etc/UTC, agree.
func (s *Schedule) Disagreement(run holdfast.RunInfo) string {
	if run.Schedule == "" {
		return ""
	}
	// A zone may have no name that means the same here, so the run's own ticks are checked too.
	if s.latest(run.Tick).Equal(run.Tick) && s.Next(run.Tick).Equal(run.Due) {
		if run.Schedule == s.String() {
			return ""
		}
		if other, err := ParseIn(run.Schedule, s.zone); err == nil && other.fields == s.fields && s.sameTicks(other, run.Tick) {
			return ""
		}
	}
	return fmt.Sprintf("this machine has the schedule %q, but host %q ran tick %s of %q; use one schedule and zone on all machines",
		s, run.Host, run.Tick.Format(time.RFC3339), run.Schedule)
}

// sameTicks compares the next tick of two schedules on each day of the year that follows t.
func (s *Schedule) sameTicks(other *Schedule, t time.Time) bool {
	for day := range 366 {
		if at := t.AddDate(0, 0, day); !s.Next(at).Equal(other.Next(at)) {
			return false
		}
	}
	return true
}
