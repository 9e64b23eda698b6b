//go:build !windows

package statedir

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A process with XDG_STATE_HOME can name both default directories, but one without it knows only
// homeDir. If the former uses its own directory, it therefore leaves a link to it there.
const (
	otherDefaultsDir = "other-defaults"
	otherDefaultFile = "other-default" // where v0.9.0 leaves a single path

	// maxLinks is the number of links beyond which those to missing directories are removed. A
	// sandbox may merely hide a directory, so they are not removed at once.
	maxLinks = 16
)

// OtherDefaults returns the other default directories of this user that have a store. It returns
// none unless d is a default directory. Two values of XDG_STATE_HOME were chosen on purpose, so
// their directories do not count each other.
func (d Dir) OtherDefaults() []Dir {
	if d.home == "" {
		return nil
	}
	paths := []string{d.home}
	if d.IsInHome() {
		paths = d.recordedDefaults()
	}
	known := []Dir{d}
	for _, path := range paths {
		if other := (Dir{Path: path}); other.hasOwnStore() && !slices.ContainsFunc(known, other.sharesStore) {
			known = append(known, other)
		}
	}
	return known[1:]
}

// hasOwnStore reports whether d has a database of this user.
func (d Dir) hasOwnStore() bool {
	info, err := os.Stat(d.DatabasePath())
	return err == nil && filepath.IsAbs(d.Path) && ownerOf(info) == os.Geteuid()
}

// sharesStore reports whether both paths lead to one database.
func (d Dir) sharesStore(other Dir) bool {
	ours, _ := os.Stat(d.DatabasePath())
	theirs, _ := os.Stat(other.DatabasePath())
	return os.SameFile(ours, theirs)
}

// recordedDefaults returns the paths that other processes have left in d.
func (d Dir) recordedDefaults() (paths []string) {
	links, _ := os.ReadDir(d.File(otherDefaultsDir))
	for _, link := range links {
		if path, err := os.Readlink(filepath.Join(d.File(otherDefaultsDir), link.Name())); err == nil {
			paths = append(paths, path)
		}
	}
	if path, err := os.ReadFile(d.File(otherDefaultFile)); err == nil {
		paths = append(paths, string(path))
	}
	return paths
}

// RecordDefault lets processes without XDG_STATE_HOME find d, also if none has run yet. It
// ignores errors, because XDG_STATE_HOME is the remedy for a home directory that cannot hold a store.
func (d Dir) RecordDefault() {
	if d.home == "" || d.IsInHome() {
		return
	}
	sum := sha256.Sum256([]byte(d.Path))
	links := Dir{Path: filepath.Join(d.home, otherDefaultsDir)}
	link := links.File(hex.EncodeToString(sum[:8]))
	if _, err := os.Lstat(link); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if !links.isInOwnHome() || links.Prepare() != nil {
		return
	}
	_ = os.Symlink(d.Path, link)
	links.pruneLinks()
}

// isInOwnHome reports whether d would be created below a home directory that exists, is writable and
// belongs to this user. Under sudo, root must leave nothing in the caller's.
func (d Dir) isInOwnHome() bool {
	home := filepath.Clean(os.Getenv("HOME"))
	for path := d.Path; ; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil {
			return ownerOf(info) == os.Geteuid() && isWritable(path)
		}
		if len(path) <= len(home) {
			return false
		}
	}
}

// pruneLinks keeps temporary values of XDG_STATE_HOME from filling d.
func (d Dir) pruneLinks() {
	links, _ := os.ReadDir(d.Path)
	if len(links) <= maxLinks {
		return
	}
	for _, link := range links {
		if _, err := os.Stat(d.File(link.Name())); errors.Is(err, fs.ErrNotExist) {
			_ = os.Remove(d.File(link.Name()))
		}
	}
}
