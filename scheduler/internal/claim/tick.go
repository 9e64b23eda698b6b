package claim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// early is how long before its second a tick may start, as after a correction of the clock.
	early = 100 * time.Millisecond

	// maxDelay is how far into its second a tick still looks like one of a cron expression.
	maxDelay = 250 * time.Millisecond

	// sameTick is the time within which two calls mean one tick, as when schedulers share a Guard.
	sameTick = 50 * time.Millisecond

	// maxJobs bounds the memory of a scheduler that makes up a name for each job.
	maxJobs = 20_000
)

// An instant is a reading of two clocks.
type instant struct {
	wall time.Time // the scheduler's
	mono time.Time // this process's, which is never stepped
}

// A tick is one start of a job by this machine's scheduler.
type tick struct {
	instant
	previous instant // the job's tick before, or else the Guard's creation
	first    bool    // there is no tick before
	number   int     // among the job's ticks in this second, from 1

	covered      bool // it was skipped for another machine's run; see isCoveredBy
	afterCovered bool // so was the tick before
}

// second returns the Unix time for which a tick that starts at t was scheduled.
func second(t time.Time) int64 { return t.Add(early).Unix() }

// isPunctual reports whether t is about a whole second, minute or other unit.
func isPunctual(t time.Time, unit time.Duration) bool {
	return t.Sub(t.Add(early).Truncate(unit)) <= maxDelay
}

// isOnTheDot reports whether both this tick and the previous one are punctual.
func (t tick) isOnTheDot(unit time.Duration) bool {
	return isPunctual(t.wall, unit) && isPunctual(t.previous.wall, unit)
}

// claimName names the tick by its second of the minute, and numbers any further ticks in that second.
func (t tick) claimName(job string) string {
	if t.number > 1 {
		return fmt.Sprintf("%s@%02d.%d", job, second(t.wall)%60, t.number)
	}
	return fmt.Sprintf("%s@%02d", job, second(t.wall)%60)
}

// gap is the job's interval, if it has one.
func (t tick) gap() time.Duration { return t.mono.Sub(t.previous.mono) }

// isCoveredBy reports whether the last run makes the tick unnecessary. That is so if another machine
// has started it since the previous tick here, which needs no knowledge of the schedule. The machine
// that ran last is never covered, so a cron expression keeps all its ticks, however uneven they are.
func (t tick) isCoveredBy(last record.Record) bool {
	switch {
	case last.Token == 0:
		return false
	case last.SinceStart() >= time.Since(t.previous.mono): // No wrong clock can stop the job for longer.
		return false
	case !last.Started.After(t.previous.wall):
		return false
	case t.mayShareSecondWithPrevious(last):
		return false
	}
	return !t.isLaterCronTick(last)
}

// mayShareSecondWithPrevious reports whether the run may be that of the previous tick, on a machine
// that has started it a moment later.
func (t tick) mayShareSecondWithPrevious(run record.Record) bool {
	before := second(t.previous.wall)
	if t.first || second(run.Started) != before || second(t.wall) == before {
		return false
	}
	// The ticks of an interval can share a second too, but are covered time after time.
	return !t.afterCovered || t.isOnTheDot(time.Second)
}

// isLaterCronTick reports whether the tick seems to be of a cron expression, and the run not to be for
// it. The run was then started by hand, or before the job was added here, and its machine may be gone.
func (t tick) isLaterCronTick(run record.Record) bool {
	sameInterval := (t.gap() - run.Period).Abs() <= time.Second
	switch {
	case sameInterval || second(run.Started) >= second(t.wall):
		return false
	case !t.first:
		return t.isOnTheDot(time.Minute)
	case isPunctual(t.wall, time.Minute):
		return true
	}
	periodOver := run.SinceStart() >= run.Period-record.Tolerance(run.Period)
	return periodOver && isPunctual(t.wall, time.Second)
}

// A history has the latest tick of each job.
type history struct {
	since  instant // no job outside latest has had a tick since
	latest map[string]tick
}

// add returns the tick that a call at the given instant belongs to.
func (h *history) add(job string, now instant) tick {
	last, known := h.latest[job]
	sameSecond := known && second(last.wall) == second(now.wall)
	if sameSecond && now.wall.Sub(last.wall) < sameTick {
		return last
	}
	t := tick{instant: now, previous: last.instant, number: 1, afterCovered: last.covered}
	if sameSecond {
		t.number = last.number + 1
	}
	if !known {
		h.makeRoom()
		t.previous, t.first = h.since, true
	}
	h.latest[job] = t
	return t
}

// noteCovered records that a tick was skipped for another machine's run.
func (h *history) noteCovered(job string, t tick) {
	if h.latest[job] == t {
		t.covered = true
		h.latest[job] = t
	}
}

// makeRoom forgets the older half of too many jobs.
func (h *history) makeRoom() {
	if len(h.latest) < maxJobs {
		return
	}
	ticks := slices.SortedFunc(maps.Values(h.latest), func(a, b tick) int { return a.mono.Compare(b.mono) })
	h.since = ticks[len(ticks)/2].instant
	maps.DeleteFunc(h.latest, func(_ string, t tick) bool { return !t.mono.After(h.since.mono) })
}
