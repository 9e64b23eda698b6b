package integration_test

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/attribute"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/monitor/otelmonitor"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
	"github.com/holdfast-go/holdfast/monitor/slogmonitor"
)

// An env has a client with all three monitors, and a rival without any.
type env struct {
	*testing.T
	lab      *holdfasttest.Lab
	options  holdfast.Options
	c, rival *holdfasttest.Client

	registry *prometheus.Registry
	reader   *sdkmetric.ManualReader
	log      *recorder
}

// run calls f in virtual time.
func run(t *testing.T, group func(string) string, f func(*env)) {
	synctest.Test(t, func(t *testing.T) {
		e := &env{T: t, lab: holdfasttest.New(), registry: prometheus.NewRegistry(), reader: sdkmetric.NewManualReader(), log: new(recorder)}
		defer e.lab.Close()
		e.options.Monitors = []holdfast.Monitor{
			prommonitor.New(&prommonitor.Options{Registerer: e.registry, Group: group}),
			otelmonitor.New(&otelmonitor.Options{MeterProvider: sdkmetric.NewMeterProvider(sdkmetric.WithReader(e.reader)), Group: group}),
			slogmonitor.New(slog.New(e.log)),
		}
		e.c, e.rival = e.lab.Client(&e.options), e.lab.Client(nil)
		f(e)
	})
}

func (e *env) check(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e *env) lease(l *holdfast.Lease, err error) *holdfast.Lease {
	e.Helper()
	e.check(err)
	return l
}

func (e *env) lock(name string, o *holdfast.MutexOptions) *holdfast.Lease {
	e.Helper()
	return e.lease(e.c.Mutex(name, o).Lock(e.Context()))
}

// samples maps a metric's name, followed by its label values, to its value. The names lack
// prefix and unit, so they are the same for both libraries. A histogram has its count under
// its name and its sum under "NAME_sum".
type samples map[string]float64

var shorten = strings.NewReplacer("holdfast_", "", "holdfast.", "", "_duration_seconds", "", ".duration", "", "_total", "", ".", "_")

func (s samples) add(name string, labels []string, v float64) {
	labels = slices.Sorted(slices.Values(labels))
	s[strings.Join(strings.Fields(shorten.Replace(name)+" "+strings.Join(labels, " ")), " ")] = v
}

func (e *env) prometheus() samples {
	families, err := e.registry.Gather()
	e.check(err)
	s := samples{}
	for _, f := range families {
		for _, m := range f.Metric {
			var labels []string
			for _, l := range m.Label {
				labels = append(labels, l.GetValue())
			}
			s.add(f.GetName(), labels, m.Gauge.GetValue()+m.Counter.GetValue()+float64(m.Histogram.GetSampleCount()))
			if m.Histogram != nil {
				s.add(f.GetName()+"_sum", labels, m.Histogram.GetSampleSum())
			}
		}
	}
	return s
}

func (e *env) otel() samples {
	var data metricdata.ResourceMetrics
	e.check(e.reader.Collect(e.Context(), &data))
	values := func(set attribute.Set) (labels []string) {
		for _, kv := range set.ToSlice() {
			labels = append(labels, kv.Value.AsString())
		}
		return labels
	}
	s := samples{}
	for _, m := range data.ScopeMetrics[0].Metrics {
		switch data := m.Data.(type) {
		case metricdata.Sum[int64]:
			for _, p := range data.DataPoints {
				s.add(m.Name, values(p.Attributes), float64(p.Value))
			}
		case metricdata.Histogram[float64]:
			for _, p := range data.DataPoints {
				s.add(m.Name, values(p.Attributes), float64(p.Count))
				s.add(m.Name+"_sum", values(p.Attributes), p.Sum)
			}
		}
	}
	return s
}

// expect checks both libraries' samples. Those that want omits must be zero, except for sums.
func (e *env) expect(want samples) {
	e.Helper()
	synctest.Wait()
	for library, got := range map[string]samples{"Prometheus": e.prometheus(), "OpenTelemetry": e.otel()} {
		maps.DeleteFunc(got, func(key string, v float64) bool {
			_, wanted := want[key]
			return !wanted && (v == 0 || strings.Contains(key, "_sum"))
		})
		if !maps.Equal(got, want) {
			e.Errorf("%s:\n got %v\nwant %v", library, got, want)
		}
	}
}

// expectLog checks the distinct lines above the level Debug.
func (e *env) expectLog(want ...string) {
	e.Helper()
	synctest.Wait()
	if got := slices.Compact(e.log.all()); !slices.Equal(got, want) {
		e.Errorf("log:\n got %q\nwant %q", got, want)
	}
}

// A recorder is a slog.Handler that keeps the level, message, outcome and cause of each record.
type recorder struct {
	slog.Handler
	mu    sync.Mutex
	lines []string
}

func (*recorder) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }

func (r *recorder) Handle(_ context.Context, record slog.Record) error {
	line := record.Level.String() + strings.TrimPrefix(record.Message, "holdfast:")
	for a := range record.Attrs {
		if a.Key == "outcome" || a.Key == "cause" {
			line += " " + a.Value.String()
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, line)
	return nil
}

func (r *recorder) all() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.lines)
}

func (r *recorder) count(line string) (n float64) {
	for _, l := range r.all() {
		if l == line {
			n++
		}
	}
	return n
}
