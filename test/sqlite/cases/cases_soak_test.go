//go:build soak && unix

package cases

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// With default flags, a crashed host blocks the job on other hosts for at most the
// default TTL.
func TestB051DefaultsSurviveADeadHost(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		a := e.Run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", e.File("pid"))
		child := e.WaitPIDs("pid", 1)[0]
		if left := e.Holding("job").Left; left <= 0 || left > scenario.DefaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		b := e.Run("--wait", "5m", "job", "--", "true")
		a.Signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may have exited already
		b.WantExit(scenario.DefaultTTL, 0)
	})
}

// An unusable store directory is an error. The command does not fall back to another
// store.
func TestB165NoFallback(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		file := filepath.Join(e.TempDir(), "file")
		e.NoErr(os.WriteFile(file, nil, 0o600))
		r := e.Run("--store", "sqlite:"+file, "k", "--", "touch", e.File("started"))
		r.WantExit(e.Sec(20), 77)
		if _, err := os.Stat(e.File("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("the command was started without the lock")
		}
	})
}

// The command reports an invalid TTL as a usage error.
func TestB133InvalidTTLFlag(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		for _, ttl := range []string{"0", "0s", "-1s", "1ns", "30", "1000000h", "soon"} {
			e.Run("--ttl="+ttl, "k", "--", "touch", e.File("started")).WantExit(e.Sec(20), 64)
		}
		if _, err := os.Stat(e.File("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started despite an invalid TTL")
		}
	})
}

func TestB159UnavailableDiffersFromHeld(t *testing.T) {
	t.Parallel()
	inSQLite(t, "command", func(e *env) {
		e.Client().Lock("k", e.TTL(60))
		taken := e.Run("--no-wait", "k", "--", "touch", e.File("started"))
		taken.WantExit(e.Sec(20), 75)
		tx, err := e.database().Begin() // simulates another program that blocks all writers
		e.NoErr(err)
		_, err = tx.Exec(e.Testdata("age.sql"))
		e.NoErr(err)
		unresponsive := e.Run("--no-wait", "free", "--", "touch", e.File("started"))
		unresponsive.WantExit(e.Sec(60), 69)
		e.NoErr(tx.Rollback())
		if _, err := os.Stat(e.File("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started without the lock")
		}
	})
}

func TestB145NotALock(t *testing.T) {
	t.Parallel()
	inSQLite(t, "foreign file", func(e *env) {
		dir := e.TempDir()
		data := []byte(strings.Repeat("some data ", 1000))
		if err := os.WriteFile(filepath.Join(dir, "locks.db"), data, 0o600); err != nil {
			e.Fatal(err)
		}
		e.URL = "sqlite:" + dir
		c := e.ColdClient()
		_, err := c.Mutex("k", nil).TryLock(context.Background())
		e.WantErr(err, holdfast.ErrCorrupt)
		e.WantNotErr(err, holdfast.ErrHeld)
		if got, _ := os.ReadFile(filepath.Join(dir, "locks.db")); string(got) != string(data) {
			e.Error("the foreign file was changed")
		}
	})
}

func TestB153WipedStore(t *testing.T) {
	t.Parallel()
	inSQLite(t, "directory emptied", func(e *env) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		entries, err := os.ReadDir(e.dir)
		if err != nil {
			e.Fatal(err)
		}
		for _, entry := range entries {
			if err := os.Remove(e.dir + "/" + entry.Name()); err != nil {
				e.Fatal(err)
			}
		}
		lb := b.Lock("k", e.TTL(10))
		_, cause := e.WaitEnded(la, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.Consistently(e.Sec(10), "b holds the lock", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			e.Errorf("token %d after the wipe does not exceed %d", lb.Token(), la.Token())
		}
	})
}

// The SQLite store rejects a database with an unknown format version, because it
// might not see the locks of the program that wrote it.
func TestB181UnknownFormat(t *testing.T) {
	inSQLite(t, "sqlite", func(e *env) {
		e.Unlock(e.Client().Lock("k", nil))
		e.exec("future.sql")
		_, err := e.ColdClient().Mutex("k", nil).Lock(context.Background())
		e.WantErr(err, holdfast.ErrRefused)
		e.WantNotErr(err, holdfast.ErrHeld)
	})
}

func TestB087UnusedNamesExpire(t *testing.T) {
	t.Parallel()
	inSQLite(t, "sqlite", func(e *env) {
		n := e.Rounds(500, 100_000)
		a := e.Client()
		a.Cycle("old ", n)
		if r := e.countRows("leftovers.sql"); r != 0 {
			e.Errorf("%d rows of holds, waiters and breaks are left", r)
		}
		e.exec("age.sql") // ages every name by two days
		a.Cycle("new ", n/2)
		if r := e.countRows("names.sql"); r > n/2+2 {
			e.Errorf("%d names are stored, want only the %d recent ones", r, n/2)
		}
		if n := e.countFiles(); n > 3+64+4 { // database, notification and client files
			e.Errorf("too many files in the store directory: %d", n)
		}
	})
}

func TestB043DefaultsExpire(t *testing.T) {
	t.Parallel()
	inSQLite(t, "process", func(e *env) {
		a, b := e.Process(), e.Client()
		a.Want("ok", "lock k 0s") // zero selects the default TTL
		if left := e.Holding("k").Left; left <= 0 || left > scenario.DefaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		p := b.StartWaiter(context.Background(), "k", nil)
		a.Kill()
		e.Unlock(p.Acquired(e.Sec(1))) // SQLite detects the exit before the TTL expires
	})
}
