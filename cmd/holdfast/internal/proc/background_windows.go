package proc

import (
	"os"
	"path/filepath"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// attachTime is how long a new process may take to attach to its parent's console.
const attachTime = time.Second / 2

// Background returns the processes that have outlived the command, are not daemons, and match. The
// console takes the place of the session, so a daemon is a process that does not share it.
func (c *Child) Background(match func(Process) bool) (found []Process) {
	if c.Gone(All) {
		return nil
	}
	for _, pid := range consoleProcesses() {
		if p := (Process{PID: int(pid), Name: programOf(pid)}); p.PID != c.pid && c.IsDescendant(p.PID) && match(p) {
			found = append(found, p)
		}
	}
	switch {
	case len(found) > 0:
		c.detached = time.Time{}
		return found
	case c.detached.IsZero():
		c.detached = time.Now()
	case time.Since(c.detached) >= attachTime:
		return nil
	}
	return []Process{{}}
}

// programOf returns the name of a process's program, or "" if it is unknown.
func programOf(pid uint32) string {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, pid)
	if err != nil {
		return ""
	}
	defer windows.CloseHandle(process)
	var path [windows.MAX_PATH]uint16
	if windows.QueryFullProcessImageName(process, 0, &path[0], new(uint32(len(path)))) != nil {
		return ""
	}
	return filepath.Base(windows.UTF16ToString(path[:]))
}

var getConsoleProcessList = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetConsoleProcessList")

// consoleProcesses returns the processes that share this process's console, if it has one.
func consoleProcesses() []uint32 {
	for pids := make([]uint32, 64); ; {
		n, _, _ := getConsoleProcessList.Call(uintptr(unsafe.Pointer(&pids[0])), uintptr(len(pids)))
		if int(n) <= len(pids) {
			return pids[:n]
		}
		pids = make([]uint32, 2*n)
	}
}

// ForwardToBackground is the same as Forward, because the command's group outlasts it.
func (c *Child) ForwardToBackground(sig os.Signal) { c.Forward(sig) }

// These methods serve the nested runs that Contains has accepted, so Windows does not need them.

func (c *Child) FindByEnv(string, int) (pid int, found bool) { return 0, false }

func (c *Child) Offspring(int) func(pid int) bool { return func(int) bool { return false } }
