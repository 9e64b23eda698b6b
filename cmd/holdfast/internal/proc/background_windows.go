package proc

import (
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// attachTime is how long a new process may take to attach to its parent's console.
const attachTime = time.Second / 2

// Background finds a process that has outlived the command and is not a daemon. The console
// takes the place of the session, so a daemon is a process that does not share it. Programs
// have no names here, so none is ignored.
func (c *Child) Background(string) (_ Process, found bool) {
	if c.Gone(All) {
		return Process{}, false
	}
	for _, pid := range consoleProcesses() {
		if int(pid) != c.pid && c.IsDescendant(int(pid)) {
			c.detached = time.Time{}
			return Process{PID: int(pid)}, true
		}
	}
	if c.detached.IsZero() {
		c.detached = time.Now()
	}
	return Process{}, time.Since(c.detached) < attachTime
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
