package proc

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// getTermios is the ioctl that reads a terminal's modes.
const getTermios = unix.TCGETS

// statusField returns a value in a process's file status, or "" if that is unknown.
func statusField(pid int, name string) string {
	status, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	_, rest, _ := strings.Cut(string(status), "\n"+name+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func ignoresSignal(pid int, sig syscall.Signal) bool {
	mask, err := strconv.ParseUint(statusField(pid, "SigIgn"), 16, 64)
	return err == nil && mask&(1<<(sig-1)) != 0
}

// realTimeSignals omits 32 to 34, which C libraries reserve and Go cannot catch.
func realTimeSignals() (list []os.Signal) {
	for s := syscall.Signal(35); s <= maxSignal; s++ {
		list = append(list, s)
	}
	return list
}
