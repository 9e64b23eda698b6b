package sqlitestore

import (
	"cmp"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// parseURL parses a sqlite: URL.
func parseURL(s string) (*Options, error) {
	u, err := storeurl.ParseLocal(s, "sqlite")
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkURLPath(u.Path), checkLeftover(u.RawPath), u.CheckRepeats()); err != nil {
		return nil, err
	}
	o := &Options{Dir: u.Path}
	err = u.EachParam(func(p storeurl.Param) (err error) {
		if p.Name != "system" {
			return p.Unknown("system")
		}
		o.System, err = p.Bool()
		return err
	})
	return o, cmp.Or(err, checkAbsolute(u.Path))
}

// checkAbsolute rejects a path that would select other locks in each working directory. On
// Windows, that includes one without a drive. The error does not quote the path, which may be a secret.
func checkAbsolute(path string) error {
	if path == "" || filepath.IsAbs(path) {
		return nil
	}
	const cause = "the path is relative, so each working directory would have its own locks"
	wd, err := os.Getwd()
	if isRooted := filepath.VolumeName(path) != "" || strings.HasPrefix(path, "/"); isRooted || err != nil {
		return lockerr.Invalid("%s; use the full path", cause)
	}
	return lockerr.Invalid("%s; to keep those of this one, start the URL with %s/", cause, strings.TrimSuffix(dirURL(wd), "/"))
}

// dirURL returns the URL of the directory at an absolute path.
func dirURL(path string) string { return "sqlite:" + storeurl.EscapePath(filepath.ToSlash(path)) }

// checkURLPath rejects paths that mean something else to shells and SQLite drivers.
func checkURLPath(path string) error {
	switch {
	case strings.HasPrefix(path, "~"):
		return lockerr.Invalid("~ is not expanded in the path; write the full path")
	case strings.TrimPrefix(path, "/") == ":memory:", path == "memory:", path == "file::memory:":
		return lockerr.Invalid("the sqlite store has no :memory: database; for locks within one process, use the URL memory:")
	case strings.HasPrefix(path, "file:"), strings.HasPrefix(path, "sqlite:"), strings.HasPrefix(path, ":"):
		return lockerr.Invalid("the path starts with a second scheme or colon; use the form sqlite:/DIRECTORY")
	case strings.ContainsRune(path, 0):
		return lockerr.Invalid("the path contains a zero byte; remove it")
	}
	return nil
}

// checkLeftover rejects a new directory whose path is that of an existing store and then
// a comma or white space. The URL alone cannot tell that from a name such as "My Locks".
func checkLeftover(rawPath string) error {
	exists := func(raw string) bool {
		dir, _ := url.PathUnescape(raw)
		_, err := os.Stat(statedir.Dir{Path: dir}.DatabasePath())
		return err == nil
	}
	for i, c := range rawPath {
		if i > 0 && (c == ',' || unicode.IsSpace(c)) && exists(rawPath[:i]) && !exists(rawPath) {
			return storeurl.ErrLeftover("the path starts with that of an existing store, but", rawPath[i:])
		}
	}
	return nil
}
