package filelock

import (
	"bytes"
	"fmt"
	"os"
)

// IsStopped reports whether a signal or a debugger is known to have stopped a process,
// such as the owner of a lock. Only Linux has the file that tells.
func IsStopped(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return bytes.Contains(status, []byte("\nState:\tT")) || bytes.Contains(status, []byte("\nState:\tt"))
}
