package sqltx

import (
	"context"
	"database/sql"
	"reflect"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// From returns the transaction that a library's value stands for. If the value is a transaction
// that the fence cannot use, From rolls it back, as every failed fence does.
//
// The result is the innermost transaction, because the wrappers get in the way. GORM's prepares
// every statement, which MySQL refuses for a savepoint. Bun's has its own placeholders, and in a
// nested transaction it rolls back only a part.
func From(ctx context.Context, value any) (Tx, error) {
	var tx Tx
	for v := reflect.ValueOf(value); v.IsValid(); v = wrapped(v) {
		if IsNil(v.Interface()) {
			return nil, noTransaction(value)
		}
		if found, ok := v.Interface().(Tx); ok {
			tx = found
		}
	}
	if tx == nil {
		return nil, refuse(ctx, value)
	}
	if _, ok := value.(goZeroSession); ok {
		return keptOpen{tx}, nil
	}
	return tx, nil
}

// IsNil reports whether value is nil or a nil pointer.
func IsNil(value any) bool {
	v := reflect.ValueOf(value)
	return !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil()
}

// wrapped returns the value that v wraps, or the zero Value.
func wrapped(v reflect.Value) reflect.Value {
	if pool, _ := field(v, "Statement", "ConnPool"); pool.IsValid() { // GORM
		return pool
	}
	for _, name := range []string{"Tx", "Session"} { // The second is in go-zero's models.
		if inner, embedded := field(v, name); embedded {
			return inner
		}
	}
	return reflect.Value{}
}

// field follows a path of exported fields. It returns the zero Value if v has no such path.
func field(v reflect.Value, path ...string) (_ reflect.Value, embedded bool) {
	for _, name := range path {
		if v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		v = reflect.Indirect(v)
		if v.Kind() != reflect.Struct {
			return reflect.Value{}, false
		}
		f, ok := v.Type().FieldByName(name)
		if !ok {
			return reflect.Value{}, false
		}
		var err error
		if v, err = v.FieldByIndexErr(f.Index); err != nil {
			v = reflect.Zero(f.Type) // The field is behind a nil pointer.
		}
		embedded = f.Anonymous
	}
	return v, embedded
}

func refuse(ctx context.Context, value any) error {
	switch tx := value.(type) {
	case interface{ Rollback() error }:
		tx.Rollback()
		return lockerr.Invalid("the fence cannot run statements in a %T; pass the *sql.Tx or *gorm.DB that it wraps, or if it is from ent, turn on the feature sql/execquery", value)
	case interface{ Rollback(context.Context) error }:
		tx.Rollback(context.WithoutCancel(ctx))
		return lockerr.Invalid("a %T is not a transaction of database/sql; for pgx, use package pgxfence", value)
	}
	return noTransaction(value)
}

func noTransaction(value any) error {
	return lockerr.Invalid("this %T is not a transaction that the fence can use; check that one has begun, and pass it as a *sql.Tx, a *gorm.DB or another type that CheckTx lists", value)
}

// A goZeroSession belongs to go-zero, which rolls back after an error. If that fails because the
// transaction has ended, go-zero no longer wraps the error, so it would not match ErrStale.
type goZeroSession interface {
	ExecCtx(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// keptOpen is a transaction that its library can still roll back after Rollback.
type keptOpen struct{ Tx }

// Rollback replaces the transaction by one that cannot write.
func (k keptOpen) Rollback() error {
	for _, statement := range []string{"ROLLBACK", "START TRANSACTION READ ONLY"} {
		if _, err := k.ExecContext(context.Background(), statement); err != nil {
			return k.Tx.Rollback() // The connection is broken, or the database is SQLite.
		}
	}
	return nil
}
