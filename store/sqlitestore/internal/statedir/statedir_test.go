//go:build linux || darwin || freebsd

package statedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

func TestUserDirectory(t *testing.T) {
	for _, c := range []struct{ state, home, want string }{
		{"/state", "/home/no one", "/state/holdfast"},
		{"", "/home/no one", "/home/no one/.local/state/holdfast"},
		{"relative", "/home/no one", "/home/no one/.local/state/holdfast"},
		{"/state", "", "/state/holdfast"},
		{"", "", ""},
		{"", "relative", ""},
	} {
		t.Setenv("XDG_STATE_HOME", c.state)
		t.Setenv("HOME", c.home)
		d, err := Select("", false)
		if d.Path != c.want {
			t.Errorf("%+v: path = %q, want %q", c, d.Path, c.want)
		}
		if c.want == "" && (!errors.Is(err, lockerr.ErrInvalid) || !strings.HasSuffix(err.Error(), "neither $XDG_STATE_HOME nor $HOME is an absolute path; set one of them")) {
			t.Errorf("%+v: error = %v, want ErrInvalid with a remedy", c, err)
		}
	}
}

func TestSharedRefused(t *testing.T) {
	for m, wantText := range map[fs.FileMode]string{
		0o777 | fs.ModeSticky:                 "chmod -t on it",
		0o770 | fs.ModeSticky | fs.ModeSetgid: "chmod -t on it",
		0o770:                                 "chmod g+s on it",
	} {
		d := Dir{Path: t.TempDir(), Shared: true}
		if err := os.Chmod(d.Path, m); err != nil {
			t.Fatal(err)
		}
		if err := d.Prepare(); !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), wantText) {
			t.Errorf("directory mode %v: Prepare = %v, want %q", m, err, wantText)
		}
	}
	d := Dir{Path: filepath.Join(t.TempDir(), "a", "locks"), Shared: true}
	if err := d.Prepare(); !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "install -d -m 2770 -g GROUP") {
		t.Errorf("Prepare of a directory that cannot be created = %v", err)
	}
}
