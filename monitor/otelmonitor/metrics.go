package otelmonitor

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/classify"
	"github.com/holdfast-go/holdfast/monitor/internal/group"
)

// metrics has the instruments of one monitor.
type metrics struct {
	wait, hold    metric.Float64Histogram
	held, waiting metric.Int64UpDownCounter

	losses, requestFailures, renewalFailures, lateRenewals, blocked, deadlocks, leaks metric.Int64Counter

	groupOf func(name string) string
	groups  *group.Table[*attributes]
}

// attributes are the attribute sets of one group, which are costly to build for each event.
type attributes struct {
	plain, acquire, release metric.MeasurementOption

	outcomes [len(classify.Outcomes)]metric.MeasurementOption
	causes   [len(classify.Causes)]metric.MeasurementOption
}

func newMetrics(meter metric.Meter, groupOf func(string) string) *metrics {
	histogram := func(name, description string) metric.Float64Histogram {
		h, err := meter.Float64Histogram(name, metric.WithUnit("s"), metric.WithDescription(description),
			metric.WithExplicitBucketBoundaries(classify.Buckets()...))
		return usable[metric.Float64Histogram](h, err, noop.Float64Histogram{})
	}
	upDown := func(name, unit, description string) metric.Int64UpDownCounter {
		c, err := meter.Int64UpDownCounter(name, metric.WithUnit(unit), metric.WithDescription(description))
		return usable[metric.Int64UpDownCounter](c, err, noop.Int64UpDownCounter{})
	}
	counter := func(name, unit, description string) metric.Int64Counter {
		c, err := meter.Int64Counter(name, metric.WithUnit(unit), metric.WithDescription(description))
		return usable[metric.Int64Counter](c, err, noop.Int64Counter{})
	}
	m := &metrics{
		wait:            histogram("holdfast.wait.duration", "Duration of calls to acquire a lock."),
		hold:            histogram("holdfast.hold.duration", "Time from the grant of a lock to its release or loss."),
		held:            upDown("holdfast.locks.held", "{lock}", "Locks that are held."),
		waiting:         upDown("holdfast.calls.waiting", "{call}", "Calls that are waiting for a lock."),
		losses:          counter("holdfast.losses", "{loss}", "Holds that ended other than by their release."),
		requestFailures: counter("holdfast.request.failures", "{request}", "Failed requests of waiting calls and of Unlock."),
		renewalFailures: counter("holdfast.renewal.failures", "{renewal}", "Renewals that failed."),
		lateRenewals:    counter("holdfast.late_renewals", "{renewal}", "Renewals that were confirmed more than a third of the TTL late."),
		blocked:         counter("holdfast.blocked_calls", "{call}", "Calls that timed out behind a hold that was older than a minute."),
		deadlocks:       counter("holdfast.deadlocks", "{call}", "Waiting calls that were found in a deadlock."),
		leaks:           counter("holdfast.leaks", "{lease}", "Leases that were garbage collected without Unlock, and stay renewed."),
		groupOf:         groupOf,
	}
	m.groups = group.NewTable(m.addGroup)
	return m
}

// usable reports err and replaces a missing instrument. The SDK returns a working one even
// with an error.
func usable[T any](instrument T, err error, fallback T) T {
	if err != nil {
		otel.Handle(err)
	}
	if any(instrument) == nil {
		return fallback
	}
	return instrument
}

// addGroup starts a group's counters at zero, so that their first increase is visible.
func (m *metrics) addGroup(label string) *attributes {
	with := func(attrs ...attribute.KeyValue) metric.MeasurementOption {
		if label != "" {
			attrs = append(attrs, groupKey.String(label))
		}
		return metric.WithAttributeSet(attribute.NewSet(attrs...))
	}
	ctx := context.Background()
	a := &attributes{plain: with(), acquire: with(operationKey.String("acquire")), release: with(operationKey.String("release"))}
	for i, outcome := range classify.Outcomes {
		a.outcomes[i] = with(outcomeKey.String(outcome))
	}
	for i, cause := range classify.Causes {
		a.causes[i] = with(causeKey.String(cause))
		m.losses.Add(ctx, 0, a.causes[i])
	}
	m.held.Add(ctx, 0, a.plain)
	m.waiting.Add(ctx, 0, a.plain)
	m.requestFailures.Add(ctx, 0, a.acquire)
	m.requestFailures.Add(ctx, 0, a.release)
	m.renewalFailures.Add(ctx, 0, a.plain)
	m.lateRenewals.Add(ctx, 0, a.plain)
	m.blocked.Add(ctx, 0, a.plain)
	m.deadlocks.Add(ctx, 0, a.plain)
	m.leaks.Add(ctx, 0, a.plain)
	return a
}

func (m *metrics) record(ctx context.Context, e holdfast.Event) {
	a := m.groups.Get(m.groupOf, e.Name)
	switch e.Kind {
	case holdfast.Requested:
		m.waiting.Add(ctx, 1, a.plain)
	case holdfast.Acquired, holdfast.Waited:
		m.waiting.Add(ctx, -1, a.plain)
		m.wait.Record(ctx, e.Waited.Seconds(), a.outcomes[classify.OutcomeOf(e.Err)])
		if e.Kind == holdfast.Acquired && !e.Nested {
			m.held.Add(ctx, 1, a.plain)
		}
		if classify.Blocked(e.Err) {
			m.blocked.Add(ctx, 1, a.plain)
		}
	case holdfast.AcquireFailed:
		m.requestFailures.Add(ctx, 1, a.acquire)
	case holdfast.Released:
		if classify.ReleaseFailed(e) {
			m.requestFailures.Add(ctx, 1, a.release)
		}
	case holdfast.RenewalFailed:
		m.renewalFailures.Add(ctx, 1, a.plain)
	case holdfast.RenewedLate:
		m.lateRenewals.Add(ctx, 1, a.plain)
	case holdfast.Deadlocked:
		m.deadlocks.Add(ctx, 1, a.plain)
	case holdfast.Leaked:
		m.leaks.Add(ctx, 1, a.plain)
	}
	if e.Ends {
		m.held.Add(ctx, -1, a.plain)
		m.hold.Record(ctx, e.Held.Seconds(), a.plain)
		if cause, lost := classify.Loss(e); lost {
			m.losses.Add(ctx, 1, a.causes[cause])
		}
	}
}
