// Benchcmd is the holdfast command as package bench runs it. At its exit, it appends the
// numbers of SQLite's write transactions and of all its transactions to the file that
// HOLDFAST_BENCH_TRANSACTIONS names.
package main

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"sync/atomic"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
)

// transactions are counted by SQLite, so the counts do not depend on the store's code.
var transactions struct {
	writes atomic.Int64 // those that took the write lock, even if they changed nothing
	all    atomic.Int64 // also reads, pragmas and attempts that found the database locked
}

func main() {
	sqlite.RegisterConnectionHook(countTransactions)
	status := cli.Main(os.Args)
	f, err := os.OpenFile(os.Getenv("HOLDFAST_BENCH_TRANSACTIONS"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(f, transactions.writes.Load(), transactions.all.Load())
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchcmd:", err)
		status = 1
	}
	os.Exit(status)
}

func countTransactions(conn sqlite.ExecQuerierContext, _ string) error {
	hooks := conn.(sqlite.HookRegisterer)
	hooks.RegisterRollbackHook(func() { transactions.writes.Add(1) })
	hooks.RegisterCommitHook(func() int32 {
		transactions.writes.Add(1)
		return 0
	})
	// The driver has no trace hook. The translated C library takes a Go function value
	// as a function pointer.
	db, callback := uintptr(reflect.ValueOf(conn).Elem().FieldByName("db").Uint()), traceStatement
	tls := libc.NewTLS()
	defer tls.Close()
	sqlite3.Xsqlite3_trace_v2(tls, db, sqlite3.SQLITE_TRACE_STMT, *(*uintptr)(unsafe.Pointer(&callback)), db)
	return nil
}

// traceStatement counts a statement outside a transaction, which either is one or begins one.
func traceStatement(tls *libc.TLS, _ uint32, db, _, _ uintptr) int32 {
	if sqlite3.Xsqlite3_get_autocommit(tls, db) != 0 {
		transactions.all.Add(1)
	}
	return 0
}
