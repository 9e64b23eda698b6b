package sqlitestore

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// liveness is a file whose flock shows that a client is alive. It is locked before the
// client writes its first row, and stays locked while any process has it open,
// including a child that inherited it. IDs are never reused.
type liveness struct {
	id   string
	file *os.File
}

const livenessPrefix = "client-"

func livenessFile(id string) string { return livenessPrefix + id }

// createLiveness creates and locks this client's liveness file. Until the file is
// locked, another client may mistake it for a dead client's and remove it. In that
// case createLiveness retries with a new ID.
func createLiveness(d statedir.Dir) (*liveness, error) {
	for {
		id := strings.ToLower(rand.Text())
		f, err := d.Create(livenessFile(id))
		if err != nil {
			return nil, err
		}
		ok, err := filelock.TryExclusive(f)
		if err == nil && ok && isLinked(f) {
			return &liveness{id: id, file: f}, nil
		}
		_ = f.Close()
		if err != nil {
			return nil, err
		}
	}
}

// discard removes the file and releases its flock.
func (l *liveness) discard() {
	_ = os.Remove(l.file.Name())
	_ = l.file.Close()
}

// keptFiles prevents the garbage collector from closing the files of keepUntilExit.
var keptFiles sync.Map

// keepUntilExit makes the client look alive for as long as its process runs.
func (l *liveness) keepUntilExit() { keptFiles.Store(l.file, nil) }

// isLinked reports whether f's path still refers to f.
func isLinked(f *os.File) bool { return statedir.IsFileAt(f, f.Name()) }

// deadClient is a dead client's liveness file. It is locked while the client's rows
// are deleted, so that a client that has just created the file cannot start using it.
// The lock is shared, so several clients can detect the death at once.
type deadClient struct {
	id   string
	file *os.File
}

// lockIfDead locks the client's liveness file if the client is dead. It returns nil if
// the client is alive or its state is unknown. A missing file does not prove death,
// because a dead client's rows are always deleted before its file.
func lockIfDead(d statedir.Dir, id string) *deadClient {
	f, err := statedir.Open(d.File(livenessFile(id)), os.O_RDONLY)
	if err != nil {
		return nil
	}
	ok, err := filelock.TryShared(f)
	if err != nil || !ok || !isLinked(f) {
		_ = f.Close()
		return nil
	}
	return &deadClient{id: id, file: f}
}

// isDead reports whether the client is known to be dead.
func isDead(d statedir.Dir, id string) bool {
	c := lockIfDead(d, id)
	if c == nil {
		return false
	}
	_ = c.file.Close()
	return true
}

// remove removes the file. The client's rows must be deleted first.
func (c *deadClient) remove() {
	_ = os.Remove(c.file.Name())
	_ = c.file.Close()
}

// closedClients returns those ids that have no liveness file. These clients are not
// just starting, because a client creates its file before its row.
func closedClients(d statedir.Dir, ids []string) []string {
	return slices.DeleteFunc(ids, func(id string) bool {
		_, err := os.Lstat(d.File(livenessFile(id)))
		return !errors.Is(err, fs.ErrNotExist)
	})
}
