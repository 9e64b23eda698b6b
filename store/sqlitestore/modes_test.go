//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
)

func TestPrivateModes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "locks")
	s := testStore(t, dir)
	mustTry(t, s, "n", time.Minute)
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	filewatch.Touch(odb.store.dir, filewatch.WakeFile("n"))
	checkMode(t, filepath.Dir(dir), fs.ModeDir|0o700)
	checkMode(t, dir, fs.ModeDir|0o700)
	checkFileModes(t, dir, 0o600)
}

func checkMode(t *testing.T, path string, want fs.FileMode) {
	t.Helper()
	i, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	if i.Mode() != want {
		t.Errorf("%s has mode %v, want %v", path, i.Mode(), want)
	}
}

// checkFileModes checks the mode of every file in dir.
func checkFileModes(t *testing.T, dir string, want fs.FileMode) {
	t.Helper()
	es, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := 4 // database, WAL, WAL index, liveness file
	if filewatch.Supported {
		files++ // wake file
	}
	if len(es) < files {
		t.Errorf("%s has only %v", dir, es)
	}
	for _, e := range es {
		checkMode(t, filepath.Join(dir, e.Name()), want)
	}
}

// Every member of the directory's group can use every file, regardless of the umask.
func TestSharedModes(t *testing.T) {
	for dirMode, FileMode := range map[fs.FileMode]fs.FileMode{0: 0o660, 0o770 | fs.ModeSetgid: 0o660, 0o777: 0o666, 0o700: 0o600} {
		dir := filepath.Join(t.TempDir(), "locks")
		if dirMode != 0 {
			if err := errors.Join(os.Mkdir(dir, 0o700), os.Chmod(dir, dirMode)); err != nil {
				t.Fatal(err)
			}
		}
		s, err := NewStore(&Options{Dir: dir, System: true})
		if err != nil {
			t.Fatal(err)
		}
		mustTry(t, s, "n", time.Minute)
		filewatch.Touch(s.dir, filewatch.WakeFile("n"))
		if dirMode == 0 {
			checkMode(t, dir, fs.ModeDir|fs.ModeSetgid|0o770)
		}
		checkFileModes(t, dir, FileMode)
		if err := s.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
}
