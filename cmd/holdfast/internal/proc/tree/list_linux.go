package tree

import (
	"bytes"
	"os"
	"strconv"
	"sync"
	"syscall"
)

// AdoptOrphans reparents orphaned descendants to this process instead of init, so
// that they remain its descendants. The caller must reap them. It reports whether that worked.
func AdoptOrphans() bool {
	const setChildSubreaper = 36
	_, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0)
	return errno == 0
}

// Children returns the children of this process's main thread.
func Children() (pids []int) {
	text, _ := os.ReadFile("/proc/self/task/" + strconv.Itoa(os.Getpid()) + "/children") // Some kernels lack this file.
	for _, field := range bytes.Fields(text) {
		pids = append(pids, number(field))
	}
	return pids
}

// canList reports whether /proc is mounted and belongs to this PID namespace.
var canList = sync.OnceValue(func() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
})

func list() map[int]process {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	all := map[int]process{}
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			if p, ok := lookUp(pid); ok {
				all[pid] = p
			}
		}
	}
	return all
}

// lookUp parses "pid (name) state ppid …". The name may contain any character.
func lookUp(pid int) (process, bool) {
	const state, parent, group, session, threads = 0, 1, 2, 3, 17
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	f := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(f) <= threads {
		return process{}, false
	}
	return process{
		pid: pid, parent: number(f[parent]), group: number(f[group]), session: number(f[session]),
		exited:   f[state][0] == 'Z' && number(f[threads]) <= 1, // The state is only the main thread's.
		watchdog: bytes.Contains(stat, []byte(" ("+WatchdogName+") ")),
	}, true
}

func number(field []byte) int {
	n, _ := strconv.Atoi(string(field))
	return n
}
