package filewatch

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"strings"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// numWakeFiles is the number of wake files. Locks that share a file wake each other's
// waiters spuriously, which costs each waiter one query.
const numWakeFiles = 64

// WakeFile returns the file that is touched when the name's value has changed, or when a message
// to one of its waiters could not be sent.
func WakeFile(name string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	return fmt.Sprintf("wake-%02x", h.Sum32()%numWakeFiles)
}

// Touch notifies watchers by updating the named file's timestamps, or by creating a missing
// wake file. It does not open an existing file, so it works when the process has run
// out of descriptors. Errors are ignored because notifications are only an
// optimization.
func Touch(d statedir.Dir, name string) {
	isWakeFile := strings.HasPrefix(name, "wake-")
	if isWakeFile && !Supported {
		return // nobody watches it
	}
	path := d.File(name)
	if err := updateTimes(path); !errors.Is(err, fs.ErrNotExist) || !isWakeFile {
		return
	}
	f, err := d.Create(name)
	if err != nil { // another client created it first
		_ = updateTimes(path)
		return
	}
	_ = f.Close()
}
