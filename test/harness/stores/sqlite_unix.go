//go:build unix

package stores

import (
	"os"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// lockWriters takes the lock that a client takes just before SQLite's; see store/FORMATS.md.
func lockWriters(tb testing.TB, path string) (unlock func() error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	servertest.Check(tb, err)
	tb.Cleanup(func() { file.Close() }) // Closing it earlier would drop this process's SQLite locks.
	set := func(kind int16) error {
		return syscall.FcntlFlock(file.Fd(), syscall.F_SETLKW, &syscall.Flock_t{Type: kind, Start: 1<<30 + 512, Len: 1})
	}
	servertest.Check(tb, set(syscall.F_WRLCK))
	return func() error { return set(syscall.F_UNLCK) }
}
