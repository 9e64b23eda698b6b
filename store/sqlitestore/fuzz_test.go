//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

// FuzzURL checks that every URL yields an absolute path or ErrInvalid.
func FuzzURL(f *testing.F) {
	for _, url := range []string{
		"sqlite:", "sqlite:/a%20b", "sqlite:a/../..", "sqlite:///a", "sqlite://host/a", "sqlite:?system=true",
		"sqlite:/a?system=1&system=0", "sqlite:%", "sqlite:/a#b", "sqlite:/%00", "redis:",
	} {
		f.Add(url)
	}
	f.Setenv("HOME", "/home/ann")
	f.Setenv("XDG_STATE_HOME", "")
	f.Fuzz(func(t *testing.T, url string) {
		o, err := parseURL(url)
		if err != nil {
			if !errors.Is(err, holdfast.ErrInvalid) {
				t.Errorf("%q: %v is not ErrInvalid", url, err)
			}
			return
		}
		d, err := o.stateDir()
		if err != nil || !filepath.IsAbs(d.Path) || strings.ContainsRune(d.Path, 0) {
			t.Errorf("%q: stateDir = %+v, %v", url, d, err)
		}
	})
}
