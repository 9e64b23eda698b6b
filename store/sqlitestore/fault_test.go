//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// execSQL modifies a database through a separate connection, waiting for other writers
// if necessary.
func execSQL(t testing.TB, path, script string) {
	t.Helper()
	db, err := sql.Open("sqlite", "file:"+path+"?_pragma=busy_timeout(10000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec(script); err != nil {
		t.Fatal(err)
	}
}

// An unusable directory produces one clear error and is left unchanged.
func TestUnusableDirectory(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		setup    func(t *testing.T, dir, db string)
		want     error
		wantText string
	}{
		"garbage": {
			func(t *testing.T, _, db string) { writeFile(t, db, strings.Repeat("garbage ", 1000)) },
			driver.ErrCorrupt, "move the directory away",
		},
		"torn": {
			func(t *testing.T, dir, db string) {
				closeStore(t, initStore(t, dir))
				b, err := os.ReadFile(db)
				if err != nil {
					t.Fatal(err)
				}
				writeFile(t, db, string(b[:1000])+strings.Repeat("?", len(b)-1000))
			},
			driver.ErrCorrupt, "move the directory away",
		},
		"foreign": {
			func(t *testing.T, _, db string) { execSQL(t, db, "CREATE TABLE customers (id)") },
			driver.ErrRefused, "belongs to another program",
		},
		"other application ID": {
			func(t *testing.T, _, db string) { execSQL(t, db, "PRAGMA application_id = 7") },
			driver.ErrRefused, "belongs to another program",
		},
		"newer": {
			func(t *testing.T, dir, db string) {
				closeStore(t, initStore(t, dir))
				execSQL(t, db, "PRAGMA user_version = 99")
			},
			driver.ErrRefused, "has format 99, but this version supports only format 1; upgrade Holdfast",
		},
		"database is a directory": {
			func(t *testing.T, _, db string) { mkdir(t, db, 0o700) },
			driver.ErrRefused, "is not a regular file; remove it",
		},
		"link": {
			func(t *testing.T, dir, db string) {
				if err := os.Symlink(filepath.Join(dir, "elsewhere"), db); err != nil {
					t.Fatal(err)
				}
			},
			driver.ErrRefused, "is not a regular file; remove it",
		},
		"directory is a file": {
			func(t *testing.T, dir, _ string) {
				if err := os.Remove(dir); err != nil {
					t.Fatal(err)
				}
				writeFile(t, dir, "")
			},
			driver.ErrRefused, "not a directory; give the directory",
		},
		"writable by all": {
			func(t *testing.T, dir, _ string) { chmod(t, dir, 0o777) },
			driver.ErrRefused, "run chmod go-w on it",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := tempDir(t)
			mkdir(t, dir, 0o700)
			db := filepath.Join(dir, "locks.db")
			c.setup(t, dir, db)
			before, _ := os.ReadFile(db)
			s := open(t, dir)
			_, err := s.Try(t.Context(), request("n", time.Minute))
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.wantText) || !strings.Contains(err.Error(), dir) {
				t.Errorf("Try = %v; want %v, the path, and %q", err, c.want, c.wantText)
			}
			if after, _ := os.ReadFile(db); string(after) != string(before) {
				t.Error("the file was changed")
			}
			if left := append(globPrefix(t, dir, "client-"), globPrefix(t, dir, "new-")...); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
}

// Diagnose detects damage to a database that is in use.
func TestDoctorFindsDamage(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	s, db := initStore(t, dir), filepath.Join(dir, "locks.db")
	defer closeStore(t, s)
	const schema = "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '%s', '%s') WHERE name = 'names'"
	execSQL(t, db, fmt.Sprintf(schema, "used  INTEGER NOT NULL", "used  INTEGER"))
	execSQL(t, db, "INSERT INTO names (name, token) VALUES ('n', 1)")
	execSQL(t, db, fmt.Sprintf(schema, "used  INTEGER", "used  INTEGER NOT NULL"))
	found, err := s.Diagnose(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(found, func(f driver.Finding) bool { return f.Check == "database" })
	if f := found[i]; f.Severity != driver.Critical || f.Found != "damaged: NULL value in names.used" {
		t.Errorf("%+v", f)
	}
}

// initStore returns a store that has created its directory.
func initStore(t *testing.T, dir string) *sqlitestore.Store {
	t.Helper()
	s := newStore(t, dir)
	if err := s.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

func closeStore(t *testing.T, s *sqlitestore.Store) {
	t.Helper()
	if err := s.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func mkdir(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	chmod(t, path, mode)
}

func chmod(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

// The helper process drops root privileges, because root ignores file modes.
func TestReadOnly(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		restrict func(t *testing.T, dir string)
		wantText string
	}{
		"directory": {func(t *testing.T, dir string) { chmod(t, dir, 0o500) }, "permission denied; give all clients one directory that this user can write to"},
		"file":      {func(t *testing.T, dir string) { chmod(t, filepath.Join(dir, "locks.db"), 0o400) }, "is not writable: permission denied; give this user write permission"},
		"parent": {func(t *testing.T, dir string) {
			chmod(t, filepath.Dir(dir), 0o500)
			if err := os.RemoveAll(dir); err != nil && os.Geteuid() == 0 {
				t.Fatal(err)
			}
		}, "permission denied; give all clients one directory that this user can write to"},
	} {
		t.Run(name, func(t *testing.T) {
			top := t.TempDir()
			parent := filepath.Join(top, "parent")
			mkdir(t, parent, 0o700)
			dir := filepath.Join(parent, "locks")
			p := start(t, dir)
			if os.Geteuid() == 0 {
				chmod(t, filepath.Dir(top), 0o755)
				chmod(t, top, 0o755)
				chown(t, parent)
				p.Want("ok", "setuid")
			}
			if name != "parent" {
				p.Want("ok", "try n 1m")
				p.Want("ok", "release n")
				p.Want("ok", "reopen")
			}
			c.restrict(t, dir)
			t.Cleanup(func() { _ = os.Chmod(parent, 0o700); _ = os.Chmod(dir, 0o700) })
			got := p.Call("try n 1m")
			if !strings.HasPrefix(got, "error store refused: ") || !strings.Contains(got, c.wantText) {
				t.Errorf("Try = %q: want %q", got, c.wantText)
			}
		})
	}
}

func chown(t *testing.T, path string) {
	t.Helper()
	if err := os.Chown(path, nobody, nobody); err != nil {
		t.Fatal(err)
	}
}

func TestOtherUsersDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: only root can create a directory for another user")
	}
	dir := tempDir(t)
	mkdir(t, dir, 0o700)
	chown(t, dir)
	_, err := open(t, dir).Try(t.Context(), request("n", time.Minute))
	if !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "belongs to user 65534, but this process runs as user 0; run as the directory's owner") {
		t.Errorf("Try = %v", err)
	}
}

// The remedy refers to the URL or to Options, depending on which the caller used.
func TestSharedDirectoryRemedy(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: only root can create a directory for another user")
	}
	dir := tempDir(t)
	mkdir(t, dir, 0o770)
	chown(t, dir)
	_, urlErr := sqlitestore.Open(t.Context(), "sqlite:"+dir, nil)
	for want, err := range map[string]error{
		"to share it, add ?system=true to the URL": urlErr,
		"to share it, set Options.System":          open(t, dir).Ping(t.Context()),
	} {
		if _, remedy, _ := strings.Cut(fmt.Sprint(err), "; "); !errors.Is(err, driver.ErrRefused) || remedy != want {
			t.Errorf("error = %v, want ErrRefused with remedy %q", err, want)
		}
	}
}

// A directory created by Inspect would belong to the inspecting user and lock out its
// intended user.
func TestInspectCreatesNoDirectory(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	hs, err := open(t, dir).Inspect(t.Context(), "")
	if len(hs) > 0 || err != nil {
		t.Errorf("Inspect = %+v, %v; want nothing", hs, err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat after Inspect = %v, want ErrNotExist", err)
	}
}

// Removing the directory or database loses its locks. Renew reports the loss, and the
// store continues with a new database.
func TestReplaced(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(t *testing.T, dir string){
		"directory deleted": func(t *testing.T, dir string) {
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		},
		"directory moved": func(t *testing.T, dir string) {
			if err := os.Rename(dir, dir+".old"); err != nil {
				t.Fatal(err)
			}
		},
		"database deleted": func(t *testing.T, dir string) {
			for _, f := range globPrefix(t, dir, "locks.db") {
				if err := os.Remove(f); err != nil {
					t.Fatal(err)
				}
			}
		},
		"directory replaced": func(t *testing.T, dir string) {
			if err := os.Rename(dir, dir+".old"); err != nil {
				t.Fatal(err)
			}
			closeStore(t, initStore(t, dir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := tempDir(t)
			s := open(t, dir)
			g := mustTry(t, s, "n", time.Hour)
			replace(t, dir)
			if err := renew(t, s, g.Hold); !errors.Is(err, driver.ErrGone) {
				t.Errorf("Renew = %v, want %v", err, driver.ErrGone)
			}
			next := mustTry(t, s, "n", time.Hour)
			if next.Hold.Token <= g.Hold.Token {
				t.Errorf("token %d came after %d", next.Hold.Token, g.Hold.Token)
			}
			if err := renew(t, s, next.Hold); err != nil {
				t.Errorf("Renew in the new directory = %v", err)
			}
			mustBeBusy(t, open(t, dir), "n")
		})
	}
}

// If the write-ahead log or its index is deleted, a new client does not see the writes
// of existing clients. Two clients must still not both keep the same lock.
func TestLogReplaced(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"locks.db-", "locks.db-shm"} {
		dir := tempDir(t)
		a, b := open(t, dir), start(t, dir)
		g := mustTry(t, a, "n", time.Hour)
		for _, f := range globPrefix(t, dir, prefix) {
			if err := os.Remove(f); err != nil {
				t.Fatal(err)
			}
		}
		granted := b.Call("try n 1h") == "ok"
		if renew(t, a, g.Hold) == nil && granted {
			t.Errorf("after deleting %s, two clients hold the lock", prefix)
		}
		if _, err := a.Release(t.Context(), g.Hold); err != nil {
			t.Errorf("without %s: Release = %v", prefix, err)
		}
		if !granted {
			b.Want("ok", "try n 1h")
		}
		mustBeBusy(t, a, "n")
	}
}

// A waiter acquires the lock after the directory is removed.
func TestReplacedWhileWaiting(t *testing.T) {
	t.Parallel()
	cases := map[string]func(dir string) error{
		"moved": func(dir string) error { return os.Rename(dir, dir+".old") },
	}
	if testutil.Soak { // may go unnoticed until the waiter polls, after 10 s
		cases["deleted"] = os.RemoveAll
	}
	for name, remove := range cases {
		t.Run(name, func(t *testing.T) {
			dir := tempDir(t)
			a, b := open(t, dir), open(t, dir)
			mustTry(t, a, "n", time.Hour)
			done := make(chan error, 1)
			go func() {
				_, err := acquire(timeoutContext(t), b, request("n", time.Minute))
				done <- err
			}()
			awaitWaiters(t, a, "n", 1)
			// The waiter must not recreate files in a directory that is half deleted.
			if err := b.WhileBlocked(func() error { return remove(dir) }); err != nil {
				t.Fatal(err)
			}
			if err := <-done; err != nil {
				t.Fatalf("the waiter failed: %v", err)
			}
		})
	}
}

func renew(t testing.TB, s *sqlitestore.Store, h driver.Hold) (err error) {
	t.Helper()
	s.Renew(t.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}
