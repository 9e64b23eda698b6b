package otelmonitor

import (
	"context"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/classify"
)

func (m *Monitor) traceWait(ctx context.Context, e holdfast.Event) {
	outcome, errorType := classify.OutcomeOf(e.Err), ""
	if outcome.Failed() {
		errorType = outcome.String()
	}
	m.span(ctx, "holdfast.wait", e, e.Waited, errorType, outcomeKey.String(outcome.String()))
}

func (m *Monitor) traceHold(ctx context.Context, e holdfast.Event) {
	var errorType string
	var attrs []attribute.KeyValue
	if cause, lost := classify.Loss(e); lost {
		attrs = append(attrs, causeKey.String(cause.String()))
		if !cause.Planned() {
			errorType = cause.String()
		}
	} else if classify.ReleaseFailed(e) {
		errorType = "release_failed"
	}
	m.span(ctx, "holdfast.hold", e, e.Held, errorType, attrs...)
}

// span records a span that has lasted for d and ends now, so no state is kept between events.
// It has the status Error unless errorType is empty.
func (m *Monitor) span(ctx context.Context, name string, e holdfast.Event, d time.Duration, errorType string, attrs ...attribute.KeyValue) {
	attrs = append(attrs, nameKey.String(validText(e.Name)), kindKey.String(e.LockKind))
	if e.Owner != "" {
		attrs = append(attrs, ownerKey.String(e.Owner), tokenKey.Int64(e.Token))
	}
	end := time.Now()
	_, span := m.tracer.Start(ctx, name, trace.WithTimestamp(end.Add(-d)), trace.WithAttributes(attrs...))
	if errorType != "" {
		description := errorType
		if e.Err != nil {
			description = validText(e.Err.Error())
		}
		span.SetAttributes(errorTypeKey.String(errorType))
		span.SetStatus(codes.Error, description)
	}
	span.End(trace.WithTimestamp(end))
}

// validText replaces invalid UTF-8, which a protobuf string cannot hold.
func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
