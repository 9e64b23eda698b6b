package croncmd

import (
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// metrics counts what one replica logs. A nil *metrics does nothing.
type metrics struct {
	http.Handler
	running     prometheus.Gauge
	runs, ticks *prometheus.CounterVec
	durations   *prometheus.HistogramVec
	names       map[string]bool // of the loaded jobs
}

// The label of a job is "name", because Prometheus has its own label "job".
func newMetrics() *metrics {
	m := &metrics{
		running: prometheus.NewGauge(prometheus.GaugeOpts{Name: "holdfast_cron_running_jobs", Help: "Runs in progress on this replica."}),
		runs: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_cron_runs_total", Help: "Runs that have ended on this replica.",
		}, []string{"name", "outcome"}),
		ticks: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_cron_tick_problems_total", Help: "Reports of this replica about ticks without a success. Every replica may report a tick.",
		}, []string{"name", "event"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "holdfast_cron_run_duration_seconds", Help: "Durations of the runs on this replica.",
			Buckets: []float64{1, 10, 60, 300, 1800, 7200},
		}, []string{"name"}),
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(m.running, m.runs, m.ticks, m.durations)
	m.Handler = promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
	return m
}

var (
	outcomes      = []holdfast.Outcome{holdfast.RunSucceeded, holdfast.RunFailed, holdfast.RunInterrupted}
	problemEvents = []string{"missed", "exhausted", "unstarted", "overdue"}
)

// load gives each job its counters, so that a query sees their first increase, and drops those of removed jobs.
func (m *metrics) load(jobs []*crontab.Job) {
	if m == nil {
		return
	}
	old := m.names
	m.names = make(map[string]bool, len(jobs))
	for _, job := range jobs {
		m.names[job.Name] = true
		for _, outcome := range outcomes {
			m.runs.WithLabelValues(job.Name, string(outcome))
		}
		for _, event := range problemEvents {
			m.ticks.WithLabelValues(job.Name, event)
		}
	}
	for name := range old {
		if m.names[name] {
			continue
		}
		for _, outcome := range outcomes {
			m.runs.DeleteLabelValues(name, string(outcome))
		}
		for _, event := range problemEvents {
			m.ticks.DeleteLabelValues(name, event)
		}
		m.durations.DeleteLabelValues(name)
	}
}

func (m *metrics) observe(e output.Event) {
	switch {
	case m == nil:
	case e.Event == "started":
		m.running.Inc()
	case e.Event == "finished":
		m.running.Dec()
		m.runs.WithLabelValues(e.Name, string(e.Outcome)).Inc()
		m.durations.WithLabelValues(e.Name).Observe(*e.Held)
	case slices.Contains(problemEvents, e.Event):
		m.ticks.WithLabelValues(e.Name, e.Event).Inc()
	}
}
