//go:build unix

package joboutput

import (
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// readNow reads from a nonblocking descriptor, which no signal can interrupt.
func readNow(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func executable() string { return proc.Executable() }
