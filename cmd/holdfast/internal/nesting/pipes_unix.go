//go:build unix

package nesting

import (
	"fmt"
	"os"
	"syscall"
)

// pipeID is the same for both ends of a named pipe, and on Linux for those of any pipe.
func pipeID(f *os.File) string {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return noPipe
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
