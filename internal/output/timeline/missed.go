package timeline

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
)

// MissedBefore returns a warning if the ticks just before that of run had no run, and otherwise "".
func MissedBefore(run *holdfast.Run, tick holdfast.Tick) string {
	previous := run.Previous()
	if previous.Tick.IsZero() || previous.Due.IsZero() {
		return ""
	}
	if previous.Schedule != tick.Schedule || previous.Due.After(tick.Previous) {
		return ""
	}
	first, last := previous.Due.In(tick.Time.Location()).Format(time.RFC3339), tick.Previous.Format(time.RFC3339)
	if first == last {
		return fmt.Sprintf("%q had no run for tick %s", run.Name(), first)
	}
	return fmt.Sprintf("%q had no run for the ticks from %s to %s", run.Name(), first, last)
}
