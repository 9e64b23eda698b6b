package api

import (
	"reflect"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// The tests drive the engine through the public API, which has no accessors for its
// internals. These functions reach them, mainly to check for leaks.

func handleOf(l *holdfast.Lease) *engine.Handle {
	return field(l, "handle").Interface().(*engine.Handle)
}

// holdsOf returns the number of holds that the engine tracks.
func holdsOf(c *holdfast.Client) int { return count(field(c, "engine", "holds", "size")) }

// pendingReleases returns the number of releases that the reaper has not finished.
func pendingReleases(c *holdfast.Client) int { return count(field(c, "engine", "reaper", "pending")) }

// queuesOf returns the number of local queues.
func queuesOf(c *holdfast.Client) int {
	defer lockField(c, "engine", "queues", "mu").Unlock()
	return field(c, "engine", "queues", "byKey").Len()
}

// contextsOf returns the number of contexts that are bound to l.
func contextsOf(l *holdfast.Lease) int {
	defer lockField(l, "handle", "hold", "mu").Unlock()
	return field(l, "handle", "contexts").Len()
}

// count reads one of the engine's counters.
func count(counter reflect.Value) int {
	p := counter.Addr().Interface()
	defer lockField(p, "mu").Unlock()
	return int(field(p, "n").Int())
}

func lockField(p any, path ...string) sync.Locker {
	mu := field(p, path...).Addr().Interface().(sync.Locker)
	mu.Lock()
	return mu
}

// field follows a path of unexported fields from the struct that p points to.
func field(p any, path ...string) reflect.Value {
	v := reflect.ValueOf(p)
	for _, name := range path {
		v = reflect.Indirect(v).FieldByName(name)
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}

// setSuspended replaces the source of suspended time for new clients.
func setSuspended(f func() time.Duration) (restore func()) {
	old := clock.SuspendSource
	clock.SuspendSource = func(time.Time) time.Duration { return f() }
	return func() { clock.SuspendSource = old }
}
