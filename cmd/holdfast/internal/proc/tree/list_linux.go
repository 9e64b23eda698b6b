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

// ChildrenOf returns the children of a process's main thread. Some kernels do not list them.
func ChildrenOf(pid int) (pids []int, known bool) {
	if !CanList() {
		return nil, false
	}
	id := strconv.Itoa(pid)
	text, err := os.ReadFile("/proc/" + id + "/task/" + id + "/children")
	for field := range bytes.FieldsSeq(text) {
		pids = append(pids, number(field))
	}
	return pids, err == nil
}

// CanList reports whether processes can be listed: /proc is mounted and belongs to this PID
// namespace. If not, a Tree is just the command and its own group, with any helpers in it.
var CanList = sync.OnceValue(func() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
})

func list() (pids []int) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	for _, name := range names {
		if name[0] >= '1' && name[0] <= '9' {
			pids = append(pids, number([]byte(name)))
		}
	}
	return pids
}

func sessionOf(pid int) (session int, ok bool) {
	id, _, errno := syscall.RawSyscall(syscall.SYS_GETSID, uintptr(pid), 0, 0)
	return int(id), errno == 0
}

// lookUp parses "pid (name) state ppid …". The name may contain any character.
func lookUp(pid int) (process, bool) {
	const state, parent, group, session, threads = 0, 1, 2, 3, 17
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	nameStart, nameEnd := bytes.IndexByte(stat, '(')+1, bytes.LastIndexByte(stat, ')')
	f := bytes.Fields(stat[nameEnd+1:])
	if len(f) <= threads || nameEnd < nameStart {
		return process{}, false
	}
	return process{
		pid: pid, parent: number(f[parent]), group: number(f[group]), session: number(f[session]),
		exited:  f[state][0] == 'Z' && number(f[threads]) <= 1, // The state is only the main thread's.
		envSize: envSize(f),
		name:    string(stat[nameStart:nameEnd]),
	}, true
}

func envSize(statFields [][]byte) int {
	const envStart, envEnd = 47, 48
	if len(statFields) <= envEnd {
		return -1
	}
	start, _ := strconv.ParseUint(string(statFields[envStart]), 10, 64)
	end, _ := strconv.ParseUint(string(statFields[envEnd]), 10, 64)
	if end == 0 {
		return -1
	}
	return int(end - start)
}

func number(field []byte) int {
	n, _ := strconv.Atoi(string(field))
	return n
}
