package group

import (
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/classify"
)

// A Counter adds n to a counter or a gauge.
type Counter func(ctx context.Context, n int64)

// A Histogram records a duration.
type Histogram func(ctx context.Context, seconds float64)

// Series are the metrics of one group. They are created together, so that each exists at
// zero and no event needs a lookup by labels.
type Series struct {
	Wait          [len(classify.Outcomes)]Histogram
	Hold          Histogram
	Held, Waiting Counter
	Losses        [len(classify.Causes)]Counter

	AcquireFailures, ReleaseFailures, RenewalFailures, LateRenewals, Blocked, Deadlocks, Leaks Counter
}

// Record updates the metrics with an event of a lock.
func (s *Series) Record(ctx context.Context, e holdfast.Event) {
	switch e.Kind {
	case holdfast.Requested:
		s.Waiting(ctx, 1)
	case holdfast.Acquired, holdfast.Waited:
		s.Waiting(ctx, -1)
		s.Wait[classify.OutcomeOf(e.Err)](ctx, e.Waited.Seconds())
		if e.Kind == holdfast.Acquired && !e.Nested {
			s.Held(ctx, 1)
		}
		if classify.Blocked(e.Err) {
			s.Blocked(ctx, 1)
		}
	case holdfast.AcquireFailed:
		s.AcquireFailures(ctx, 1)
	case holdfast.Released:
		if classify.ReleaseFailed(e) {
			s.ReleaseFailures(ctx, 1)
		}
	case holdfast.RenewalFailed:
		s.RenewalFailures(ctx, 1)
	case holdfast.RenewedLate:
		s.LateRenewals(ctx, 1)
	case holdfast.Deadlocked:
		s.Deadlocks(ctx, 1)
	case holdfast.Leaked:
		s.Leaks(ctx, 1)
	}
	if e.Ends {
		s.Held(ctx, -1)
		s.Hold(ctx, e.Held.Seconds())
		if cause, lost := classify.Loss(e); lost {
			s.Losses[cause](ctx, 1)
		}
	}
}
