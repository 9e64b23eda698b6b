package record

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// Merge returns the value that stands for two of one name, which were written without regard to
// each other. That is the later one, but it neither ends a pause of the earlier one, nor opens a
// round of a latch that it has not seen.
func Merge(a, b driver.Value) driver.Value {
	if a.Version == 0 || b.Version != 0 && b.Age < a.Age {
		a, b = b, a
	}
	if b.Version == 0 {
		return a
	}
	later, _ := decode(a) // The caller's own decode reports damage.
	earlier, _ := decode(b)
	sawRound := later.Round == earlier.Round || later.lists(earlier.Round)
	switch {
	case earlier.Count > 0 && later.Kind == Latch && later.Count == 0 && !sawRound:
		return b
	case later.Job != nil && earlier.Job.lastPauseChange().After(later.Job.lastPauseChange()):
		later.Job.Pauses = earlier.Job.Pauses
		a.Data = later.encodeRuns()
	}
	return a
}

// lastPauseChange returns when the job was last paused or resumed. The state may be nil.
func (s *JobState) lastPauseChange() time.Time {
	if s == nil || len(s.Pauses) == 0 {
		return time.Time{}
	}
	return clock.Later(s.Pauses[0].Since, s.Pauses[0].Until)
}
