package compat

// This file pins the library's names that the compiler cannot check.

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/monitor/otelmonitor"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
	"github.com/holdfast-go/holdfast/shard"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

// wantNames checks that got has each of the names, which are separated by white space.
func wantNames(t *testing.T, got []string, names string) {
	t.Helper()
	for name := range strings.FieldsSeq(names) {
		if !slices.Contains(got, name) {
			t.Errorf("%s is missing from %v", name, slices.Compact(slices.Sorted(slices.Values(got))))
		}
	}
}

// run --json derives event names from EventKind.String, so it cannot be reworded.
func TestEventNames(t *testing.T) {
	var names []string
	for kind := range holdfast.EventKind(64) {
		names = append(names, strings.ReplaceAll(kind.String(), " ", "_"))
	}
	wantNames(t, names, "acquire_failed renewed_late renewal_failed subscription_down subscription_up given_back deadlocked staying_out")
}

// lockOnce acquires and releases a lock under a monitor.
func lockOnce(ctx context.Context, t *testing.T, m holdfast.Monitor) {
	c, err := holdfast.Open(ctx, "memory:", &holdfast.Options{Monitors: []holdfast.Monitor{m}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	if err := c.Do(ctx, "job", func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
		t.Fatal(err)
	}
}

func oneGroup(string) string { return "jobs" }

func TestPrometheusNames(t *testing.T) {
	registry := prometheus.NewRegistry()
	lockOnce(t.Context(), t, prommonitor.New(&prommonitor.Options{Registerer: registry, Group: oneGroup}))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, family := range families {
		names = append(names, family.GetName())
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				names = append(names, family.GetName()+":"+label.GetName(), label.GetName()+"="+label.GetValue())
			}
		}
	}
	wantNames(t, names, `holdfast_wait_duration_seconds:outcome holdfast_hold_duration_seconds holdfast_locks_held
		holdfast_calls_waiting holdfast_losses_total:cause holdfast_renewal_failures_total holdfast_late_renewals_total
		holdfast_request_failures_total:operation holdfast_deadlocks_total holdfast_leaks_total holdfast_blocked_calls_total group=jobs
		outcome=acquired outcome=busy outcome=canceled outcome=timeout outcome=error outcome=deadlock
		cause=closed cause=max_hold cause=revoked cause=expired cause=gone cause=no_progress operation=acquire operation=release`)
}

func TestOpenTelemetryNames(t *testing.T) {
	reader, spans := sdkmetric.NewManualReader(), tracetest.NewSpanRecorder()
	tracers := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))
	ctx, _ := tracers.Tracer("test").Start(t.Context(), "parent")
	lockOnce(ctx, t, otelmonitor.New(&otelmonitor.Options{
		MeterProvider: sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader)), TracerProvider: tracers, Group: oneGroup,
	}))
	var data metricdata.ResourceMetrics
	if err := reader.Collect(ctx, &data); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, scope := range data.ScopeMetrics {
		for _, metric := range scope.Metrics {
			names = append(names, metric.Name)
			sum, _ := metric.Data.(metricdata.Sum[int64])
			for _, point := range sum.DataPoints {
				for _, attribute := range point.Attributes.ToSlice() {
					names = append(names, string(attribute.Key))
				}
			}
		}
	}
	for _, span := range spans.Ended() {
		names = append(names, span.Name())
		for _, attribute := range span.Attributes() {
			names = append(names, string(attribute.Key))
		}
	}
	wantNames(t, names, `holdfast.wait.duration holdfast.hold.duration holdfast.locks.held holdfast.calls.waiting holdfast.losses
		holdfast.renewal.failures holdfast.late_renewals holdfast.request.failures holdfast.deadlocks holdfast.leaks holdfast.blocked_calls
		holdfast.group holdfast.outcome holdfast.cause holdfast.operation
		holdfast.wait holdfast.hold holdfast.lock.name holdfast.lock.kind holdfast.owner holdfast.token`)
}

func TestFenceHeaders(t *testing.T) {
	name := func(*http.Request) string { return "job" }
	handler := fence.Handler(new(fence.Memory), name, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for _, test := range []struct {
		token, stale string
		status       int
	}{{"2", "", 200}, {"1", "true", 412}, {"", "", 400}} {
		r, w := httptest.NewRequest(http.MethodPost, "/", nil), httptest.NewRecorder()
		r.Header.Set("Holdfast-Name", "job")
		r.Header.Set("Holdfast-Token", test.token)
		handler.ServeHTTP(w, r)
		if w.Code != test.status || w.Header().Get("Holdfast-Stale") != test.stale {
			t.Errorf("%+v: got status %d and headers %v", test, w.Code, w.Header())
		}
	}
}

func TestShardNames(t *testing.T) { synctest.Test(t, testShardNames) }

func testShardNames(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	var names []string
	_ = shard.New(c, "group", 1, nil).Run(ctx, func(ctx context.Context, _ int, _ *holdfast.Lease) error {
		defer cancel()
		for _, name := range []string{"group", "group/0"} {
			holders, _ := c.HoldersOf(ctx, name) // after any error, a name is missing
			for _, h := range holders {
				names = append(names, fmt.Sprint(name, ":", h.Kind))
			}
		}
		return nil
	})
	wantNames(t, names, "group:permit group/0:mutex")
	if got := shard.New(c, "group", 1000, nil).Of("123456789"); got != 262 {
		t.Errorf("the key is in shard %d", got)
	}
}

func TestShardNotices(t *testing.T) { synctest.Test(t, testShardNotices) }

func testShardNotices(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	open := func() *holdfast.Client {
		c, err := holdfast.Open(ctx, "memory:notices", nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close(context.Background()) })
		return c
	}
	worker, other := open(), open()
	check := func(lease *holdfast.Lease, err error) *holdfast.Lease {
		if err != nil {
			t.Fatal(err)
		}
		return lease
	}
	holds := func(name string) (found []string) {
		holders, _ := worker.HoldersOf(ctx, name) // after any error, a hold is missing
		for _, h := range holders {
			found = append(found, fmt.Sprint(name, ":", h.Permits, "/", h.Limit))
		}
		return found
	}

	// The other member has both shards, so the worker says that it is waiting for its first.
	defer check(other.Semaphore("group", 2, nil).TryAcquire(ctx, 1)).Unlock()
	first, second := check(other.Mutex("group/0", nil).TryLock(ctx)), check(other.Mutex("group/1", nil).TryLock(ctx))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() {
		_ = shard.New(worker, "group", 2, nil).Run(ctx, func(ctx context.Context, _ int, _ *holdfast.Lease) error { <-ctx.Done(); return nil })
	})
	time.Sleep(10 * time.Second)
	wantNames(t, holds("group/notices"), "group/notices:2/10000")

	// A member with this notice does not count, so the worker takes its share too.
	defer check(other.Semaphore("group/notices", 10000, nil).TryAcquire(ctx, 1)).Unlock()
	_, _ = first.Unlock(), second.Unlock()
	time.Sleep(time.Minute)
	wantNames(t, slices.Concat(holds("group/0"), holds("group/1")), "group/0:0/0 group/1:0/0")
}
