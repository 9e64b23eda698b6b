package prommonitor

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast/monitor/internal/classify"
	"github.com/holdfast-go/holdfast/monitor/internal/group"
)

// A collector has all metrics, so that they are registered in one step and the monitors of
// a registry share one limit on groups.
type collector struct {
	vectors []prometheus.Collector
	groups  *group.Table
}

func newCollector(buckets []float64) *collector {
	if buckets = slices.Compact(slices.Sorted(slices.Values(buckets))); len(buckets) == 0 {
		buckets = classify.Buckets()
	}
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, append(labels, "group"))
	}
	gauge := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"group"})
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, append(labels, "group"))
	}
	var (
		wait      = histogram("holdfast_wait_duration_seconds", "Duration of calls to acquire a lock.", "outcome")
		hold      = histogram("holdfast_hold_duration_seconds", "Time from the grant of a lock to its release or loss.")
		held      = gauge("holdfast_locks_held", "Locks that are held.")
		waiting   = gauge("holdfast_calls_waiting", "Calls that are waiting for a lock.")
		losses    = counter("holdfast_losses_total", "Holds that ended other than by their release.", "cause")
		requests  = counter("holdfast_request_failures_total", "Failed requests of waiting calls and of Unlock.", "operation")
		renewals  = counter("holdfast_renewal_failures_total", "Renewals that failed.")
		late      = counter("holdfast_late_renewals_total", "Renewals that were confirmed more than a third of the TTL late.")
		blocked   = counter("holdfast_blocked_calls_total", "Calls that timed out behind a hold that was older than a minute.")
		deadlocks = counter("holdfast_deadlocks_total", "Waiting calls that were found in a deadlock.")
		leaks     = counter("holdfast_leaks_total", "Leases that were garbage collected without Unlock, and stay renewed.")
	)
	return &collector{
		vectors: []prometheus.Collector{wait, hold, held, waiting, losses, requests, renewals, late, blocked, deadlocks, leaks},
		groups: group.NewTable(func(label string) *group.Series {
			s := &group.Series{
				Hold:            recordIn(hold.WithLabelValues(label)),
				Held:            addTo(held.WithLabelValues(label)),
				Waiting:         addTo(waiting.WithLabelValues(label)),
				AcquireFailures: addTo(requests.WithLabelValues("acquire", label)),
				ReleaseFailures: addTo(requests.WithLabelValues("release", label)),
				RenewalFailures: addTo(renewals.WithLabelValues(label)),
				LateRenewals:    addTo(late.WithLabelValues(label)),
				Blocked:         addTo(blocked.WithLabelValues(label)),
				Deadlocks:       addTo(deadlocks.WithLabelValues(label)),
				Leaks:           addTo(leaks.WithLabelValues(label)),
			}
			for i, outcome := range classify.Outcomes {
				s.Wait[i] = recordIn(wait.WithLabelValues(outcome, label))
			}
			for i, cause := range classify.Causes {
				s.Losses[i] = addTo(losses.WithLabelValues(cause, label))
			}
			return s
		}),
	}
}

func addTo(c interface{ Add(float64) }) group.Counter {
	return func(_ context.Context, n int64) { c.Add(float64(n)) }
}

func recordIn(h prometheus.Observer) group.Histogram {
	return func(_ context.Context, seconds float64) { h.Observe(seconds) }
}

func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, v := range c.vectors {
		v.Describe(ch)
	}
}

func (c *collector) Collect(ch chan<- prometheus.Metric) {
	for _, v := range c.vectors {
		v.Collect(ch)
	}
}
