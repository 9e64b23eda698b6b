//go:build unix && !linux

package servertest

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

func dieWithParent(syscall.Signal) *syscall.SysProcAttr { return &syscall.SysProcAttr{} }

func childrenOfStopped(parent int) (pids []int, err error) {
	out, err := exec.Command("pgrep", "-P", strconv.Itoa(parent)).Output()
	for _, field := range strings.Fields(string(out)) {
		if pid, err := strconv.Atoi(field); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids, err
}
