package wait

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// QuietWhileBusy wraps an observer that prints warnings. Without --wait, [Waiter.Retry] does not
// warn of SQLite's other writers until BusyTimeout has passed. This applies the same rule to
// the library's retries, because cron mails whatever a successful run prints.
func (w *Waiter) QuietWhileBusy(report func(context.Context, holdfast.Event)) func(context.Context, holdfast.Event) {
	if w.Wait > 0 || w.Out.JSON {
		return report
	}
	start := time.Now()
	return func(ctx context.Context, e holdfast.Event) {
		busy := e.Kind == holdfast.AcquireFailed && errors.Is(e.Err, sqlitestore.ErrBusy)
		if !busy || time.Since(start) >= BusyTimeout {
			report(ctx, e)
		}
	}
}
