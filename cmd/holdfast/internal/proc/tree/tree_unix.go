//go:build unix

package tree

import (
	"slices"
	"syscall"
	"time"
)

// Tree selects the processes of a command that descends from this process.
type Tree struct {
	Command     int   // 0 if unknown
	OwnGroup    bool  // the command leads a process group
	SkipDaemons bool  // omit processes in other sessions
	Helpers     []int // omitted, unlike their descendants
	Unrelated   []int // omitted with their descendants
}

type process struct {
	pid, parent, group, session int
	exited, watchdog            bool
}

// CanList reports whether processes can be listed. If not, a Tree is just the command
// and its own group, with any helpers in it.
func CanList() bool { return canList() }

// Signal sends sig to each process once.
func (t Tree) Signal(sig syscall.Signal) {
	if t.OwnGroup {
		syscall.Kill(-t.Command, sig)
	}
	for _, p := range t.members() {
		if !t.inGroup(p) {
			syscall.Kill(p.pid, sig)
		}
	}
}

// Kill kills the processes, including any that are forked meanwhile. It waits until
// all have exited, even those that it may not signal.
func (t Tree) Kill() {
	for delay := time.Millisecond; ; delay = min(2*delay, time.Second) {
		t.Signal(syscall.SIGKILL)
		if t.Gone() {
			return
		}
		time.Sleep(delay)
	}
}

// Gone reports whether all processes have exited.
func (t Tree) Gone() bool {
	if t.OwnGroup {
		// The list of processes may hide those of other users.
		if err := syscall.Kill(-t.Command, 0); err == syscall.EPERM || err == nil && !canList() {
			return false
		}
	}
	// One scan can miss the child of a process that forks and exits meanwhile.
	for range 2 {
		if len(t.members()) > 0 {
			return false
		}
	}
	return true
}

// Contains reports whether pid is one of the processes and has not exited.
func (t Tree) Contains(pid int) bool {
	if pid <= 0 {
		return false
	}
	if !canList() {
		group, err := syscall.Getpgid(pid)
		return err == nil && (pid == t.Command || t.inGroup(process{group: group}))
	}
	p, ok := lookUp(pid)
	return ok && t.selects(p, lookUp)
}

func (t Tree) inGroup(p process) bool { return t.OwnGroup && p.group == t.Command }

func (t Tree) members() (found []process) {
	if !canList() {
		if !t.OwnGroup && t.Contains(t.Command) {
			return []process{{pid: t.Command}}
		}
		return nil
	}
	all := list()
	find := func(pid int) (process, bool) {
		p, ok := all[pid]
		return p, ok
	}
	for _, p := range all {
		if t.selects(p, find) {
			found = append(found, p)
		}
	}
	return found
}

// maxDepth ends a search for ancestors if reused process IDs form a cycle.
const maxDepth = 4096

func (t Tree) selects(p process, find func(pid int) (process, bool)) bool {
	self, found := find(syscall.Getpid())
	switch {
	case p.exited, slices.Contains(t.Helpers, p.pid):
		return false
	case t.inGroup(p):
		return true
	case !found: // Every process descends from ID 0.
		return false
	case t.SkipDaemons && p.session != self.session && p.session != t.Command:
		return false
	}
	for depth, ok := 0, true; ok && depth < maxDepth && !slices.Contains(t.Unrelated, p.pid); depth++ {
		if p.parent == self.pid {
			return true
		}
		p, ok = find(p.parent)
	}
	return false
}
