// Package prommonitor reports a client's locks as Prometheus metrics.
//
// Add the result of [New] to holdfast.Options.Monitors. docs/guides/monitoring.md lists the metrics,
// and alerts.yml in this directory has alert rules for them.
package prommonitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/group"
)

// Options configures a Monitor. A nil *Options selects the defaults.
type Options struct {
	// Registerer receives the metrics. The default is prometheus.DefaultRegisterer.
	Registerer prometheus.Registerer

	// Group maps a lock's name to the label "group", which is empty by default. It is called
	// concurrently for each event, and must always return the same result for a name. After
	// 50 groups, further ones share the label "overflow".
	Group func(name string) string

	// Buckets are the upper bounds of the wait and hold histograms, in seconds. The default
	// ranges from a millisecond to an hour.
	Buckets []float64
}

// A Monitor is a [holdfast.Monitor] that updates Prometheus metrics. Any number of clients
// may share one.
type Monitor struct {
	groupOf func(name string) string
	groups  *group.Table
}

// New registers the metrics and returns their monitor. Monitors with the same Registerer
// share the metrics, which keep the Buckets of the first. To tell clients apart, give each
// a label with [prometheus.WrapRegistererWith].
//
// Like [prometheus.MustRegister], New panics if the Registerer has different metrics with
// the same names.
func New(o *Options) *Monitor {
	o = cmp.Or(o, new(Options))
	registerer := cmp.Or(o.Registerer, prometheus.DefaultRegisterer)
	c := newCollector(o.Buckets)
	if err := registerer.Register(c); err != nil {
		already, _ := errors.AsType[prometheus.AlreadyRegisteredError](err)
		var ok bool
		if c, ok = already.ExistingCollector.(*collector); !ok {
			panic(fmt.Errorf("prommonitor: %w; use another Registerer, or the same label names for all monitors", err))
		}
	}
	return &Monitor{groupOf: o.Group, groups: c.groups}
}

// Observe implements [holdfast.Monitor].
func (m *Monitor) Observe(ctx context.Context, e holdfast.Event) {
	if e.LockKind == "" { // the event concerns no lock
		return
	}
	m.groups.Get(m.groupOf, e.Name).Record(ctx, e)
}
