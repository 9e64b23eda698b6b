package otelmonitor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/monitor/otelmonitor"
)

// The tests in the parent directory check the values of the metrics.

type env struct {
	lab      *holdfasttest.Lab
	c, rival *holdfasttest.Client
	ctx      context.Context // has the caller's span
}

// spans runs f in virtual time and returns the spans, which must be children of the caller's.
func spans(t *testing.T, f func(*testing.T, env)) (ended []sdktrace.ReadOnlySpan) {
	synctest.Test(t, func(t *testing.T) {
		recorder := tracetest.NewSpanRecorder()
		provider := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder))
		ctx, caller := provider.Tracer("test").Start(t.Context(), "caller")
		lab := holdfasttest.New()
		defer lab.Close()
		m := otelmonitor.New(&otelmonitor.Options{TracerProvider: provider, MeterProvider: noop.NewMeterProvider()})
		f(t, env{lab, lab.Client(&holdfast.Options{Monitors: []holdfast.Monitor{m}}), lab.Client(nil), ctx})
		synctest.Wait()
		ended = recorder.Ended()
		for _, s := range ended {
			if !s.Parent().Equal(caller.SpanContext()) {
				t.Errorf("%s is not a child of the caller's span", s.Name())
			}
		}
	})
	return ended
}

func attributeOf(s sdktrace.ReadOnlySpan, key string) string {
	for _, kv := range s.Attributes() {
		if string(kv.Key) == key {
			return fmt.Sprint(kv.Value.AsInterface())
		}
	}
	return ""
}

// work returns a function that holds a lock for d, or until it is lost.
func work(d time.Duration) func(context.Context, *holdfast.Lease) error {
	return func(ctx context.Context, _ *holdfast.Lease) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
			synctest.Wait()
		}
		return nil
	}
}

func TestSpanTimesAndAttributes(t *testing.T) {
	var start time.Time
	var lease *holdfast.Lease
	var owner string
	ended := spans(t, func(t *testing.T, e env) {
		start, owner = time.Now(), e.c.ID()[:8]
		go e.rival.Do(t.Context(), "a", work(2*time.Second))
		synctest.Wait()
		e.c.RWMutex("a", nil).RDo(e.ctx, func(ctx context.Context, l *holdfast.Lease) error {
			lease = l
			return work(time.Minute)(ctx, l)
		})
	})
	var got []string
	for _, s := range ended {
		got = append(got, fmt.Sprint(s.Name(), " ", s.StartTime().Sub(start), " ", s.EndTime().Sub(start)))
		for key, want := range map[string]string{
			"holdfast.lock.name": "a", "holdfast.lock.kind": "read", "holdfast.token": fmt.Sprint(lease.Token()), "holdfast.owner": owner,
		} {
			if got := attributeOf(s, key); got != want {
				t.Errorf("%s: %s is %q, want %q", s.Name(), key, got, want)
			}
		}
	}
	if want := []string{"holdfast.wait 0s 2s", "holdfast.hold 2s 1m2s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSpanStatus(t *testing.T) {
	withFault := func(fault func(env)) func(*testing.T, env) {
		return func(_ *testing.T, e env) {
			time.AfterFunc(time.Second, func() { fault(e) })
			e.c.Do(e.ctx, "a", work(time.Hour))
		}
	}
	const acquired = "holdfast.wait Unset acquired; "
	for name, c := range map[string]struct {
		use  func(*testing.T, env)
		want string // for each span its status, outcome or cause, and error.type
	}{
		"busy": {func(t *testing.T, e env) {
			go e.rival.Do(t.Context(), "a", work(time.Hour))
			synctest.Wait()
			e.c.Mutex("a", nil).TryLock(e.ctx)
		}, "holdfast.wait Unset busy"},
		"store down": {func(_ *testing.T, e env) { e.c.Partition(); e.c.Mutex("a", nil).TryLock(e.ctx) }, "holdfast.wait Error error error"},
		"gone":       {withFault(func(e env) { e.lab.Lose("a") }), acquired + "holdfast.hold Error gone gone"},
		"expired":    {withFault(func(e env) { e.c.Partition() }), acquired + "holdfast.hold Error expired expired"},
		"revoked":    {withFault(func(e env) { e.lab.Revoke("a") }), acquired + "holdfast.hold Error revoked revoked"},
		"closed":     {withFault(func(e env) { e.c.Close(e.ctx) }), acquired + "holdfast.hold Unset closed"},
		"release failed": {func(_ *testing.T, e env) {
			e.c.Do(e.ctx, "a", func(context.Context, *holdfast.Lease) error { e.c.Partition(); return nil })
		}, acquired + "holdfast.hold Error release_failed"},
		"no parent": {func(t *testing.T, e env) { e.c.Do(t.Context(), "a", work(time.Second)) }, ""},
	} {
		var got []string
		for _, s := range spans(t, c.use) {
			words := fmt.Sprintln(s.Name(), s.Status().Code, attributeOf(s, "holdfast.outcome"), attributeOf(s, "holdfast.cause"), attributeOf(s, "error.type"))
			got = append(got, strings.Join(strings.Fields(words), " "))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestInvalidName(t *testing.T) {
	ended := spans(t, func(_ *testing.T, e env) { e.c.Do(e.ctx, "a\xff", work(0)) })
	if got := attributeOf(ended[0], "holdfast.lock.name"); got != "a\uFFFD" {
		t.Errorf("the name is %q, want valid UTF-8", got)
	}
}

func lockOnce(ctx context.Context, t *testing.T, m holdfast.Monitor) {
	lab := holdfasttest.New()
	defer lab.Close()
	if err := lab.Client(&holdfast.Options{Monitors: []holdfast.Monitor{m}}).Do(ctx, "a", work(0)); err != nil {
		t.Fatal(err)
	}
}

func TestGlobalProviders(t *testing.T) {
	recorder, reader := tracetest.NewSpanRecorder(), sdkmetric.NewManualReader()
	otel.SetTracerProvider(sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)))
	otel.SetMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader)))
	ctx, _ := otel.Tracer("test").Start(t.Context(), "caller")
	lockOnce(ctx, t, otelmonitor.New(nil))
	var data metricdata.ResourceMetrics
	if err := reader.Collect(ctx, &data); err != nil || len(data.ScopeMetrics) != 1 || len(recorder.Ended()) != 2 {
		t.Errorf("got %d scopes, %d spans and %v; want 1, 2 and no error", len(data.ScopeMetrics), len(recorder.Ended()), err)
	}
}

type (
	refusingProvider struct{ noop.MeterProvider }
	refusingMeter    struct{ noop.Meter }
)

var errRefused = errors.New("no counters")

func (refusingProvider) Meter(string, ...metric.MeterOption) metric.Meter { return refusingMeter{} }

func (refusingMeter) Int64Counter(string, ...metric.Int64CounterOption) (metric.Int64Counter, error) {
	return nil, errRefused
}

func TestRefusedInstrument(t *testing.T) {
	var got error
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { got = err }))
	lockOnce(t.Context(), t, otelmonitor.New(&otelmonitor.Options{MeterProvider: refusingProvider{}}))
	if got != errRefused {
		t.Errorf("the error handler got %v, want %v", got, errRefused)
	}
}
