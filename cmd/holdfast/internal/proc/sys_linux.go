package proc

import (
	"bytes"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// getTermios is the ioctl that reads a terminal's modes.
const getTermios = unix.TCGETS

func ignoresSignal(pid int, sig syscall.Signal) bool {
	status, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	if err != nil {
		return false
	}
	_, rest, _ := bytes.Cut(status, []byte("\nSigIgn:\t"))
	line, _, _ := bytes.Cut(rest, []byte("\n"))
	mask, err := strconv.ParseUint(string(line), 16, 64)
	return err == nil && mask&(1<<(sig-1)) != 0
}

// realTimeSignals omits 32 to 34, which C libraries reserve and Go cannot catch.
func realTimeSignals() (list []os.Signal) {
	for s := syscall.Signal(35); s <= maxSignal; s++ {
		list = append(list, s)
	}
	return list
}
