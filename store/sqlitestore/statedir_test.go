//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func TestURL(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	t.Setenv("HOME", "/home/ann")
	wd, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for url, want := range map[string]statedir.Dir{
		"sqlite:":                       {Path: "/state/holdfast", IsDefault: true},
		"sqlite:/a/b":                   {Path: "/a/b"},
		"sqlite:///a/b":                 {Path: "/a/b"},
		"sqlite:/a//b/../c/":            {Path: "/a/c"},
		"sqlite:a/b":                    {Path: filepath.Join(wd, "a/b")},
		"sqlite:.":                      {Path: wd},
		"sqlite:/a%20b/%3F%23%25":       {Path: "/a b/?#%"},
		"sqlite:system":                 {Path: filepath.Join(wd, "system")},
		"sqlite:?system=true":           {Path: "/var/lib/holdfast", Shared: true},
		"sqlite:?system=false":          {Path: "/state/holdfast", IsDefault: true},
		"sqlite:/srv/locks?system=true": {Path: "/srv/locks", Shared: true},
	} {
		o, err := parseURL(url)
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if got, err := o.stateDir(); err != nil || got != want {
			t.Errorf("%s: stateDir = %+v, %v; want %+v", url, got, err, want)
		}
	}
}

func TestBadURL(t *testing.T) {
	for url, wantText := range map[string]string{
		"redis:":                        "must start with sqlite:",
		"sqlite":                        "not a store URL",
		"sqlite:/a#b":                   "write %23 for a #",
		"sqlite:~/locks":                `~ is not expanded`,
		"sqlite:/a?b=c":                 "parameter b is unknown",
		"sqlite:?system":                "true or false",
		"sqlite:?system=yes":            "true or false",
		"sqlite:?system=true&system=no": "set it once",
		"sqlite:?system=true;a=b":       "semicolon",
		"sqlite://host/a":               "a single /",
		"sqlite:/a%zz":                  "write %25 for a %",
		"sqlite:/a%00":                  "zero byte",
	} {
		_, err := Open(t.Context(), url, nil)
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), wantText) {
			t.Errorf("Open(%q) = %v; want ErrInvalid and %q", url, err, wantText)
		}
		if _, err := Describe(url); err == nil {
			t.Errorf("Describe(%q) succeeded, want an error", url)
		}
	}
}

func TestDescribe(t *testing.T) {
	u, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for url, want := range map[string]string{
		"sqlite:/a":           "user " + u.Username + ", folder /a",
		"sqlite:?system=true": "this machine, folder /var/lib/holdfast",
	} {
		if got, err := Describe(url); err != nil || got != want {
			t.Errorf("Describe(%q) = %q, %v; want %q", url, got, err, want)
		}
	}
}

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
	if len(es) < 5 { // database, WAL, WAL index, liveness file, wake file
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
