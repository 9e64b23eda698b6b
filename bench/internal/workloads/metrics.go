package workloads

import (
	"math/rand/v2"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
)

// metricsCost compares uncontended cycles with and without Prometheus metrics. The speed of a
// machine varies by more than their cost, so the clients take turns in one process, in short
// batches. A second client without metrics shows the remaining error.
var metricsCost = Workload{
	Name: "metrics", Title: "1 goroutine, with and without Prometheus metrics",
	Columns: []Column{
		{"ratio", "cycle with Prometheus metrics ÷ without"},
		{"control", "the same for two clients without metrics"},
		{"cycle", "cycle without metrics, µs"},
	},
	warmUp: func(*trial) {}, // each round has new clients, because connections can differ in speed
	measure: func(t *trial) Values {
		const plain, control, monitored = 0, 1, 2
		monitor := prommonitor.New(&prommonitor.Options{Registerer: prometheus.NewRegistry()})
		var locks [3]*holdfast.Mutex
		for i, o := range [...]*holdfast.Options{monitored: {Monitors: []holdfast.Monitor{monitor}}} {
			c, err := holdfast.Open(t.ctx, t.url, o)
			t.check(err)
			defer c.Close(t.ctx)
			locks[i] = c.Mutex(contestants.LockName(i), nil)
			t.timeBatch(locks[i])
		}
		var ratios, controls, cycles []float64
		for end := time.Now().Add(3 * t.Duration); len(cycles) == 0 || time.Now().Before(end); {
			var took [len(locks)]float64
			for _, i := range rand.Perm(len(locks)) {
				took[i] = t.timeBatch(locks[i])
			}
			ratios, controls = append(ratios, took[monitored]/took[plain]), append(controls, took[control]/took[plain])
			cycles = append(cycles, took[plain])
		}
		return Values{"ratio": Median(ratios), "control": Median(controls), "cycle": Median(cycles)}
	},
}

// timeBatch returns the mean time of a few cycles in microseconds.
func (t *trial) timeBatch(m *holdfast.Mutex) float64 {
	const cycles = 10
	start := time.Now()
	for range cycles {
		l, err := m.Lock(t.ctx)
		if err == nil {
			err = l.Unlock()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return Micros(time.Since(start)) / cycles
}
