package holdfast

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/deadlock"
)

// WithoutLeases returns a context for work that a holder starts but does not wait for. Like
// [context.WithoutCancel], it has the values of parent and is never canceled. It carries none of
// parent's leases, so a call with it waits for those locks like any other caller.
//
// A holder that does wait for such a call waits for itself, and no deadlock is reported.
//
// A context from context.WithoutCancel still carries the leases. A call with it cannot share a
// mutex or a writer's lock, and returns [ErrDeadlock]. If the holder waits for that call, as for a
// clean-up, pass [Lease.Context].
func WithoutLeases(parent context.Context) context.Context {
	return leaselessContext{context.WithoutCancel(parent)}
}

type leaselessContext struct{ context.Context }

func (c leaselessContext) Value(key any) any {
	switch key.(type) {
	case leaseKey, *permitsKey, *deadlock.Collector:
		return nil
	}
	return c.Context.Value(key)
}

// outlasts reports whether context.WithoutCancel lies between ctx and the context of l, which
// ctx carries. Work under ctx may then go on after its holder has finished.
func outlasts(ctx context.Context, l *Lease) bool {
	for ctx != nil {
		next := parentOf(ctx)
		// The result of a Context method has a WithoutCancel of ours above it, which is skipped.
		switch c := ctx.(type) {
		case *leaseContext:
			if c.lease == l {
				return false
			}
			if c == c.lease.ctx.Load() {
				next = c.lease.values
			}
		case *multiContext:
			if c.lease.Lease(l.Name()) == l {
				return false
			}
			if c == c.lease.ctx.Load() {
				next = c.lease.values
			}
		default:
			if ctx.Done() == nil { // A context with two parents may have led the walk away from l.
				return l.client.leaseFrom(ctx, l.Name()) != nil
			}
		}
		ctx = next
	}
	return false
}

// namesWithoutCancel finds context.WithoutCancel below a context that hides its parent. Only calls for
// permits use it, because they would otherwise fail.
func namesWithoutCancel(ctx context.Context) bool {
	name, ok := ctx.(fmt.Stringer)
	return ok && strings.Contains(name.String(), ".WithoutCancel")
}

// parentFields caches the index of each context type's field Context, or nil if it has none.
var parentFields sync.Map

// parentOf returns the context that ctx embeds, or nil. No method reveals a parent, and the String
// of a context would call the String of each of the program's values.
func parentOf(ctx context.Context) context.Context {
	v := reflect.Indirect(reflect.ValueOf(ctx))
	if v.Kind() != reflect.Struct {
		return nil
	}
	cached, ok := parentFields.Load(v.Type())
	if !ok {
		var index []int
		if f, _ := v.Type().FieldByName("Context"); f.Type == reflect.TypeFor[context.Context]() {
			index = f.Index
		}
		cached, _ = parentFields.LoadOrStore(v.Type(), index)
	}
	index := cached.([]int)
	if index == nil {
		return nil
	}
	field, err := v.FieldByIndexErr(index)
	if err != nil || !field.CanInterface() {
		return nil
	}
	parent, _ := field.Interface().(context.Context)
	return parent
}
