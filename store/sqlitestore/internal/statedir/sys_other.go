//go:build !linux && !darwin && !freebsd && !windows

package statedir

import (
	"fmt"
	"io/fs"
	"runtime"

	"github.com/holdfast-go/holdfast/driver"
)

// The store needs a file lock that is released when its process dies and that child
// processes inherit. It has none on these systems, so opening always fails.

const noFollow = 0

func CheckPlatform() error {
	return fmt.Errorf("%w: the sqlite store supports Linux, macOS, FreeBSD and Windows, but not %s; use another store", driver.ErrRefused, runtime.GOOS)
}

func remoteFSType(string) (string, error) { return "", CheckPlatform() }
func ownerOf(fs.FileInfo) int             { return -1 }
func isWritable(string) bool              { return false }
func freeSpace(string) (int64, error)     { return 0, CheckPlatform() }
