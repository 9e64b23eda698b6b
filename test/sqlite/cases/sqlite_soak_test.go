//go:build soak && unix

package cases

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

func TestMain(m *testing.M) { scenario.Main(m, 16) }

type env struct {
	*scenario.Env
	dir string
}

func inSQLite(t *testing.T, name string, f func(e *env)) {
	t.Run(name, func(t *testing.T) {
		servertest.Command(t) // The compiler would slow the timed tests.
		d := stores.Named("sqlite").Start(t)
		f(&env{scenario.New(t, d), strings.TrimPrefix(d.URL, "sqlite:")})
	})
}

// database opens the SQLite database directly, bypassing the store.
func (e *env) database() *sql.DB {
	e.Helper()
	db, err := sql.Open("sqlite", "file:"+filepath.Join(e.dir, "locks.db")+"?_pragma=busy_timeout(10000)")
	if err != nil {
		e.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	e.Cleanup(func() { _ = db.Close() })
	return db
}

func (e *env) exec(file string) {
	e.Helper()
	if _, err := e.database().Exec(e.Testdata(file)); err != nil {
		e.Fatal(err)
	}
}

func (e *env) countRows(file string) (n int) {
	e.Helper()
	if err := e.database().QueryRow(e.Testdata(file)).Scan(&n); err != nil {
		e.Fatal(err)
	}
	return n
}

func (e *env) countFiles() int {
	e.Helper()
	entries, err := os.ReadDir(e.dir)
	if err != nil {
		e.Fatal(err)
	}
	return len(entries)
}
