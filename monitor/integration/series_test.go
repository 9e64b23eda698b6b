package integration_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/monitor/internal/group"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func (s samples) keys() []string { return slices.Sorted(maps.Keys(s)) }

// Without a sample at zero, a rate does not show a counter's first increase.
func TestSeriesStartAtZero(t *testing.T) {
	run(t, nil, func(e *env) {
		e.expect(samples{
			"locks_held": 0, "calls_waiting": 0, "request_failures acquire": 0, "request_failures release": 0,
			"renewal_failures": 0, "late_renewals": 0, "deadlocks": 0, "leaks": 0, "losses expired": 0, "losses gone": 0,
			"losses revoked": 0, "losses max_hold": 0, "losses no_progress": 0, "losses closed": 0, "blocked_calls": 0,
		})
		if _, ok := e.prometheus()["wait error"]; !ok {
			e.Error("Prometheus has no wait histogram for errors")
		}
	})
}

func TestNamesAddNoSeries(t *testing.T) {
	const names = 100_000
	run(t, nil, func(e *env) {
		c, err := memstore.Open(e.Context(), "memory:", &e.options) // faster than a simulated network
		e.check(err)
		defer c.Close(e.Context())
		e.check(c.Do(e.Context(), "first", nothing))
		prometheus, otel := e.prometheus().keys(), e.otel().keys()
		for i := range names {
			e.check(e.lease(c.Mutex(strconv.Itoa(i), nil).TryLock(e.Context())).Unlock())
		}
		e.expect(samples{"wait acquired": names + 1, "hold": names + 1})
		if !slices.Equal(e.prometheus().keys(), prometheus) || !slices.Equal(e.otel().keys(), otel) {
			e.Errorf("there are %d and %d series, want %d and %d", len(e.prometheus()), len(e.otel()), len(prometheus), len(otel))
		}
	})
}

func TestGroups(t *testing.T) {
	prefix := func(name string) string { return name[:max(strings.Index(name, ":"), 0)] }
	run(t, prefix, func(e *env) {
		for _, name := range []string{"order:1", "order:2", "report"} {
			e.check(e.c.Do(e.Context(), name, nothing))
		}
		defer e.lock("user:1", nil).Unlock()
		e.expect(samples{
			"wait acquired order": 2, "hold order": 2, "wait acquired": 1, "hold": 1,
			"wait acquired user": 1, "locks_held user": 1, "losses gone user": 0,
		})
	})
}

func TestCarelessGroups(t *testing.T) {
	const names = 1000
	// Each name is a group, and none is valid UTF-8.
	run(t, func(name string) string { return name + "\xff" }, func(e *env) {
		var wg sync.WaitGroup
		for i := range names {
			wg.Go(func() { e.check(e.c.Do(e.Context(), strconv.Itoa(i), nothing)) })
		}
		wg.Wait()
		for _, s := range []samples{e.prometheus(), e.otel()} {
			groups := 0
			for key, v := range s {
				isGauge := strings.HasPrefix(key, "locks_held") || strings.HasPrefix(key, "calls_waiting")
				if !utf8.ValidString(key) || isGauge && v != 0 {
					e.Errorf("%q is %v", key, v)
				}
				if strings.HasPrefix(key, "locks_held ") {
					groups++
				}
			}
			if overflow := s["hold "+group.Overflow]; groups != group.Max+1 || overflow != names-group.Max {
				e.Errorf("got %d groups and %v holds in the last, want %d and %d", groups, overflow, group.Max+1, names-group.Max)
			}
		}
	})
}
