// Package liveness tells whether a client is alive, without relying on process IDs.
//
// Each client locks a file of its own in the state directory. A client whose file is not
// locked is dead, and its locks are free. A client without a file has been closed, and its
// locks last until they expire.
//
// A proxy locks for another process, so its death must not free its locks. In place of its
// file it has a marker that no client of any release can open, and it locks a file of another
// name. Once that is unlocked, the proxy counts as closed.
package liveness

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// A File shows by its lock that a client is alive. It is locked before the
// client writes its first row, and stays locked while any process has it open,
// including a child that inherited it. IDs are never reused.
type File struct {
	ID string // the client's ID in the database

	file   *os.File
	marker string // the path of a proxy's marker
}

const filePrefix, proxyPrefix = "client-", "proxy-"

// FileName returns the name of a client's liveness file.
func FileName(id string) string { return filePrefix + id }

// Create creates and locks this client's liveness file. Until the file is
// locked, another client may mistake it for a dead client's and remove it. In that
// case Create retries with a new ID.
func Create(d statedir.Dir) (*File, error) { return create(d, filePrefix) }

// CreateProxy is like Create for a proxy.
func CreateProxy(d statedir.Dir) (*File, error) {
	l, err := create(d, proxyPrefix)
	if err != nil {
		return nil, err
	}
	l.marker = d.File(FileName(l.ID))
	if err := createMarker(l.marker); err != nil {
		l.Discard()
		return nil, err
	}
	return l, nil
}

func create(d statedir.Dir, prefix string) (*File, error) {
	for {
		id := strings.ToLower(rand.Text())
		f, err := d.Create(prefix + id)
		if err != nil {
			return nil, err
		}
		ok, err := lockNew(f)
		if err == nil && ok && isLinked(f) {
			return &File{ID: id, file: f}, nil
		}
		_ = f.Close()
		if err != nil {
			return nil, err
		}
	}
}

// OSFile returns the open file. The client looks alive while a child process has it open.
func (l *File) OSFile() *os.File { return l.file }

// Discard removes the file and releases its lock.
func (l *File) Discard() {
	if l.marker != "" {
		_ = os.Remove(l.marker)
	}
	_ = os.Remove(l.file.Name())
	_ = l.file.Close()
}

// isLinked reports whether f's path still refers to f.
func isLinked(f *os.File) bool { return statedir.IsFileAt(f, f.Name()) }

// RemoveIfDead removes the client's liveness file if the client is dead and deleteRows succeeds,
// and reports whether it did. The file is locked while the rows are deleted, so that a client that
// has just created it cannot start using it. The lock is shared, so several clients can detect the
// death at once.
func RemoveIfDead(d statedir.Dir, id string, deleteRows func() error) bool {
	f := openUnlocked(d.File(FileName(id)))
	if f == nil {
		return false
	}
	defer f.Close()
	if !isLinked(f) || deleteRows() != nil {
		return false
	}
	_ = os.Remove(f.Name())
	return true
}

// IsDead reports whether the client is known to be dead. A missing file does not prove death,
// because a dead client's rows are always deleted before its file.
func IsDead(d statedir.Dir, id string) bool { return isUnlocked(d.File(FileName(id))) }

// isUnlocked reports whether there is a file at path that no client has locked.
func isUnlocked(path string) bool {
	f := openUnlocked(path)
	if f == nil {
		return false
	}
	defer f.Close()
	return isLinked(f)
}

// Closed returns those ids that have no liveness file, or are dead proxies. These clients are not
// just starting, because a client creates its file before its row. It modifies ids.
func Closed(d statedir.Dir, ids []string) []string {
	return slices.DeleteFunc(ids, func(id string) bool {
		info, err := os.Lstat(d.File(FileName(id)))
		return !errors.Is(err, fs.ErrNotExist) && (err != nil || info.Mode().IsRegular() || !isUnlocked(d.File(proxyPrefix+id)))
	})
}

// RemoveProxy removes the files of a closed client, which only a dead proxy has. Its rows
// must be deleted first.
func RemoveProxy(d statedir.Dir, id string) {
	_ = os.Remove(d.File(FileName(id)))
	_ = os.Remove(d.File(proxyPrefix + id))
}

// Clients lists the clients that have a liveness file, whether they are alive or dead.
func Clients(d statedir.Dir) []string { return d.ClientIDs(filePrefix) }
