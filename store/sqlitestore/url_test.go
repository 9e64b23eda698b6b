//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"os"
	"os/user"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func TestURL(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	t.Setenv("HOME", "/home/no one")
	for url, want := range map[string]statedir.Dir{
		"sqlite:":                       {Path: "/state/holdfast"},
		"sqlite:/a/b":                   {Path: "/a/b"},
		"sqlite:///a/b":                 {Path: "/a/b"},
		"sqlite:/a//b/../c/":            {Path: "/a/c"},
		"sqlite:/a%20b/%3F%23%25":       {Path: "/a b/?#%"},
		"sqlite:?system=true":           {Path: "/var/lib/holdfast", Shared: true},
		"sqlite:?system=false":          {Path: "/state/holdfast"},
		"sqlite:/srv/locks?system=true": {Path: "/srv/locks", Shared: true},
	} {
		o, err := parseURL(url)
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if got, err := o.stateDir(); err != nil || got.Path != want.Path || got.Shared != want.Shared {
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
		"sqlite:a/b":                    "is relative",
		"sqlite:.?system=true":          "is relative",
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
	name := strconv.Itoa(os.Geteuid()) // In a container, a user often has no name.
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	for url, want := range map[string]string{
		"sqlite:/a":           "user " + name + ", folder /a",
		"sqlite:?system=true": "this machine, folder /var/lib/holdfast",
	} {
		if got, err := Describe(url); err != nil || got != want {
			t.Errorf("Describe(%q) = %q, %v; want %q", url, got, err, want)
		}
	}
}
