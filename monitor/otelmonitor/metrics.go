package otelmonitor

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/holdfast-go/holdfast/monitor/internal/classify"
	"github.com/holdfast-go/holdfast/monitor/internal/group"
)

// newMetrics creates the instruments of one monitor.
func newMetrics(meter metric.Meter) *group.Table {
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
	var (
		wait            = histogram("holdfast.wait.duration", "Duration of calls to acquire a lock.")
		hold            = histogram("holdfast.hold.duration", "Time from the grant of a lock to its release or loss.")
		held            = upDown("holdfast.locks.held", "{lock}", "Locks that are held.")
		waiting         = upDown("holdfast.calls.waiting", "{call}", "Calls that are waiting for a lock.")
		losses          = counter("holdfast.losses", "{loss}", "Holds that ended other than by their release.")
		requestFailures = counter("holdfast.request.failures", "{request}", "Failed requests of waiting calls and of Unlock.")
		renewalFailures = counter("holdfast.renewal.failures", "{renewal}", "Renewals that failed.")
		lateRenewals    = counter("holdfast.late_renewals", "{renewal}", "Renewals that were confirmed more than a third of the TTL late.")
		blocked         = counter("holdfast.blocked_calls", "{call}", "Calls that timed out behind a hold that was older than a minute.")
		deadlocks       = counter("holdfast.deadlocks", "{call}", "Waiting calls that were found in a deadlock.")
		leaks           = counter("holdfast.leaks", "{lease}", "Leases that were garbage collected without Unlock, and stay renewed.")
	)
	return group.NewTable(func(label string) *group.Series {
		// Attribute sets are costly to build for each event.
		with := func(attrs ...attribute.KeyValue) metric.MeasurementOption {
			if label != "" {
				attrs = append(attrs, groupKey.String(label))
			}
			return metric.WithAttributeSet(attribute.NewSet(attrs...))
		}
		s := &group.Series{
			Hold:            recordIn(hold, with()),
			Held:            addTo(held, with()),
			Waiting:         addTo(waiting, with()),
			AcquireFailures: addTo(requestFailures, with(operationKey.String("acquire"))),
			ReleaseFailures: addTo(requestFailures, with(operationKey.String("release"))),
			RenewalFailures: addTo(renewalFailures, with()),
			LateRenewals:    addTo(lateRenewals, with()),
			Blocked:         addTo(blocked, with()),
			Deadlocks:       addTo(deadlocks, with()),
			Leaks:           addTo(leaks, with()),
		}
		for i, outcome := range classify.Outcomes {
			s.Wait[i] = recordIn(wait, with(outcomeKey.String(outcome)))
		}
		for i, cause := range classify.Causes {
			s.Losses[i] = addTo(losses, with(causeKey.String(cause)))
		}
		return s
	})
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

type adder interface {
	Add(context.Context, int64, ...metric.AddOption)
}

// addTo starts a counter at zero, so that its first increase is visible.
func addTo(c adder, attrs metric.AddOption) group.Counter {
	c.Add(context.Background(), 0, attrs)
	return func(ctx context.Context, n int64) { c.Add(ctx, n, attrs) }
}

func recordIn(h metric.Float64Histogram, attrs metric.RecordOption) group.Histogram {
	return func(ctx context.Context, seconds float64) { h.Record(ctx, seconds, attrs) }
}
