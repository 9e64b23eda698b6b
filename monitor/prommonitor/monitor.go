// Package prommonitor reports a client's locks as Prometheus metrics.
//
// Add the result of [New] to holdfast.Options.Monitors. docs/guides/monitoring.md lists the metrics,
// and alerts.yml in this directory has alert rules for them.
package prommonitor

import (
	"context"
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/internal/classify"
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
	groups  *group.Table[*series]
}

// New registers the metrics and returns their monitor. Monitors with the same Registerer
// share the metrics, which keep the Buckets of the first. To tell clients apart, give each
// a label with [prometheus.WrapRegistererWith].
//
// Like [prometheus.MustRegister], New panics if the Registerer has different metrics with
// the same names.
func New(o *Options) *Monitor {
	if o == nil {
		o = new(Options)
	}
	registerer := o.Registerer
	if registerer == nil {
		registerer = prometheus.DefaultRegisterer
	}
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
func (m *Monitor) Observe(_ context.Context, e holdfast.Event) {
	if e.LockKind == "" { // the event concerns no lock
		return
	}
	s := m.groups.Get(m.groupOf, e.Name)
	switch e.Kind {
	case holdfast.Requested:
		s.waiting.Inc()
	case holdfast.Acquired, holdfast.Waited:
		s.waiting.Dec()
		s.wait[classify.OutcomeOf(e.Err)].Observe(e.Waited.Seconds())
		if e.Kind == holdfast.Acquired && !e.Nested {
			s.held.Inc()
		}
		if classify.Blocked(e.Err) {
			s.blocked.Inc()
		}
	case holdfast.AcquireFailed:
		s.acquireFailures.Inc()
	case holdfast.Released:
		if classify.ReleaseFailed(e) {
			s.releaseFailures.Inc()
		}
	case holdfast.RenewalFailed:
		s.renewalFailures.Inc()
	case holdfast.RenewedLate:
		s.lateRenewals.Inc()
	case holdfast.Deadlocked:
		s.deadlocks.Inc()
	case holdfast.Leaked:
		s.leaks.Inc()
	}
	if e.Ends {
		s.held.Dec()
		s.hold.Observe(e.Held.Seconds())
		if cause, lost := classify.Loss(e); lost {
			s.losses[cause].Inc()
		}
	}
}
