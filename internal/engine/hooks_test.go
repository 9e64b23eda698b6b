package engine_test

import (
	"reflect"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// The tests drive the engine through the public API, which has no accessors for its
// internals. These functions reach them, mainly to check for leaks.

func engineOf(c *holdfast.Client) *engine.Engine { return field[engine.Engine](c, "engine") }
func handleOf(l *holdfast.Lease) *engine.Handle  { return field[engine.Handle](l, "handle") }

// field returns an unexported field of type *T from the struct that p points to.
func field[T any](p any, name string) *T {
	f := reflect.ValueOf(p).Elem().FieldByName(name)
	return reflect.NewAt(f.Type().Elem(), f.UnsafePointer()).Interface().(*T)
}

// setSuspended replaces the source of suspended time for new clients.
func setSuspended(f func() time.Duration) (restore func()) {
	old := clock.SuspendSource
	clock.SuspendSource = func(time.Time) time.Duration { return f() }
	return func() { clock.SuspendSource = old }
}
