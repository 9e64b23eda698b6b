// Package otelmonitor reports a client's locks as OpenTelemetry metrics and spans.
//
// Add the result of [New] to holdfast.Options.Monitors. docs/guides/monitoring.md lists the metrics
// and spans.
//
// Both spans have the attributes holdfast.lock.name and holdfast.lock.kind, and after a grant
// holdfast.owner and holdfast.token. A span has the status Error and an error.type if
// holdfast.outcome is "error" or "deadlock", if holdfast.cause is set and is neither "closed" nor
// "max_hold", or if the release has failed. A span is recorded when it ends, so a call that is
// still waiting shows only in the metrics.
package otelmonitor

import (
	"cmp"
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/group"
)

// scope is the name of the instrumentation scope.
const scope = "github.com/holdfast-go/holdfast/monitor/otelmonitor"

const (
	groupKey     = attribute.Key("holdfast.group")
	outcomeKey   = attribute.Key("holdfast.outcome")
	causeKey     = attribute.Key("holdfast.cause")
	operationKey = attribute.Key("holdfast.operation")
	nameKey      = attribute.Key("holdfast.lock.name")
	kindKey      = attribute.Key("holdfast.lock.kind")
	tokenKey     = attribute.Key("holdfast.token")
	ownerKey     = attribute.Key("holdfast.owner")
	errorTypeKey = attribute.Key("error.type")
)

// Options configures a Monitor. A nil *Options selects the defaults.
type Options struct {
	// MeterProvider receives the metrics, and TracerProvider the spans. The defaults are the
	// global providers. Pass a provider from a noop package to turn either off.
	MeterProvider  metric.MeterProvider
	TracerProvider trace.TracerProvider

	// Group maps a lock's name to the metrics' attribute "holdfast.group", which is absent by
	// default. It is called concurrently for each event, and must always return the same
	// result for a name. After 50 groups, further ones share the value "overflow".
	Group func(name string) string
}

// A Monitor is a [holdfast.Monitor] that records OpenTelemetry metrics and spans. Any number
// of clients may share one.
type Monitor struct {
	groupOf func(name string) string
	groups  *group.Table
	tracer  trace.Tracer
}

// New returns a monitor. Set the global MeterProvider first, because it does not receive
// earlier measurements, such as the counters' initial zeros. If the provider rejects an
// instrument, New passes the error to [otel.Handle].
func New(o *Options) *Monitor {
	o = cmp.Or(o, new(Options))
	meter := cmp.Or(o.MeterProvider, otel.GetMeterProvider()).Meter(scope)
	tracer := cmp.Or(o.TracerProvider, otel.GetTracerProvider()).Tracer(scope)
	return &Monitor{groupOf: o.Group, groups: newMetrics(meter), tracer: tracer}
}

// Observe implements [holdfast.Monitor].
func (m *Monitor) Observe(ctx context.Context, e holdfast.Event) {
	if e.LockKind == "" { // the event concerns no lock
		return
	}
	m.groups.Get(m.groupOf, e.Name).Record(ctx, e)
	// Without a parent, each wait and each hold would be a trace of its own.
	if !trace.SpanContextFromContext(ctx).IsValid() {
		return
	}
	switch {
	case e.Kind == holdfast.Acquired || e.Kind == holdfast.Waited:
		m.traceWait(ctx, e)
	case e.Ends:
		m.traceHold(ctx, e)
	}
}
