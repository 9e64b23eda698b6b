package timeline

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// MissedBefore returns a warning if the ticks just before that of run had no run, and otherwise "".
// It then reads the job's state, because the ticks of a pause do not count.
func MissedBefore(ctx context.Context, locks *holdfast.Client, run *holdfast.Run, tick holdfast.Tick) string {
	previous := run.Previous()
	if previous.Tick.IsZero() || previous.Schedule != tick.Schedule || previous.Due.After(tick.Previous) {
		return ""
	}
	due := previous.Due
	if state, _ := admin.Of(locks).Job(run.Name()).State(ctx); state.Skips(due) { // Without the state, it warns.
		due = state.Due
	}
	if due.IsZero() || due.After(tick.Previous) {
		return ""
	}
	first, last := due.In(tick.Time.Location()).Format(time.RFC3339), tick.Previous.Format(time.RFC3339)
	if first == last {
		return fmt.Sprintf("%q had no run for tick %s", run.Name(), first)
	}
	return fmt.Sprintf("%q had no run for the ticks from %s to %s", run.Name(), first, last)
}
