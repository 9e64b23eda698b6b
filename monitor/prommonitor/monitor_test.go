package prommonitor_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	promtest "github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
)

// The tests in the parent directory check the values of the metrics.

func scrape(t *testing.T, g prometheus.Gatherer) string {
	t.Helper()
	w := httptest.NewRecorder()
	promhttp.HandlerFor(g, promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
	if w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
	return w.Body.String()
}

// lockOnce uses a lock through a new client for each monitor, and checks that g has the lines.
func lockOnce(t *testing.T, g prometheus.Gatherer, monitors []holdfast.Monitor, lines ...string) {
	t.Helper()
	lab := holdfasttest.New()
	defer lab.Close()
	for _, m := range monitors {
		c := lab.Client(&holdfast.Options{Monitors: []holdfast.Monitor{m}})
		if err := c.Do(t.Context(), "a", func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	page := scrape(t, g)
	for _, line := range lines {
		if !strings.Contains(page, "\n"+line+"\n") {
			t.Errorf("%s is missing from:\n%s", line, page)
		}
	}
}

func TestClientsShareTheDefaultRegistry(t *testing.T) {
	registry := prometheus.NewRegistry()
	defer func(r prometheus.Registerer) { prometheus.DefaultRegisterer = r }(prometheus.DefaultRegisterer)
	prometheus.DefaultRegisterer = registry
	shared := prommonitor.New(nil)
	grouped := prommonitor.New(&prommonitor.Options{Group: strings.ToUpper})
	lockOnce(t, registry, []holdfast.Monitor{shared, shared, prommonitor.New(nil), grouped},
		`holdfast_hold_duration_seconds_count{group=""} 3`, `holdfast_hold_duration_seconds_count{group="A"} 1`)
}

func TestLabelPerClient(t *testing.T) {
	registry := prometheus.NewRegistry()
	var monitors []holdfast.Monitor
	for _, store := range []string{"redis", "etcd", "redis"} {
		r := prometheus.WrapRegistererWith(prometheus.Labels{"store": store}, registry)
		monitors = append(monitors, prommonitor.New(&prommonitor.Options{Registerer: r}))
	}
	lockOnce(t, registry, monitors,
		`holdfast_hold_duration_seconds_count{group="",store="redis"} 2`, `holdfast_hold_duration_seconds_count{group="",store="etcd"} 1`)
}

func TestUnsortedBuckets(t *testing.T) {
	registry := prometheus.NewRegistry()
	m := prommonitor.New(&prommonitor.Options{Registerer: registry, Buckets: []float64{7200, 2, 7200}})
	lockOnce(t, registry, []holdfast.Monitor{m}, `holdfast_hold_duration_seconds_bucket{group="",le="7200"} 1`)
}

func TestForeignMetricPanics(t *testing.T) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(prometheus.NewGauge(prometheus.GaugeOpts{Name: "holdfast_locks_held"}))
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "holdfast_locks_held") {
			t.Errorf("got the panic %s, want one that names the metric", got)
		}
	}()
	prommonitor.New(&prommonitor.Options{Registerer: registry})
}

func TestNamingConventions(t *testing.T) {
	registry := prometheus.NewRegistry()
	prommonitor.New(&prommonitor.Options{Registerer: registry})
	if problems, err := promtest.GatherAndLint(registry); err != nil || len(problems) > 0 {
		t.Error(problems, err)
	}
}

// cycle sends the events of an uncontended Lock and Unlock.
func cycle(ctx context.Context, m holdfast.Monitor) {
	m.Observe(ctx, holdfast.Event{Kind: holdfast.Requested, Name: "a", LockKind: "mutex"})
	m.Observe(ctx, holdfast.Event{Kind: holdfast.Acquired, Name: "a", LockKind: "mutex", Waited: time.Millisecond})
	m.Observe(ctx, holdfast.Event{Kind: holdfast.Released, Name: "a", LockKind: "mutex", Held: time.Millisecond, Ends: true})
}

func TestCycleDoesNotAllocate(t *testing.T) {
	for _, group := range []func(string) string{nil, strings.TrimSpace} {
		m := prommonitor.New(&prommonitor.Options{Registerer: prometheus.NewRegistry(), Group: group})
		if n := testing.AllocsPerRun(100, func() { cycle(t.Context(), m) }); n > 0 {
			t.Errorf("got %v allocations, want 0", n)
		}
	}
}

func BenchmarkCycle(b *testing.B) {
	m, ctx := prommonitor.New(&prommonitor.Options{Registerer: prometheus.NewRegistry()}), b.Context()
	for b.Loop() {
		cycle(ctx, m)
	}
}
