package sqlitestore

import (
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// parseURL parses a sqlite: URL.
func parseURL(s string) (*Options, error) {
	u, err := storeurl.ParseLocal(s, "sqlite")
	if err != nil {
		return nil, err
	}
	if err := checkURLPath(u.Path); err != nil {
		return nil, err
	}
	if err := u.CheckRepeats(); err != nil {
		return nil, err
	}
	o := &Options{Dir: u.Path}
	for _, p := range u.Params {
		if p.Name != "system" {
			return nil, p.Unknown("system")
		}
		if o.System, err = p.Bool(); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// checkURLPath rejects paths that mean something else to shells and SQLite drivers. A
// directory that really has such a name is written with a leading "./".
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
