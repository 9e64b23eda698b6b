package postgresstore

import (
	"reflect"
	"runtime"
	"strings"
	"unsafe"

	"github.com/jackc/pgx/v5/pgxpool"
)

// A pgx pool keeps the hooks with which it was made, but its Config method returns those that the
// application has set since, as for the pool of its next tenant. A spare pool may therefore lead
// to another lock table, where it would grant locks that are held.

// A hookState says how the hooks that can change a connection's target compare in a pool and in
// its Config. A higher one needs more care.
type hookState int

const (
	noHooks      hookState = iota
	sameHooks              // a spare connection is made just like the pool's next one
	changedHooks           // or a version of pgx whose fields are unknown
)

// compareHooks reads the pool's private fields, because nothing else shows its hooks.
func compareHooks(pool *pgxpool.Pool, c *pgxpool.Config) hookState {
	fields := reflect.ValueOf(pool).Elem()
	return max(
		compareHook(fields.FieldByName("beforeConnect"), &c.BeforeConnect),
		compareHook(fields.FieldByName("afterConnect"), &c.AfterConnect),
		compareHook(fields.FieldByName("prepareConn"), &c.PrepareConn),
		compareHook(fields.FieldByName("afterRelease"), &c.AfterRelease),
	)
}

func compareHook[F any](kept reflect.Value, hook *F) hookState {
	current := reflect.ValueOf(hook).Elem()
	switch {
	case kept.Kind() != reflect.Func:
		return changedHooks
	case kept.IsNil() && current.IsNil():
		return noHooks
	case closureOf(kept) == closureOf(current), current.IsNil() && callsBeforeAcquire(kept):
		return sameHooks
	}
	return changedHooks
}

// closureOf identifies a function and its variables. Value.Pointer identifies only its code.
func closureOf(f reflect.Value) unsafe.Pointer { return *(*unsafe.Pointer)(f.Addr().UnsafePointer()) }

// callsBeforeAcquire reports whether f is pgx's adapter, which always calls the Config's current hook.
func callsBeforeAcquire(f reflect.Value) bool {
	return strings.Contains(runtime.FuncForPC(f.Pointer()).Name(), "/pgxpool.NewWithConfig.")
}
