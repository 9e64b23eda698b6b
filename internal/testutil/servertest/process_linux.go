package servertest

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// dieWithParent makes the kernel send sig to the child when this process dies. The
// separate process group shields the child from Ctrl-C in the terminal.
func dieWithParent(sig syscall.Signal) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: sig, Setpgid: true}
}

// childrenOfStopped returns the children of a process that was sent SIGSTOP.
func childrenOfStopped(parent int) (pids []int, err error) {
	testutil.Poll(func() bool {
		state, _ := status(parent)
		return state == "T" || state == ""
	})
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if _, ppid := status(pid); ppid == parent {
				pids = append(pids, pid)
			}
		}
	}
	return pids, err
}

// status returns the state and parent of a process, or zero values if it is gone.
func status(pid int) (state string, parent int) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, _ = fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent)
	return state, parent
}
