// Package slogmonitor writes a client's events to a [slog.Logger].
//
// Add the result of [New] to holdfast.Options.Monitors. Routine events have the level Debug,
// so a healthy program logs nothing by default.
//
// Each message starts with "holdfast:". Its attributes are lock, kind, owner, fencing_token,
// outcome, cause, waited, held and error, where they apply.
//
//	Debug  requested, acquired, released, given back, stood back, standing by
//	Info   subscription up
//	Warn   acquire failed, release failed, renewal failed, renewed late, subscription down,
//	       staying out, leaked
//	Error  deadlocked, once for all calls that wait for one lock
//
// The levels of "not acquired" and "lost" depend on the outcome and the cause, as listed in
// docs/guides/monitoring.md.
package slogmonitor

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/monitor/internal/classify"
)

// A Monitor is a [holdfast.Monitor] that logs. Any number of clients may share one.
type Monitor struct {
	logger    *slog.Logger
	deadlocks deadlock.Repeats
}

// New returns a monitor that writes to logger, or to the current default logger if it is nil.
// The handler receives the context of the call that caused an event. It runs synchronously,
// so a handler that blocks delays renewals.
func New(logger *slog.Logger) *Monitor { return &Monitor{logger: logger} }

// Observe implements [holdfast.Monitor].
func (m *Monitor) Observe(ctx context.Context, e holdfast.Event) {
	if e.Kind == holdfast.Deadlocked && !m.deadlocks.IsNew(fmt.Sprint(e.Name, e.Err)) {
		return
	}
	logger := cmp.Or(m.logger, slog.Default())
	if level, message := describe(e); logger.Enabled(ctx, level) {
		logger.LogAttrs(ctx, level, "holdfast: "+message, attributes(e)...)
	}
}

var (
	outcomeLevels = [len(classify.Outcomes)]slog.Level{
		classify.Acquired: slog.LevelDebug,
		classify.Busy:     slog.LevelDebug,
		classify.Canceled: slog.LevelDebug,
		classify.Timeout:  slog.LevelInfo,
		classify.Error:    slog.LevelWarn,
		classify.Deadlock: slog.LevelError,
	}
	causeLevels = [len(classify.Causes)]slog.Level{
		classify.Closed:     slog.LevelInfo,
		classify.MaxHold:    slog.LevelWarn,
		classify.Revoked:    slog.LevelWarn,
		classify.NoProgress: slog.LevelError,
		classify.Expired:    slog.LevelError,
		classify.Gone:       slog.LevelError,
	}
)

func describe(e holdfast.Event) (slog.Level, string) {
	if cause, lost := classify.Loss(e); lost {
		return causeLevels[cause], "lost"
	}
	if classify.ReleaseFailed(e) {
		return slog.LevelWarn, "release failed"
	}
	level := slog.LevelDebug
	switch e.Kind {
	case holdfast.Waited:
		return outcomeLevels[classify.OutcomeOf(e.Err)], "not acquired"
	case holdfast.SubscriptionUp:
		level = slog.LevelInfo
	case holdfast.AcquireFailed, holdfast.RenewalFailed, holdfast.RenewedLate, holdfast.SubscriptionDown, holdfast.StayingOut, holdfast.Leaked:
		level = slog.LevelWarn
	case holdfast.Deadlocked:
		level = slog.LevelError
	}
	return level, e.Kind.String()
}

// attributes returns the fields of e that apply.
func attributes(e holdfast.Event) []slog.Attr {
	attrs := make([]slog.Attr, 0, 8)
	if e.LockKind != "" {
		attrs = append(attrs, slog.String("lock", e.Name), slog.String("kind", e.LockKind))
	}
	if e.Owner != "" {
		attrs = append(attrs, slog.String("owner", e.Owner))
	}
	if e.Token != 0 {
		attrs = append(attrs, slog.Int64("fencing_token", e.Token))
	}
	if e.Kind == holdfast.Waited {
		attrs = append(attrs, slog.String("outcome", classify.OutcomeOf(e.Err).String()))
	}
	if cause, lost := classify.Loss(e); lost {
		attrs = append(attrs, slog.String("cause", cause.String()))
	}
	if e.Waited > 0 {
		attrs = append(attrs, slog.Duration("waited", e.Waited))
	}
	if e.Held > 0 {
		attrs = append(attrs, slog.Duration("held", e.Held))
	}
	if e.Err != nil {
		attrs = append(attrs, slog.Any("error", e.Err))
	}
	return attrs
}
