package claim

import (
	"fmt"
	"time"
)

const (
	// maxDelay is how far into a second a tick may start without a warning. Whole seconds of a
	// delay cannot be seen, so any clear fraction counts.
	maxDelay = 250 * time.Millisecond

	warningInterval = time.Hour
)

// punctuality looks for signs that ticks do not start in their scheduled second. Its own times
// are on the monotonic clock.
type punctuality struct {
	read, wall time.Time // when the scheduler's clock was last read, and what it showed
	started    time.Time // the latest tick
	unblocked  time.Time // the end of the latest run during whose last second no tick started
	warned     time.Time
}

// readClock returns by how much the scheduler's clock was stepped since the previous call.
func (p *punctuality) readClock(wall time.Time) (step time.Duration) {
	step = wall.Sub(p.wall) - time.Since(p.read)
	p.read, p.wall = time.Now(), wall.Round(0)
	return step
}

func (p *punctuality) runEnded() {
	if time.Since(p.started) >= time.Second-early {
		p.unblocked = time.Now()
	}
}

// tickStarted returns a warning, at most once per warningInterval. Only a job's first tick in
// a second is expected at its beginning.
func (p *punctuality) tickStarted(wall time.Time, first bool) error {
	step, delay := p.readClock(wall), time.Duration(wall.Add(early).Nanosecond())-early
	p.started = time.Now()
	var cause string
	switch {
	case step.Abs() > early:
		cause = fmt.Sprintf("the clock was stepped by %v", step.Round(time.Millisecond))
	case first && delay > maxDelay:
		cause = fmt.Sprintf("it started %v after a full second, so it is late or follows an interval", delay.Round(time.Millisecond))
	case time.Since(p.unblocked) < sameTick:
		cause = "it started just as another run ended, so it has probably waited for that"
	}
	if cause == "" || time.Since(p.warned) < warningInterval {
		return nil
	}
	p.warned = time.Now()
	return fmt.Errorf("%s; use NewJobs for a cron expression, or AtLeast for an interval", cause)
}
